#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Safe messages keep flowing when a node that has only an idle client dies, until and
# including the node view that excludes it.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

result() { sed -n "s/.*\\b$1 \\([0-9]*\\).*/\\1/p" "$logs/sender"; }

# node_at RANK: print the number of the node at that place of the node view.
node_at() {
	in_node 1 gsockctl -j node show | sed -n '/"nodes"/,$s/.*"id": *\([0-9]*\).*/\1/p' |
		sed -n "$(($1 + 1))p"
}

# pause_at_death CLIENT SENDER READER: the arguments are places in the node view.
pause_at_death() {
	local client sender reader i
	nodes_up 3 || return
	for i in 1 2 3; do set_detect_time $i 1200 || return; done
	client=$(node_at "$1") sender=$(node_at "$2") reader=$(node_at "$3")
	rm -f "$logs"/*
	ip netns exec "n$reader" paced_member read g >"$logs/reader" 2>&1 &
	wait_for 10 in_node "$reader" grep -qx 1 /sys/class/group/g/members || return
	ip netns exec "n$client" paced_member connect g >"$logs/client" 2>&1 &
	wait_for 10 grep -q ready "$logs/client" || return
	ip netns exec "n$sender" paced_member send g 2 safe 64 $((200 / scale)) \
		$((4000 * scale)) >"$logs/sender" 2>&1 &
	pid[sender]=$!
	wait_for 10 grep -q ready "$logs/sender" && link_cut "$client" &&
		wait "${pid[sender]}" && view_is "$sender" 2 &&
		[ "$(result delivered)" -ge 790 ] &&
		[ "$(result max_ms)" -le $((50 * scale)) ]
}

check "the senior node dies: no safe message takes over 50 ms" pause_at_death 0 2 1
sed 's/^/# /' "$logs/sender"
nodes_down
check "the junior node dies: no safe message takes over 50 ms" pause_at_death 2 0 1
sed 's/^/# /' "$logs/sender"

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
