# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Hosts that run gsock-corosync, or Corosync if $stack is "corosync". Host N has the name nN,
# the network of node N, and its own /run, /dev/shm and /var. All share /etc/corosync.
POLL_MS=${POLL_MS:-250}
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
needs_guest 'it runs daemons at real-time priority'

stack=gsock-corosync
conf=/etc/corosync/corosync.conf
PATH+=:/usr/sbin

# Debian's programs, if the guest has them, expect to be installed.
[ ! -d /root/debian ] || cp -rlf /root/debian/usr /
mkdir -p /etc/corosync /var/{lib,log}

# ---- corosync.conf ----

# configure NODES: write the file. $totem, $quorum and $node_1 etc. are further lines of
# these sections. The default detection time is 2.2 seconds.
configure() {
	local i extra
	{
		printf '%s\n' 'totem {' 'version: 2' 'cluster_name: test' \
			"${timeouts-token: 1000$'\n'token_coefficient: 0}" "${totem-}" '}' \
			'system {' 'sched_rr: yes' '}' \
			'logging {' 'to_stderr: yes' 'to_syslog: no' '}' \
			'quorum {' 'provider: corosync_votequorum' "${quorum-}" '}' 'nodelist {'
		for ((i = 1; i <= $1; i++)); do
			extra=node_$i
			printf '%s\n' 'node {' "nodeid: $i" "name: n$i" "ring0_addr: 10.0.0.$i" \
				"${!extra-}" '}'
		done
		echo '}'
	} >$conf
}

make_key() { head -c 256 /dev/urandom >/etc/corosync/authkey && chmod 400 /etc/corosync/authkey; }

# ---- hosts ----

on() { /bin/nsenter -t "${pid[host$1]}" -m -n -u "${@:2}"; }

# spawn NAME N COMMAND...: run COMMAND on host N, with its output appended to $tmp/NAME.
spawn() {
	/bin/nsenter -t "${pid[host$2]}" -m -n -u "${@:3}" >>"$tmp/$1" 2>&1 &
	pid[$1]=$!
}

# split N..., heal N...: move these hosts to a network of their own, or back.
split() { printf 'link set v%s master br1\n' "$@" | ip -batch -; }
heal() { printf 'link set v%s master br0\n' "$@" | ip -batch -; }

power_on() {
	local disk=$tmp/disk$1
	bridge_up && link_up "$1" || return
	[ -e /sys/class/net/br1 ] || ip link add br1 up type bridge
	mkdir -p "$disk"/{lib/corosync,log,run}
	rm -f "$disk/up"
	/bin/nsenter "-n/run/netns/n$1" /bin/unshare -m -u sh -c "
		hostname n$1 && umount /run/netns/* && mount --bind $disk /var &&
		for d in /run /var/run /dev/shm; do mount -t tmpfs none \$d; done &&
		: >$disk/up && exec sleep 99999" &
	pid[host$1]=$!
	poll=0.02 wait_for 10 test -e "$disk/up"
}

power_off() {
	local name pids
	pids=$(ip netns pids "n$1")
	# shellcheck disable=SC2086
	kill -STOP $pids
	ip link del "v$1"
	# shellcheck disable=SC2046
	while kill -9 $(ip netns pids "n$1"); do pause 0.05; done
	for name in "${!pid[@]}"; do
		[[ $name != *[a-z]$1 ]] || kill_bg "$name"
	done
	ip netns del "n$1"
} 2>/dev/null

is_on() { [ -n "${pid[host$1]-}" ]; }

# ---- daemons ----

is_serving() { on "$1" corosync-cmapctl -g totem.version; }

start_daemon() {
	if [ "$stack" = corosync ]; then
		spawn "daemon$1" "$1" corosync -f
	else
		spawn "daemon$1" "$1" gsock-corosync
	fi
}

boot() { power_on "$1" && start_daemon "$1"; }

# ring_is COUNT N...: succeed if the last ring in the log of each host N has COUNT nodes.
ring_is() {
	local i line last
	for i in "${@:2}"; do
		last=
		while read -r line; do
			[[ ! $line =~ (\] Members\[|ring [0-9a-f.]+ has )([0-9]+) ]] ||
				last=${BASH_REMATCH[2]}
		done <"$tmp/daemon$i"
		[ "$last" = "$1" ] || return
	done
}

cluster_up() {
	local i
	configure "$1"
	for ((i = 1; i <= $1; i++)); do boot $i || return; done
	# shellcheck disable=SC2046
	wait_for 90 ring_is "$1" $(seq "$1")
}

cluster_down() {
	local name
	for name in "${!pid[@]}"; do
		[[ $name != host* ]] || power_off "${name#host}"
	done
	rm -rf "$tmp"/{disk,daemon,probe}*
}

# logged NAME PATTERN: succeed if the output of the process NAME has a matching line.
logged() { grep -qE -- "$2" "$tmp/$1"; }
# last_is NAME SERVICE PATTERN: the same for the last callback of a service in a probe.
last_is() { grep -E "^[0-9.]+ $2 " "$tmp/$1" | tail -n 1 | grep -qE -- " $3\$"; }

explain() { tail -n 8 "$tmp"/daemon* "$tmp"/probe* 2>/dev/null; }
