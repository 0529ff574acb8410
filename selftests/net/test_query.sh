#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Questions: each one gets its answers, or the reasons why there are none. Prints
# TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

logs=$(mktemp -d)
explain() { tail -n 5 "$logs"/*; }
members=()
has_members() { in_node 2 grep -qx "$1" "/sys/class/group/$2/members"; }

# all_of NODE...: these are all nodes in the view.
wait_node_view() { wait_for 60 all_in_view $# "$@"; }
# has NODE GROUP LABEL [HOW]: a member that answers.
start_responder() {
	local node=$1 group=$2
	shift 2
	ip netns exec "n$node" query_member "$group" reply "$@" \
		>>"$logs/$group" 2>&1 &
	members+=($!)
}
# ask GROUP MEMBERS ANSWERS MS [any]: what the one who asks on node 1 reads.
query() {
	local group=$1
	shift
	ip netns exec n1 timeout 60 query_member "$group" query "$1" "$2" "$3" \
		"${4-all}" >"$logs/query-$group" 2>&1
}
# got GROUP LINE...: it has read just these, in any order.
replies_are() {
	local group=$1
	shift
	[ "$(cut -d' ' -f1-4 "$logs/query-$group" | sort)" = \
		"$(printf '%s\n' "$@" | sort)" ] &&
		tail -n 1 "$logs/query-$group" | grep -q 'remaining 0'
}

check 'three nodes form a cluster' nodes_up 3

query_all() {
	start_responder 1 all a && start_responder 2 all b && start_responder 3 all c twice || return
	query all 4 0 0 && replies_are all "reply 'a' reason 0" "reply 'b' reason 0" \
		"reply 'c' reason 0"
}
check 'every other member answers a question, once' query_all
query_first() { query all 4 1 0 && [ "$(wc -l <"$logs/query-all")" = 1 ]; }
check 'the question is over when enough answers have come' query_first
query_any() { query all 4 0 0 any && [ "$(wc -l <"$logs/query-all")" = 1 ]; }
check 'a question to any member gets one answer' query_any
query_alone() { query alone 1 0 0 && replies_are alone "reply '' reason 11"; }
check 'a member that is alone is told so' query_alone

negative_replies() {
	start_responder 1 reasons a && start_responder 2 reasons b die && start_responder 3 reasons c decline &&
		start_responder 3 reasons d ignore || return
	query reasons 5 0 3000 && replies_are reasons "reply 'a' reason 0" "reply '' reason 6" \
		"reply 'c' reason 9" "reply '' reason 10"
}
check 'a member that was killed, declines, or is late is named with the reason' \
	negative_replies
# One member answers; those who do not are needed only if nobody else is left.
enough_replies() {
	start_responder 1 enough a && start_responder 2 enough b die && start_responder 3 enough c decline || return
	query enough 4 1 0 && replies_are enough "reply 'a' reason 0"
}
check 'nobody asks why, if enough others answer' enough_replies
responder_node_fails() {
	start_responder 2 node a && start_responder 3 node b ignore || return
	{ wait_for 30 grep -q "b received" "$logs/node" && link_cut 3; } &
	query node 3 0 0 && replies_are node "reply 'a' reason 0" "reply '' reason 2"
}
check 'the reason is also told if a whole node is gone' responder_node_fails

# told LINE...: this is the end of what it has said.
flush_log_ends() { [ "$(tail -n $# "$logs/flushes")" = "$(printf '%s\n' "$@")" ]; }

# The client asks members that die until it finds one that answers.
man_example_any() {
	local i
	link_heal 3 && wait_node_view 1 2 3 || return
	for i in 1 2 3; do start_responder 2 work $i die || return; done
	start_responder 2 work a && wait_for 20 has_members 4 work &&
		[ "$(in_node 3 timeout 60 man_any "any work?" 2>"$logs/any")" = a ]
}
check 'man 3 gsock: a client asks another member if one has died' man_example_any

# The other node is cut off, so the message is stable only in the next view.
flush_waits() {
	start_responder 2 flush a || return
	exec {to}> >(exec ip netns exec n1 query_member flush flush 2 \
		>"$logs/flushes" 2>&1)
	members+=($!)
	wait_for 30 flush_log_ends ready && link_cut 2 && echo stef >&"$to" && wait_for 30 flush_log_ends \
		'flush 50: Resource temporarily unavailable' 'event 6' 'flush -1: stable'
}
check 'a member can wait until every node has its message' flush_waits

# The node of the sender is cut off, and the others go on without it.
exclude_sender() {
	link_cut 1 && echo "$1" >&"$to" && wait_node_view 2 3 && link_heal 1 && wait_node_view 1 2 3
}
stable_survives() {
	link_heal 2 && wait_node_view 1 2 3 && echo sf >&"$to" &&
		wait_for 30 flush_log_ends 'flush -1: stable' 'flush -1: stable' &&
		exclude_sender '' && echo fse >&"$to" && wait_for 30 flush_log_ends \
		'flush -1: stable' 'flush -1: stable' 'flush -1: stable' 'event 6'
}
check 'a cut loses nothing that was stable before' stable_survives
loss_reported_once() {
	exclude_sender s && echo seff >&"$to" && wait_for 30 flush_log_ends 'event 6' \
		'flush -1: Connection reset by peer' 'flush -1: stable'
}
check 'it is told once that messages may be lost, and then of the next ones' loss_reported_once

kill "${members[@]}" 2>/dev/null
wait "${members[@]}" 2>/dev/null
check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
