#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Test gsock.TypedGroup. On three nodes with a key, take the Python package and
# tools/examples/values.py through partitions.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
command -v python3 >/dev/null || skip_all 'needs Python'
explain() { tail -n 5 "$tmp"/member*; }

subtest 'typed handlers' python3 "$(dirname "$0")/../api/typed_python.py"

# member NODE REPLIES ARGUMENT...: start a member, and wait until it prints these replies.
member() {
	: >"$tmp/member$1"
	ip netns exec "n$1" values.py "${@:3}" >"$tmp/member$1" 2>&1 &
	pid[member$1]=$!
	wait_for 60 grep -qx "$2" "$tmp/member$1"
}
# members_are NODE PATTERN: succeed if the last view that a member has printed matches.
members_are() { grep members: "$tmp/member$1" | tail -n 1 | grep -qx "myGroup members: $2"; }

KEYED=0 check 'a node without a key has a bearer' nodes_up 1
check 'the example refuses to run without encryption' \
	says 1 'needs encryption' in_node 1 values.py Harry 20.75
nodes_down

check 'three nodes form a cluster with a key' nodes_up 3
subtest 'the package in a partition' python3 "$(dirname "$0")/../api/partition_python.py"
check 'the cluster is whole again' wait_for 40 all_in_view 3 1 2 3
check 'the first member replies to its own query' member 1 '1 replies: 20.75' Harry 20.75
check 'the group is secure' prints 'myGroup.*secure' 2 group show
check 'a later member gets the value by state transfer' member 2 '2 replies: 20.75 20.75' Harry
check 'an update reaches all members before the query' member 3 '3 replies: 7.5 7.5 7.5' Sally 7.5
check 'the view handler shows all members' \
	wait_for 20 members_are 1 '1/[0-9]* 2/[0-9]* 3/[0-9]*'

kill_bg member1
check 'the view handler shows a crash' wait_for 20 members_are 3 '2/[0-9]* 3/[0-9]*'

partition() {
	link_cut 3 && wait_for 20 all_in_view 2 1 2 && member 1 '2 replies: 1.5 1.5' Harry 1.5
}
check 'the majority goes on during a partition' partition

# Member 3 has missed that update. Its reply is omitted until it has the state again.
three_replies() {
	kill_bg member1
	member 1 '. replies: .*' Harry && grep -qx '3 replies: 1.5 1.5 1.5' "$tmp/member1"
}
link_heal 3
check 'a member that returns gets the update that it missed' wait_for 60 three_replies

kill_bg member1 member2 member3
check 'all nodes can be removed' nodes_down
finish
