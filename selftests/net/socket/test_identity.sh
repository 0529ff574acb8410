#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Member identities (label, process, user and host) are visible on all nodes, including
# a node that joins later.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)

check 'labels and identities on one node' api_identity

# start N LABEL: run the membership example of group-examples(7) on node N.
start() {
	: >"$dir/$2"
	ip netns exec "n$1" man_members web "$2" >"$dir/$2" 2>&1 &
	pid[$2]=$!
}
printed() { grep -qE "^$2\$" "$dir/$1"; }
explain() { tail -n 20 "$dir"/*; }

remote_identity() {
	nodes_up 3 || return
	start 1 web-1
	wait_for 10 printed web-1 '\+ web-1 .*' || return
	start 2 web-2
	wait_for 10 printed web-1 '\+ web-2 \(process [0-9]+ of user 0 on n2\)' &&
		wait_for 10 printed web-2 '\+ web-2 .*'
}
check 'a member learns the label, process and host of a remote member' remote_identity

# The process id is that of the initial PID namespace, which the sandbox cannot see.
listed_by_gsockctl() {
	local process
	process=$(sed -n 's/^+ web-2 (process \([0-9]*\) .*/\1/p' "$dir/web-2")
	in_node 3 gsockctl member show web | tee /dev/stderr |
		grep -qE "^1 +2 +n2 +[0-9]+ +$process +0 +web-2$"
}
check 'gsockctl shows identities on a node without members' listed_by_gsockctl

# Node 3 rejoins with a new incarnation and loads a directory snapshot. Its member
# remains the same process.
after_rejoin() {
	start 3 web-3
	ip netns exec n1 gsockctl cat -k web </dev/null >"$dir/cat" 2>&1 &
	pid[cat]=$!
	wait_for 10 grep -q 'joined' "$dir/cat" &&
		wait_for 10 printed web-1 '\+ web-3 .*' || return
	link_cut 3
	wait_for 20 view_is 1 2 || return
	link_heal 3
	wait_for 20 all_in_view 3 1 2 3 && listed_by_gsockctl || return
	in_node 3 gsockctl -j member show web | json_check 0.label | grep -qx web-1
}
check 'gsockctl shows identities on a node that has rejoined' after_rejoin
join_reason_merged() {
	wait_for 10 grep -qE ' joined web-3@n3/[0-9]+ \(merged\)' "$dir/cat" &&
		! grep -E ' joined [^ ]*n[12]/[0-9]+ \(merged\)' "$dir/cat"
}
check 'only the rejoining member has the join reason "merged"' join_reason_merged

killed_member() {
	kill_bg web-2
	wait_for 10 printed web-1 '- web-2 \(process [0-9]+ of user 0 on n2\)'
}
check 'the identity of a killed member is still available' killed_member
sender_credentials() {
	ip netns exec n1 print_creds >"$dir/creds" 2>&1 &
	pid[creds]=$!
	wait_for 10 printed creds 'user 0: hello' || return
	ip netns exec n2 setpriv --reuid 1234 --clear-groups print_creds \
		>"$dir/user" 2>&1 &
	wait_for 10 printed creds 'user 1234: hello'
}
check 'a message carries the user ID of its remote sender' sender_credentials
rm -r "$dir"
nodes_down
finish
