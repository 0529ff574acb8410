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
many() { in_node 2 grep -qx "$1" "/sys/class/group/$2/members"; }

# all_of NODE...: these are all nodes in the view.
all_of() { wait_for 60 all_in_view $# "$@"; }
# has NODE GROUP LABEL [HOW]: a member that answers.
has() {
	local node=$1 group=$2
	shift 2
	ip netns exec "n$node" query_member "$group" answer "$@" \
		>>"$logs/$group" 2>&1 &
	members+=($!)
}
# ask GROUP MEMBERS ANSWERS MS [any]: what the one who asks on node 1 reads.
ask() {
	local group=$1
	shift
	ip netns exec n1 timeout 60 query_member "$group" ask "$1" "$2" "$3" \
		"${4-all}" >"$logs/asks-$group" 2>&1
}
# got GROUP LINE...: it has read just these, in any order.
got() {
	local group=$1
	shift
	[ "$(cut -d' ' -f1-4 "$logs/asks-$group" | sort)" = \
		"$(printf '%s\n' "$@" | sort)" ] &&
		tail -n 1 "$logs/asks-$group" | grep -q 'left 0'
}

check 'three nodes form a cluster' nodes_up 3

all() {
	has 1 all a && has 2 all b && has 3 all c twice || return
	ask all 4 0 0 && got all "answer 'a' why 0" "answer 'b' why 0" \
		"answer 'c' why 0"
}
check 'every other member answers a question, once' all
some() { ask all 4 1 0 && [ "$(wc -l <"$logs/asks-all")" = 1 ]; }
check 'the question is over when enough answers have come' some
any() { ask all 4 0 0 any && [ "$(wc -l <"$logs/asks-all")" = 1 ]; }
check 'a question to any member gets one answer' any
alone() { ask alone 1 0 0 && got alone "answer '' why 11"; }
check 'a member that is alone is told so' alone

why() {
	has 1 why a && has 2 why b die && has 3 why c decline &&
		has 3 why d mute || return
	ask why 5 0 3000 && got why "answer 'a' why 0" "answer '' why 6" \
		"answer 'c' why 9" "answer '' why 10"
}
check 'a member that was killed, declines, or is late is named with the reason' \
	why
# One member answers; those who do not are needed only if nobody else is left.
enough() {
	has 1 enough a && has 2 enough b die && has 3 enough c decline || return
	ask enough 4 1 0 && got enough "answer 'a' why 0"
}
check 'nobody asks why, if enough others answer' enough
node() {
	has 2 node a && has 3 node b mute || return
	{ wait_for 30 grep -q "b asked" "$logs/node" && link_cut 3; } &
	ask node 3 0 0 && got node "answer 'a' why 0" "answer '' why 2"
}
check 'the reason is also told if a whole node is gone' node

# told LINE...: this is the end of what it has said.
told() { [ "$(tail -n $# "$logs/flushes")" = "$(printf '%s\n' "$@")" ]; }

# The client asks members that die until it finds one that answers.
another() {
	local i
	link_heal 3 && all_of 1 2 3 || return
	for i in 1 2 3; do has 2 work $i die || return; done
	has 2 work a && wait_for 20 many 4 work &&
		[ "$(in_node 3 timeout 60 man_any "any work?" 2>"$logs/any")" = a ]
}
check 'man 3 gsock: a client asks another member if one has died' another

# The other node is cut off, so the message is stable only in the next view.
flushed() {
	has 2 flush a || return
	exec {to}> >(exec ip netns exec n1 query_member flush flush 2 \
		>"$logs/flushes" 2>&1)
	members+=($!)
	wait_for 30 told ready && link_cut 2 && echo stef >&"$to" && wait_for 30 told \
		'flush 50: Resource temporarily unavailable' 'event 6' 'flush -1: stable'
}
check 'a member can wait until every node has its message' flushed

# The node of the sender is cut off, and the others go on without it.
cut() {
	link_cut 1 && echo "$1" >&"$to" && all_of 2 3 && link_heal 1 && all_of 1 2 3
}
kept() {
	link_heal 2 && all_of 1 2 3 && echo sf >&"$to" &&
		wait_for 30 told 'flush -1: stable' 'flush -1: stable' &&
		cut '' && echo fse >&"$to" && wait_for 30 told \
		'flush -1: stable' 'flush -1: stable' 'flush -1: stable' 'event 6'
}
check 'a cut loses nothing that was stable before' kept
lost() {
	cut s && echo seff >&"$to" && wait_for 30 told 'event 6' \
		'flush -1: Connection reset by peer' 'flush -1: stable'
}
check 'it is told once that messages may be lost, and then of the next ones' lost

kill "${members[@]}" 2>/dev/null
wait "${members[@]}" 2>/dev/null
check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
