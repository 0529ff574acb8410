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
has_members() { in_node "${3:-1}" grep -qx "$1" "/sys/class/group/$2/members"; }
# with NODE NAME HOW...: starts flood_member in the background.
start_member() {
	local node=$1 name=$2
	shift 2
	# Not in_node: that would run in a shell, and end would kill only that.
	ip netns exec "n$node" flood_member "$@" >"$logs/$name" 2>&1 &
	pid[$name]=$!
}
# ends NAME SECONDS: this process ends by itself in time, with success.
exited() { ! kill -0 "${pid[$1]}"; }
succeeds_within() {
	wait_for "$2" exited "$1" && wait "${pid[$1]}"
}

check 'two nodes form a cluster' nodes_up 2

left_member_ignored() {
	start_member 1 left leave left
	wait_for 10 has_members 1 left || return
	start_member 2 sender alternate left 500 5000
	succeeds_within sender 20 && grep -qx 'sent 500' "$logs/sender"
}
check 'a member that leaves without reading does not hold up senders' left_member_ignored
# The socket that has left has the longest queue, but it is no member.
queue_not_counted() {
	in_node 1 gsockctl -j group show left >"$logs/shown"
	grep -q '"local_sockets": *1,' "$logs/shown" && grep -q '"queued": *0,' "$logs/shown"
}
start_member 1 reader read left
check 'gsockctl does not count its queue' wait_for 10 queue_not_counted
kill_bg left reader

# One sender alone, on another node: it waits long before the queue is full.
slow_consumer_evicted() {
	start_member 1 slow evicted evicted 300
	wait_for 10 has_members 1 evicted || return
	start_member 2 sender alternate evicted 500 5000
	succeeds_within slow 20 && succeeds_within sender 20 && grep -qx 'sent 500' "$logs/sender"
}
check 'a member that holds up senders is evicted, if the group says so' slow_consumer_evicted

# The sender gets its own messages back while it waits in send.
alternating_sender() {
	start_member 1 reader read alternate
	wait_for 10 has_members 1 alternate || return
	start_member 2 sender alternate alternate 2000 5000
	succeeds_within sender 40 && grep -qx 'sent 2000' "$logs/sender"
}
check 'a thread that sends and reads in alternate does not get stuck' alternating_sender
kill_bg reader

# Each of the two fills the queue of the other. Both sends fail in the end, and
# nothing is lost.
mutual_block() {
	local a b
	start_member 1 a send-first both 20000 10
	start_member 2 b send-first both 20000 10
	succeeds_within a 40 && succeeds_within b 40 || return
	grep -q 'all\|deadlock' "$logs/a" && grep -q 'all\|deadlock' "$logs/b" ||
		return
	a=$(awk '{ print $2 + 0 }' "$logs/a")
	b=$(awk '{ print $2 + 0 }' "$logs/b")
	grep -q "read $((a + b))\$" "$logs/a" "$logs/b"
}
check 'two members that send first and read afterwards lose nothing' mutual_block

sndbuf_enforced() {
	ip netns exec n2 tc qdisc add dev eth0 root netem delay 10ms || return
	start_member 1 reader read sndbuf
	wait_for 10 has_members 1 sndbuf || return
	start_member 2 sndbuf sndbuf sndbuf 20 60000
	succeeds_within sndbuf 30
}
check 'parallel senders do not take more than the send buffer' sndbuf_enforced
kill_bg reader

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
