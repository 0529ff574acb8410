#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# State transfer: a joining member receives the group's state either completely or not
# at all. STATE_LONG=1 adds large states, packet loss, and a hundred joins under load.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

# start_member NODE NAME GROUP BYTES MESSAGES [MODE]: start helpers/state_member.c in
# the background.
start_member() {
	local node=$1 name=$2
	shift 2
	ip netns exec "n$node" state_member "$@" >"$logs/$name" 2>&1 &
	pid[$name]=$!
}
printed() { grep -q "$2" "$logs/$1"; }
exited() { ! kill -0 "${pid[$1]}"; }
# same_state NAME...: wait until these members exit, and compare their checksums.
same_state() {
	local name
	for name; do
		wait_for 20 exited "$name" && printed "$name" '^sum' || return
	done
	[ "$(cd "$logs" && grep -h '^sum' "$@" | sort -u | wc -l)" = 1 ]
}
stop_members() { in_node 1 state_member "$1" 0 0 stop; }

check 'two nodes form a cluster' nodes_up 2

first_member() {
	start_member 1 first alone 100000 5
	wait_for 10 printed first initialized
}
check 'the first member initializes the state' first_member
local_transfer() {
	start_member 1 near alone 100000 5
	wait_for 10 printed near 'received 100000' && wait_for 5 printed first donated
}
check 'a member receives the state from a local donor' local_transfer
remote_transfer() {
	start_member 2 far alone 100000 5
	wait_for 10 printed far 'received 100000'
}
check 'a member receives the state from a remote donor' remote_transfer
check 'the stop message is sent' stop_members alone
check 'all members have the same state' same_state first near far

# donor_dies GROUP BYTES SECONDS: donors are chosen in rotation, so the second member
# donates to the third. It dies halfway, and the first member takes over. SECONDS is the
# timeout per transfer.
donor_dies() {
	start_member 1 a "$1" "$2" 5
	wait_for 10 printed a initialized || return
	start_member 2 b "$1" "$2" 5 die
	wait_for "$3" printed b "received $2" || return
	start_member 1 c "$1" "$2" 5
	wait_for $((2 * $3)) printed c "received $2" &&
		printed c 'transfer aborted' && stop_members "$1"
}
check 'a donor dies halfway: the transfer fails, and another donor takes over' \
	donor_dies dies 3000000 10
check 'the state from the second donor is complete' same_state a c

# Like donor_dies, but on one node, where the transfer uses a Unix domain socket.
local_donor_dies() {
	start_member 1 l near 3000000 5
	wait_for 10 printed l initialized || return
	start_member 1 m near 3000000 5 die
	wait_for 10 printed m 'received 3000000' || return
	start_member 1 n near 3000000 5
	wait_for 20 printed n 'received 3000000' && printed n 'transfer aborted' &&
		stop_members near && same_state l n
}
check 'a local donor dies halfway, and another donor takes over' local_donor_dies

nonblocking() {
	start_member 1 d poll 100000 5 poll
	wait_for 10 printed d initialized || return
	start_member 2 e poll 100000 5 poll
	wait_for 10 printed e 'received 100000' || return
	start_member 2 f poll 100000 5 poll
	wait_for 10 printed f 'received 100000' && stop_members poll && same_state d e f
}
check 'nonblocking members donate and receive with poll()' nonblocking

donor_ignores() {
	start_member 1 g ignore 1000 5
	wait_for 10 printed g initialized || return
	start_member 2 h ignore 1000 5 ignore
	wait_for 10 printed h 'received 1000' || return
	start_member 1 i ignore 1000 5
	wait_for 40 printed i 'received 1000' && stop_members ignore && same_state g h i
}
check 'another donor takes over if the first does not call accept()' donor_ignores

# The only donor is on a node whose TCP port is unreachable.
tcp_blocked() {
	start_member 1 j closed 1000 5
	wait_for 10 printed j initialized || return
	ip netns exec n2 ip rule add pref 1 \
		ipproto 6 dport 7018 prohibit || return
	start_member 2 k closed 1000 5
	wait_for 40 printed k 'accept failed' || return
	ip netns exec n2 ip rule del pref 1 || return
	wait_for 40 printed k 'received 1000' && stop_members closed && same_state j k
}
check 'with TCP blocked, the recipient gets an error, and the state after unblocking' \
	tcp_blocked

# Another program holds the TCP port when the first donor joins, and exits later.
tcp_port_in_use() {
	wait_for 10 eval '! in_node 1 netstat -ltn | grep :7018' || return
	ip netns exec n1 nc -ll -p 7018 -e true &
	pid[nc]=$!
	wait_for 10 eval 'in_node 1 netstat -ltn | grep :7018' || return
	start_member 1 o busyport 1000 5
	wait_for 10 printed o initialized || return
	kill_bg nc
	start_member 2 p busyport 1000 5
	wait_for 20 printed p 'received 1000' && stop_members busyport && same_state o p
}
check 'the TCP listener is opened once its port is free' tcp_port_in_use

# The first member sends a message for each one that it receives, so a message is always
# in flight while the others join.
joins_under_load() {
	local i names=()
	start_member 1 busy load 100000 100000000
	wait_for 10 printed busy initialized || return
	for i in {1..100}; do
		start_member $((1 + i % 2)) "load$i" load 100000 5
		names+=("load$i")
	done
	for i in "${names[@]}"; do
		wait_for 300 printed "$i" 'received 100000' || return
	done
	stop_members load && same_state busy "${names[@]}"
}
if [ "${STATE_LONG:-0}" = 1 ]; then
	check '256 MiB: a donor dies halfway, and another donor takes over' \
		donor_dies large $((256 << 20)) 200
	check '256 MiB: the state is complete' same_state a c
	for i in 1 2; do
		in_node "$i" tc qdisc add dev eth0 root netem loss 5%
	done
	check '16 MiB, 5 % loss: a donor dies halfway, and another donor takes over' \
		donor_dies lossy $((16 << 20)) 200
	check '16 MiB, 5 % loss: the state is complete' same_state a c
	for i in 1 2; do in_node "$i" tc qdisc del dev eth0 root; done
	check 'a hundred members join under load, and end with the same state' joins_under_load
fi

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
