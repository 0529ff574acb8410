#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Secure groups, as programs and the administrator see them.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

log=$(mktemp)
explain() { cat "$log"; }

check 'three nodes with a key form a cluster' nodes_up 3
check 'GROUP_SECURE' api_secure

ip netns exec n1 gsockctl cat -k --secure vault </dev/null >"$log" 2>&1 &
pid[member]=$!
check 'a secure group is shown' wait_for 10 prints 'vault.*secure' 2 group show
check 'no node accepts the key none' gives 1 'secure group' in_node 2 gsockctl key add none

expose() {
	in_node 3 gsockctl bearer del "$(addr 3)" && in_node 3 gsockctl key add none &&
		on_host 3 gsockctl bearer add "$(addr 3)"
}
check 'a node leaves, and returns with the key none' expose
check 'the cluster says why it is not admitted' \
	wait_for 10 prints 'accepts plain packets, but a secure group' 1 status
check 'so does the node' wait_for 10 prints 'has a secure group' 3 status
check 'the view has two nodes' all_in_view 2 1 2
check 'the node deletes the key none' in_node 3 gsockctl key del none
check 'and is admitted' wait_for 20 all_in_view 3 1 2 3

kill "${pid[member]}"
check 'after the end of the group, the key none is accepted' \
	wait_for 10 in_node 2 gsockctl key add none
check 'cat names the cause of a refusal' \
	gives 1 'accepts plain packets' in_node 1 gsockctl cat -s vault </dev/null
check 'all nodes can be removed' nodes_down
rm "$log"
finish
