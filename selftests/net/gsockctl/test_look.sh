#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsockctl tap, ping, monitor and why on a cluster, and taking a host out. The nodes
# have random ids, and each has a /var/lib of its own.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
names=()

explain() { tail -n 3 "$dir"/*.log | cut -c -120; }
has() { grep -qE -- "$2" "$dir/$1.log"; }
ctl() { on "$1" gsockctl "${@:2}"; }
# start NAME N COMMAND...: run COMMAND on node N in the background.
start() {
	: >"$dir/$1.log"
	exec_on "${@:2}" </dev/null >"$dir/$1.log" 2>&1 &
	pid[$1]=$!
}
# configure N [CLUSTER [KEY]]
configure() {
	printf '%s\n' "node set cluster ${2:-look} heartbeat $((100 * scale))ms detect $((1200 * scale))ms" \
		"key use ${3:-$(cluster_key)}" "bearer add 10.0.0.$1" 'peer add 10.0.0.'{1,2,3} |
		ctl "$1" restore -
}
start_programs() { configure "$1" && start "track$1" "$1" gsockctl node track; }

boot 1 2 3
check 'three nodes form a cluster' wait_for 30 all_in_view 3 1 2 3

# ---- tap, monitor and why ----

start tap 1 gsockctl tap room
start monitor 1 gsockctl monitor
start other 1 /usr/bin/setpriv --reuid 65534 --regid 65534 --clear-groups gsockctl monitor
check 'a tap founds no group' wait_for 10 has tap 'there is no group room'
start a 1 gsockctl cat -k -m 644 room
wait_for 10 has a '1 member'
start b 2 gsockctl cat -k -m 644 room
check 'it shows the views, and is in none' wait_for 10 has tap ': 2 members: n1/[0-9]+ n2/[0-9]+ joined n2'
start far 3 gsockctl tap room
check 'it says that a node has no member' wait_for 10 has far 'no member of room'

same_view() {
	local id
	id=$(in_node 1 cat "$(sysfs_group 1 room)/view_id")
	echo "sysfs: $id"
	[ -n "$id" ] && has a "^view $id: 2" && has b "^view $id: 2" && has tap " view $id: 2" &&
		has monitor " view $id, 2" && ctl 3 group show | grep -F " $id "
}
check 'a view has one number everywhere' wait_for 10 same_view

flood() {
	kill -STOP "${pid[tap]}" && yes "$(printf %0500d 0)" | head -n 6000 |
		on 2 timeout $((60 * scale)) gsockctl cat room >/dev/null
}
check 'a stopped tap does not block a flood' flood
wait_for 20 has a 'left n2'
kill -CONT "${pid[tap]}"
check 'it reports its drops' wait_for 20 has tap '^[0-9]+ records dropped$'
victim=${pid[b]}
kill_bg b
check 'and then goes on' wait_for 10 has tap 'left n2/[0-9]+ \(killed by signal 9\)'
accounted() {
	kill -INT "${pid[tap]}" && wait "${pid[tap]}" &&
		[[ $(tail -n 1 "$dir/tap.log") =~ ([0-9]+)\ records\ shown,\ ([0-9]+)\ dropped ]] &&
		echo "${BASH_REMATCH[0]}" && ((BASH_REMATCH[1] + BASH_REMATCH[2] == 6000 + 5))
}
check 'each message and view was shown or counted' accounted
killed="group room: view [0-9.]+: n2/[0-9]+, process $(host_pid "$victim"), left: killed by signal 9"
check 'monitor names a killed member' wait_for 10 has monitor "$killed"
check 'so does why' gives 0 "$killed" ctl 1 why n2
check 'why of an unknown node fails' gives 2 'no node is known' ctl 1 why 77
nobody() { in_node 1 setpriv --reuid 65534 --regid 65534 --clear-groups gsockctl "$@"; }
private() {
	ctl 1 cat vault </dev/null && wait_for 10 gives 0 vault ctl 1 why n1 &&
		gives 0 room nobody why n2 && ! gives 0 vault nobody why n1 &&
		wait_for 10 has monitor 'group vault: .*left: ' && has monitor 'vault.* view ' &&
		 has other room && ! has other vault
}
check 'root sees who leaves a private group, and other users learn nothing of it' private
check 'monitor prints each departure once' test "$(grep -Ec "$killed" "$dir/monitor.log")" = 1
kill_bg other

# ---- ping ----

check 'ping measures' gives 0 'seq=3 time=[0-9.]+ ms.*3 sent, 3 received, 0% loss, rtt' \
	ctl 1 ping -c 3 -i 0.01 -W 5 n2
check 'ping needs privilege' gives 1 CAP_NET_ADMIN nobody ping -c 1 n2
check 'ping of an unknown node fails' gives 2 'no peer' ctl 1 ping 77
link_cut 3
check 'ping does not report an old measurement' gives 1 '1 sent, 0 received' ctl 1 ping -c 1 -W 0.2 n3
check 'member show says that its node is suspended' \
	wait_for 20 gives 1 'does not know the groups' ctl 3 member show room
check 'so does group show' gives 1 'does not know the groups' ctl 3 group show
wait_for 20 all_in_view 2 1 2
configure 3 other
link_heal 3
check 'ping names another cluster' wait_for 20 gives 1 'another cluster, other' ctl 1 ping -c 1 -W 0.2 n3
wrong_key() {
	local key
	key=$(gsockctl key generate) && ctl 3 restore /dev/null && configure 3 look "$key" &&
		wait_for 20 gives 1 "no reply.* key $key" ctl 1 ping -c 1 -W 0.2 10.0.0.3
}
check 'ping names a wrong key' wrong_key
kill_bg a far monitor
power_off 3 && boot 3
wait_for 60 all_in_view 3 1 2 3

# ---- taking a host out, as in troubleshooting.rst ----

start lock3 3 lock_holder lock
wait_for 10 has lock3 acquired
start lock1 1 lock_holder lock
wait_for 10 gives 0 n1 ctl 1 member show lock
check 'a node stops as gsock.service does' ctl 3 restore /dev/null
check 'its lock passes to another node' wait_for 10 has lock1 acquired
check 'it has released the lock' wait_for 10 has lock3 released
check 'the others still expect its vote' gives 1 '2 of 3 votes' ctl 1 status
configure 3
check 'it joins when it is started again' wait_for 60 all_in_view 3 1 2 3

for i in 1 2; do ip -n "n$i" route add blackhole 10.0.0.3; done
check 'routes on the other hosts take it out' wait_for 20 all_in_view 2 1 2
check 'it has no quorum then' wait_for 20 gives 2 'no quorum' ctl 3 status
for i in 1 2; do ip -n "n$i" route del blackhole 10.0.0.3; done
check 'it joins when they are deleted' wait_for 60 all_in_view 3 1 2 3

finish
