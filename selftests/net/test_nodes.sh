#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Node view events: members learn which nodes are in the cluster, and whether those
# nodes are a majority.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
dir=$(mktemp -d)

# start N: run the node view example of group-tutorial(7) on node N.
start() {
	: >"$dir/$1"
	ip netns exec "n$1" man_nodes >"$dir/$1" 2>&1 &
	pid[$1]=$!
}
# last_line_is N LINE: succeed if LINE is the last output of the member on node N.
last_line_is() { [ "$(tail -n 1 "$dir/$1")" = "$2" ]; }
# last_line_sorted_is N LINE: likewise, after sorting the words of that output.
last_line_sorted_is() { [ "$(tail -n 1 "$dir/$1" | tr ' ' '\n' | sort | xargs)" = "$2" ]; }
explain() { tail -n 20 "$dir"/*; }

initial_nodes() {
	local i
	nodes_up 3 || return
	for i in 1 2 3; do start $i; done
	for i in 1 2 3; do
		wait_for 10 last_line_sorted_is $i '1 2 3 majority' || return
	done
}
check 'a new member learns the current nodes' initial_nodes

node_excluded() {
	link_cut 3
	wait_for 20 last_line_sorted_is 1 '1 2 majority' &&
		wait_for 10 last_line_sorted_is 2 '1 2 majority' &&
		last_line_sorted_is 3 '1 2 3 majority'
}
check 'a node failure is reported to the survivors, but not on the suspended node' node_excluded

node_rejoins() {
	local i
	link_heal 3
	for i in 1 2 3; do
		wait_for 20 last_line_sorted_is $i '1 2 3 majority' || return
	done
}
check 'the rejoin of the node is reported to all members' node_rejoins

policy_none_split() {
	local i
	for i in 1 2 3; do
		in_node $i gsockctl node set partition none expected-votes 0 ||
			return
	done
	# The partition policy takes effect with the next node view.
	wait_for 20 no_quorum_required && link_cut 3 &&
		wait_for 20 last_line_is 3 '3 minority' &&
		wait_for 10 last_line_sorted_is 1 '1 2 majority'
}
no_quorum_required() {
	in_node 3 gsockctl node show | grep -q '^quorum *none' &&
		all_in_view 3 1 2 3
}
check 'policy none: each partition learns whether it is the majority' policy_none_split
policy_none_merge() {
	link_heal 3
	wait_for 30 last_line_sorted_is 3 '1 2 3 majority' &&
		wait_for 10 last_line_sorted_is 1 '1 2 3 majority'
}
check 'policy none: the merge is reported in both partitions' policy_none_merge
rm -r "$dir"
nodes_down
finish
