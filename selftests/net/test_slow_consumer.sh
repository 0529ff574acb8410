#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Which senders have to wait because a member has not read: on one node, and on
# two. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

api_slow_consumer
ok 'unread messages hold up only the right senders on one node' $?
api_memcg
ok 'each socket is charged for what it keeps, and for nothing else' $?

# members N GROUP [NODE]: this node, or node 1, sees so many members in this group.
members() { in_node "${3:-1}" grep -qx "$1" "/sys/class/group/$2/members"; }
# with NODE NAME HOW...: starts flood_member in the background.
with() {
	local node=$1 name=$2
	shift 2
	# Not in_node: that would run in a shell, and end would kill only that.
	ip netns exec "n$node" flood_member "$@" >"$logs/$name" 2>&1 &
	pid[$name]=$!
}
# ends NAME SECONDS: this process ends by itself in time, with success.
over() { ! kill -0 "${pid[$1]}"; }
ends() {
	wait_for "$2" over "$1" && wait "${pid[$1]}"
}

check 'two nodes form a cluster' nodes_up 2

left() {
	with 1 left leave left
	wait_for 10 members 1 left || return
	with 2 turns turns left 500 5000
	ends turns 20 && grep -qx 'sent 500' "$logs/turns"
}
check 'a member that leaves without reading does not hold up senders' left
# The socket that has left has the longest queue, but it is no member.
uncounted() {
	in_node 1 gsockctl -j group show left >"$logs/shown"
	grep -q '"local_sockets": *1,' "$logs/shown" && grep -q '"queued": *0,' "$logs/shown"
}
with 1 reader read left
check 'gsockctl does not count its queue' wait_for 10 uncounted
end left reader

# One sender alone, on another node: it waits long before the queue is full.
evicted() {
	with 1 slow evicted evicted 300
	wait_for 10 members 1 evicted || return
	with 2 turns turns evicted 500 5000
	ends slow 20 && ends turns 20 && grep -qx 'sent 500' "$logs/turns"
}
check 'a member that holds up senders is evicted, if the group says so' evicted

# The sender gets its own messages back while it waits in send.
turns() {
	with 1 reader read turns
	wait_for 10 members 1 turns || return
	with 2 turns turns turns 2000 5000
	ends turns 40 && grep -qx 'sent 2000' "$logs/turns"
}
check 'a thread that sends and reads in turns does not get stuck' turns
end reader

# Each of the two fills the queue of the other. Both sends fail in the end, and
# nothing is lost.
both() {
	local a b
	with 1 a first both 20000 10
	with 2 b first both 20000 10
	ends a 40 && ends b 40 || return
	grep -q 'all\|deadlock' "$logs/a" && grep -q 'all\|deadlock' "$logs/b" ||
		return
	a=$(awk '{ print $2 + 0 }' "$logs/a")
	b=$(awk '{ print $2 + 0 }' "$logs/b")
	grep -q "read $((a + b))\$" "$logs/a" "$logs/b"
}
check 'two members that send first and read afterwards lose nothing' both

buffer() {
	ip netns exec n2 tc qdisc add dev eth0 root netem delay 10ms || return
	with 1 reader read buffer
	wait_for 10 members 1 buffer || return
	with 2 buffer buffer buffer 20 60000
	ends buffer 30
}
check 'parallel senders do not take more than the send buffer' buffer
end reader

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
