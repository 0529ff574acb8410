#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# When memory is fragmented, atomic allocations of more than one page fail. A joining
# node must still be able to load a directory snapshot with many groups. Needs a kernel
# with CONFIG_FAIL_PAGE_ALLOC.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
needs_guest 'it makes allocations fail'

fail=/sys/kernel/debug/fail_page_alloc
[ -e $fail ] || skip_all 'this kernel has no fail_page_alloc'

# fail_high_order PERCENT: set the failure rate of atomic multi-page allocations.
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
check 'node 3 is excluded' wait_for 20 all_in_view 2 1 2
link_heal 3
check 'node 3 rejoins although high-order allocations fail' \
	wait_for 40 all_in_view 3 1 2 3
fail_high_order 0
check 'all nodes can be removed' nodes_down
finish
