#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# State transfer: a member that joins gets what the others have, whole or not at
# all. Prints TAP. STATE_LONG=1: also large states, on bad links, and a hundred joins
# under load.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

# with NODE NAME GROUP BYTES MESSAGES [HOW]: a member in the background.
with() {
	local node=$1 name=$2
	shift 2
	ip netns exec "n$node" state_member "$@" >"$logs/$name" 2>&1 &
	pid[$name]=$!
}
said() { grep -q "$2" "$logs/$1"; }
over() { ! kill -0 "${pid[$1]}"; }
# same NAME...: these members end with the same sum.
same() {
	local name
	for name; do
		wait_for 20 over "$name" && said "$name" '^sum' || return
	done
	[ "$(cd "$logs" && grep -h '^sum' "$@" | sort -u | wc -l)" = 1 ]
}
stop() { in_node 1 state_member "$1" 0 0 stop; }

check 'two nodes form a cluster' nodes_up 2

first() {
	with 1 first alone 100000 5
	wait_for 10 said first begins
}
check 'the first member begins with a state of its own' first
near() {
	with 1 near alone 100000 5
	wait_for 10 said near 'taken 100000' && wait_for 5 said first given
}
check 'a member takes the state from another one on its node' near
far() {
	with 2 far alone 100000 5
	wait_for 10 said far 'taken 100000'
}
check 'a member takes the state from another node' far
check 'all of them stop' stop alone
check 'they have the same state' same first near far

# half GROUP BYTES SECONDS: donors take turns. The second one dies in the middle, so
# the first one gives. SECONDS are for each copy.
half() {
	with 1 a "$1" "$2" 5
	wait_for 10 said a begins || return
	with 2 b "$1" "$2" 5 half
	wait_for "$3" said b "taken $2" || return
	with 1 c "$1" "$2" 5
	wait_for $((2 * $3)) said c "taken $2" && said c 'half came' && stop "$1"
}
check 'a donor dies half-way: half a state is an error, and another one gives' \
	half dies 3000000 10
check 'the state from the second donor is whole' same a c

# The same on one node, where the state goes through a unix socket.
half_near() {
	with 1 l near 3000000 5
	wait_for 10 said l begins || return
	with 1 m near 3000000 5 half
	wait_for 10 said m 'taken 3000000' || return
	with 1 n near 3000000 5
	wait_for 20 said n 'taken 3000000' && said n 'half came' && stop near &&
		same l n
}
check 'the same on one node' half_near

polls() {
	with 1 d poll 100000 5 poll
	wait_for 10 said d begins || return
	with 2 e poll 100000 5 poll
	wait_for 10 said e 'taken 100000' || return
	with 2 f poll 100000 5 poll
	wait_for 10 said f 'taken 100000' && stop poll && same d e f
}
check 'programs that wait by poll give and take, too' polls

never() {
	with 1 g never 1000 5
	wait_for 10 said g begins || return
	with 2 h never 1000 5 never
	wait_for 10 said h 'taken 1000' || return
	with 1 i never 1000 5
	wait_for 40 said i 'taken 1000' && stop never && same g h i
}
check 'if a donor does not accept, another one gives' never

# Only one node has the state, and its TCP port cannot be reached.
closed() {
	with 1 j closed 1000 5
	wait_for 10 said j begins || return
	ip netns exec n2 ip rule add pref 1 \
		ipproto 6 dport 7018 prohibit || return
	with 2 k closed 1000 5
	wait_for 40 said k 'none came' || return
	ip netns exec n2 ip rule del pref 1 || return
	wait_for 40 said k 'taken 1000' && stop closed && same j k
}
check 'without TCP, the member is told, and gets the state later' closed

# Another program has the TCP port when the first donor joins, and ends later.
taken() {
	wait_for 10 eval '! in_node 1 netstat -ltn | grep :7018' || return
	ip netns exec n1 nc -ll -p 7018 -e true &
	pid[nc]=$!
	wait_for 10 eval 'in_node 1 netstat -ltn | grep :7018' || return
	with 1 o taken 1000 5
	wait_for 10 said o begins || return
	end nc
	with 2 p taken 1000 5
	wait_for 20 said p 'taken 1000' && stop taken && same o p
}
check 'a TCP port that was in use is opened when it is free' taken

# The first member answers each message with another one, so there is always one under
# way while the others join.
crowd() {
	local i names=()
	with 1 busy crowd 100000 100000000
	wait_for 10 said busy begins || return
	for i in {1..100}; do
		with $((1 + i % 2)) "crowd$i" crowd 100000 5
		names+=("crowd$i")
	done
	for i in "${names[@]}"; do
		wait_for 300 said "$i" 'taken 100000' || return
	done
	stop crowd && same busy "${names[@]}"
}
if [ "${STATE_LONG:-0}" = 1 ]; then
	check 'the same with 256 MiB' half large $((256 << 20)) 200
	check 'the state from the second donor is whole, too' same a c
	for i in 1 2; do
		in_node "$i" tc qdisc add dev eth0 root netem loss 5%
	done
	check 'the same with 16 MiB where 5 % are lost' half lossy $((16 << 20)) 200
	check 'it is whole, too' same a c
	for i in 1 2; do in_node "$i" tc qdisc del dev eth0 root; done
	check 'a hundred members join under load, and end with the same sum' crowd
fi

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
