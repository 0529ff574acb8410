#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# On a machine that has run for long, code that cannot wait for memory gets
# single pages only. A node that joins has to get the directory of many groups
# all the same. Needs a kernel that can refuse memory. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

fail=/sys/kernel/debug/fail_page_alloc
if [ ! -e $fail ]; then
	echo '1..0 # SKIP this kernel cannot refuse memory'
	exit
fi

fail_high_order() {
	echo 0 >$fail/verbose
	echo 1 >$fail/min-order
	echo Y >$fail/ignore-gfp-wait
	echo -1 >$fail/times
	echo "$1" >$fail/probability
}

explain() {
	local i
	for i in 1 2 3; do
		in_node $i gsockctl node show
		in_node $i gsockctl counters show
	done
}

joined() { grep -q '^# 500 groups' /tmp/many; }

check 'three nodes form a cluster' nodes_up 3
ip netns exec n1 many_groups 500 hold >/tmp/many 2>&1 &
check 'node 1 is in 500 groups' wait_for 60 joined
fail_high_order 100
link_cut 3
check 'node 3 is cut off' wait_for 20 all_in_view 2 1 2
link_heal 3
check 'it is let in again though memory comes in single pages' \
	wait_for 40 all_in_view 3 1 2 3
fail_high_order 0
check 'all nodes can be removed' nodes_down
finish
