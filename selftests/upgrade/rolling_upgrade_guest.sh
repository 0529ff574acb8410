#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# rolling_upgrade_guest.sh HOST BOOT: one boot of a host of rolling_upgrade.sh, which sends the
# commands. BOOT is a number that no other boot has.
#
# The disk has /etc and /var/lib. The releases are in /root/old and /root/new, and the link
# /etc/release says which is installed. What must outlast a power failure is printed to /dev/ttyS3.
set -u
# shellcheck source=selftests/net/lib.sh
POLL_MS=500 . /selftests/net/lib.sh || exit 4
host=$1 boot=$2
# The seconds for which anything may take on a busy machine.
patience=120

explain() {
	gsockctl status
	gsock store status conf -t 2
	tail -n 8 /var/lib/journal "$tmp"/*.log
	dmesg | grep gsock: | tail -n 10
}

# await COMMAND...: wait until it succeeds, or else show why it does not.
await() { wait_for $patience "$@" || "$@"; }

# ---- the machine ----

# Give this tree's files the layout of the old release.
collect_new_release() {
	mkdir -p /root/new/{bin,lib} &&
		mv /usr/bin/gsock{,ctl,-experimental} /root/new/bin &&
		mv /lib/x86_64-linux-gnu/libgsock* /root/new/lib &&
		mv /root/{gsock.ko,packaging} /root/new
}

install_commands() {
	cp /selftests/net/lib/systemctl.sh /usr/bin/systemctl
	printf '%s\n' '#!/bin/sh' '[ -d /sys/module/gsock ] || insmod /etc/release/gsock.ko' \
		>/usr/bin/modprobe
	chmod +x /usr/bin/{systemctl,modprobe}

	ln -s /etc/release/bin/gsock{,ctl} /usr/bin
	ln -s /etc/release/packaging /root
	export LD_LIBRARY_PATH=/etc/release/lib
	hash -r
}

install_system() {
	mkdir /disk/lib && cp -r /etc /disk || return
	echo 'hosts: files' >/disk/etc/nsswitch.conf
	printf '10.0.0.%s db%s\n' 1 1 2 2 3 3 >/disk/etc/hosts
	ln -s /root/old /disk/etc/release
}

mount_disk() {
	mkdir /disk && mount -t ext4 /dev/vda /disk || return
	[ -d /disk/etc ] || install_system || return
	mount --bind /disk/etc /etc && mount --bind /disk/lib /var/lib
}

# There is a cable to each other host. Isolated ports keep that triangle free of loops.
connect() {
	hostname "$host"
	ip -batch - <<-END
		link add br0 address 02:00:00:00:00:0${host#db} type bridge mcast_snooping 0
		link set eth0 master br0 up
		link set eth1 master br0 up
		link set eth0 type bridge_slave isolated on
		link set eth1 type bridge_slave isolated on
		addr add 10.0.0.${host#db}/24 dev br0
		link set br0 up
	END
}

# install_release old|new: like apt, this replaces the files and restarts nothing.
install_release() { ln -sfn "/root/$1" /etc/release && sync; }

# Only the new module has this directory, because it is built for debugging.
loaded_release() { if [ -d /sys/kernel/debug/gsock ]; then echo new; else echo old; fi; }

shut_down() {
	stop_programs && systemctl halt && await rmmod gsock && sync || exit 1
	exit 0
}

pack_configuration() { tar -C / -cz etc/gsock.conf etc/gsock/keys | base64 -w 0 && echo; }
unpack_configuration() { base64 -d <<<"$1" | tar -C / -xz && sync; }

# The installed tools drive the loaded module, whichever release that is of.
tools_work() {
	systemctl reload gsock && systemctl restart gsock-track &&
		await gsockctl status && gsock kv add conf /probes -t $patience &&
		systemctl is-active gsock-track
}

# ---- the programs ----

# start NAME COMMAND...
start() { launch "$1" "$tmp/$1.log" "${@:2}"; }

# write_keys NAME GAP
write_keys() { exec /root/writer conf "/written/$host-$boot-$1-" "$2" >/dev/ttyS3; }

# The command under the lock. The key $1 counts the commands that run at the same time.
hold_lock() {
	local holders

	holders=$(gsock kv add conf "$1" -t 0) || return
	echo "holders $holders" >/dev/ttyS3

	echo "$GSOCK_TOKEN" >/run/token
	read -r _ </run/release
	gsock kv add conf "$1" -t 0 -- -1
}
export -f hold_lock

chat() { exec gsockctl cat chat <>/run/chat; }
say() { echo "$1" 1<>/run/chat; }
chatter() {
	local n=0
	while pause 0.5; do say "$host-$boot-$((++n))"; done
}

# The receiver stands for another site, which is upgraded first.
receive_backup() { exec /root/new/bin/gsock backup receive /var/lib/backup </run/backup; }
send_backup() { exec gsock backup send conf --epoch 3s >/run/backup; }

# start_programs COUNTER: COUNTER is the key for hold_lock.
start_programs() {
	mkfifo /run/{release,chat,backup} || return
	start lock gsock lock --tolerance 10s job -- bash -c "hold_lock $1"
	start writer write_keys steady 1000
	start map /root/old/bin/map map
	start chat chat
	start chatter chatter
	start receiver receive_backup
	start sender send_backup
}

stop_programs() {
	if [ -e /run/token ]; then
		rm /run/token && echo >/run/release && wait "${pid[lock]}" || return
		unset 'pid[lock]'
	fi
	kill_bg "${!pid[@]}"
}

# ---- eviction ----

# flood MODE ARGUMENT...: a member of the group "flood". Its deadlines equal the patience.
flood() { TIMESCALE=$((patience / 10)) exec flood_member "$1" flood "${@:2}"; }

# flood_has FIELD VALUE...: this node's description of that group has these numbers.
flood_has() {
	local description

	description=$(gsockctl -j group show flood) || return
	while (($#)); do
		[[ $description =~ \"$1\":\ *$2, ]] || { echo "$description" && return 1; }
		shift 2
	done
}

# succeeds NAME: wait for the end of a program, and return its status.
succeeds() {
	local process=${pid[$1]}

	unset "pid[$1]"
	wait "$process"
}

# ---- conditions ----

# Nothing starts a program again, so it has run since the boot.
programs_run() {
	local name
	for name in "${!pid[@]}"; do
		kill -0 "${pid[$name]}" || { echo "$name has ended" && return 1; }
	done
	systemctl is-active gsock-track && systemctl is-active gsock-store@conf
}

store_serves() { gsock store status conf -t 2 | grep -c 'voter *serving' | grep -qx 3; }
map_is_synced() { gsockctl member show map | grep -q 'synced donor *\* this node'; }
in_chat() { grep -q '^view' "$tmp/chat.log"; }
in_line() { gsock lock show job | grep -qw "$host"; }
ready() { await map_is_synced && await in_chat && await in_line; }

holds_lock() { [ -s /run/token ]; }
token() { ! holds_lock || cat /run/token; }

backup_is_after() {
	[[ $(/root/new/bin/gsock -j backup status /var/lib/backup) =~ \"time_ms\":\ *([0-9]+) ]] &&
		((BASH_REMATCH[1] > $1))
}
backup_follows() { await backup_is_after $((${EPOCHREALTIME/./} / 1000)); }

# heard PATTERN: a message of the chat matches.
heard() { grep -q ": $1\$" "$tmp/chat.log"; }

# transcript FIRST LAST: the views and messages between these two, without the reader's mark.
transcript() { await heard "$2" && sed -n "/: $1\$/,/: $2\$/{s/\*//; p}" "$tmp/chat.log"; }

map_set() { /root/old/bin/map map set "$1" "$1" | grep -qx 'done'; }
map_has() {
	local key
	for key; do /root/old/bin/map map get "$key" | grep -x "$key" || return; done
}

older_hosts() { gsockctl status | sed -n 's/.*an older release still runs on \(.*\): see.*/\1/p'; }
older_hosts_are() { older_hosts | tr -d , | xargs -n 1 | sort | xargs | grep -x -- "$*"; }

# The host may be slow to run this guest; the kernel must not report that as a stall.
set_rcu_stall_timeout 300
echo 60 >/proc/sys/kernel/watchdog_thresh
collect_new_release && install_commands && mount_disk && connect && systemctl boot
echo "= $?"
while IFS= read -r line <&3; do
	eval "$line"
	echo "= $?"
done 3</dev/ttyS1
