#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Node view events: members learn which nodes are in the cluster.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)

# start N: print the node views of node N.
start() {
	: >"$dir/$1"
	ip netns exec "n$1" print_nodes >"$dir/$1" 2>&1 &
	pid[$1]=$!
}
# last_line_sorted_is N LINE: LINE has the sorted words of the last output on node N.
last_line_sorted_is() { [ "$(tail -n 1 "$dir/$1" | tr ' ' '\n' | sort | xargs)" = "$2" ]; }
explain() { tail -n 20 "$dir"/*; }

initial_nodes() {
	local i
	nodes_up 3 || return
	for i in 1 2 3; do start "$i"; done
	for i in 1 2 3; do
		wait_for 10 last_line_sorted_is "$i" '1 2 3' || return
	done
}
check 'a new member learns the current nodes' initial_nodes

node_excluded() {
	link_cut 3
	wait_for 20 last_line_sorted_is 1 '1 2' &&
		wait_for 10 last_line_sorted_is 2 '1 2' &&
		wait_for 10 last_line_sorted_is 3 suspended
}
check 'a node failure is reported to the survivors, and as a suspension on that node' node_excluded

node_rejoins() {
	local i
	link_heal 3
	for i in 1 2 3; do
		wait_for 20 last_line_sorted_is "$i" '1 2 3' || return
	done
}
check 'the rejoin of the node is reported to all members' node_rejoins

rm -r "$dir"
nodes_down
finish
