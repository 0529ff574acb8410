#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# upgrade_guest.sh HERE THERE: the guest side of upgrade.sh. The arguments are the last
# bytes of the addresses of the two guests. The disk of node N is $dir/diskN.
set -u
# shellcheck source=selftests/net/lib.sh
POLL_MS=300 . /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/net/lib/store.sh
. /selftests/net/lib/store.sh
here=10.0.0.$1 there=10.0.0.$2
declare -A remembered=()

explain() {
	local i
	for i in $(ip netns list | awk '{ print substr($1, 2) }'); do
		on "$i" gsockctl
		on "$i" gsockctl node show
		tail -n 5 "$dir/replica$i"
	done
	dmesg | grep gsock: | tail -n 20
}

load_module() { rmmod gsock && insmod /root/gsock.ko; }

guest_up() {
	bridge_up
	: >"$dir/sums"
	: >"$dir/keys"
	ip link set eth0 master br0 up && ip addr add "$here/24" dev br0
}

# ---- nodes ----

# A node keeps its MAC address. The delay paces the clients, and keeps their messages in
# flight during view changes.
connect() {
	link_up "$1" && ip -n "n$1" link set eth0 address "02:00:00:00:00:0$1" &&
		tc -n "n$1" qdisc add dev eth0 root netem delay 40ms
}

start_service() { on "$1" gsockctl restore "$dir/disk$1/gsock.conf"; }
stop_service() { on "$1" gsockctl restore /dev/null 2>/dev/null; }
save() { on "$1" gsockctl save >"$dir/disk$1/gsock.conf"; }
set_version() { on "$1" gsockctl node set version "$2" && save "$1"; }

# The detection time exceeds the pauses of a busy host.
create() {
	local i
	for i in 1 2 3; do
		mkdir "$dir/disk$i" && connect $i && on $i gsockctl key use "$(test_key)" &&
			printf '%s\n' "node set id $i cluster test heartbeat 200ms detect 4000ms" \
				'peer add 10.0.0.'{1,2,3} "bearer add 10.0.0.$i" |
			on $i gsockctl -b - && save $i && start_programs $i || return
	done
	create_store
}

# The name of a key in the map is also its value.
map_client() {
	local key
	while :; do
		key=$1-${EPOCHREALTIME/./}
		[ "$(on "$1" map map set "$key" "$key")" != 'done' ] || echo "$key"
		pause 1
	done
}

start_programs() {
	start_replica "$1"
	/bin/nsenter "-n/run/netns/n$1" map map >>"$dir/replica$1" 2>&1 &
	pid[map$1]=$!
}

start_clients() {
	/bin/nsenter "-n/run/netns/n$1" kit_history count conf >>"$dir/sums$1" &
	pid[client$1]=$!
	map_client "$1" >>"$dir/keys$1" 2>/dev/null &
	pid[map_client$1]=$!
}

start() { connect "$1" && start_service "$1" && start_programs "$1" && start_clients "$1"; }
stop_clients() { kill_bg "client$1" "map_client$1"; }

stop() {
	stop_clients "$1"
	kill_bg "map$1" "replica$1"
	# shellcheck disable=SC2046 # The last request of the map's client, if any.
	kill -9 $(ip netns pids "n$1") 2>/dev/null
	stop_service "$1" && wait_for 10 link_idle "$1" && ip link del "v$1" &&
		ip netns del "n$1"
}
link_idle() { tc -n "n$1" -s qdisc show dev eth0 | grep -q 'backlog 0b'; }

receive_disk() { nc -l -p 9 -e tar -x -C / && mv "/tmp/disk$1" "$dir"; }
send_disk() {
	mv "$dir/disk$1" /tmp && tar -c -C / -f /tmp/disk.tar "tmp/disk$1" etc/gsock &&
		wait_for 20 nc "$there" 9 -e cat /tmp/disk.tar && rm -r "/tmp/disk$1"
}

# ---- conditions ----

field() {
	local pattern="\"$2\": *([0-9]+)"
	[[ $(on "$1" gsockctl -j node show) =~ $pattern ]] && echo "${BASH_REMATCH[1]}"
}

in_view() { view_is "$1" "$2" && [ "$(field "$1" version_decided)" = "$3" ]; }
has_view() { wait_for 40 in_view "$@"; }

synced() {
	on "$1" gsockctl member show map | grep -q 'synced donor *\* this node' && serving "$1"
}
has_state() { wait_for 60 synced "$1"; }

written() { wc -l <"$dir/$1"; }
has_written() { [ "$(written "$1")" -ge "$2" ]; }
writes() {
	local sums keys
	sums=$(written "sums$1") keys=$(written "keys$1")
	wait_for 40 has_written "sums$1" $((sums + 10)) &&
		wait_for 40 has_written "keys$1" $((keys + 1))
}

status_has() { on "$1" gsockctl status | grep -- "$2"; }
status_reports() { wait_for 20 status_has "$@" && status_has "$@"; }

# The view id of the map. Clients do not change it.
map_view() { on "$1" gsockctl -j group show map | grep -E '"(epoch|seq)"'; }
remember() { remembered[$1]="$(field "$1" view_changes) $(map_view "$1")"; }

# undisturbed NODE [VIEWS]: since "remember", the node has had one node view, or VIEWS,
# and the map has had none.
undisturbed() {
	[ "${remembered[$1]}" = "$(($(field "$1" view_changes) - ${2-1})) $(map_view "$1")" ]
}

# confirmed sums|keys: print the writes that the clients in this guest know to be done.
confirmed() { awk '{ print $NF }' "$dir/$1"*; }

map_has() {
	local node=$1 key
	shift
	# All at once, since each waits for several round trips.
	for key; do
		on "$node" map map get "$key" &
	done | sort >"$dir/found"
	printf '%s\n' "$@" | sort | diff - "$dir/found"
}

# The host may be slow to run this guest; the kernel must not report that as a stall.
set_rcu_stall_timeout 300
echo 60 >/proc/sys/kernel/watchdog_thresh
echo '= 0'
while IFS= read -r line <&3; do
	eval "$line"
	echo "= $?"
done 3</dev/ttyS1
