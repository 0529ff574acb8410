#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# When memory is fragmented, atomic allocations of more than one page fail. A joining
# node must still be able to load a directory snapshot with many groups. That then comes
# from the node's reserves, as the snapshot of a large cluster always does. In a kernel
# without CONFIG_FAIL_PAGE_ALLOC, only the allocations of the engine fail.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it makes allocations fail'

fail=/sys/kernel/debug/fail_page_alloc
direct_max=/sys/kernel/debug/gsock/direct_max
[ -e $direct_max ] || skip_all 'the module has no CONFIG_GSOCK_DEBUG'
default_max=$(cat $direct_max)

# fail_high_order PERCENT: set the failure rate of atomic multi-page allocations.
fail_high_order() {
	if [ ! -e $fail ]; then
		echo $(($1 ? 4096 : default_max)) >$direct_max
		return
	fi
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

dropped_for_memory() { in_node 3 gsockctl counters show | grep 'nomem  *[1-9]'; }

check 'three nodes form a cluster' nodes_up 3
ip netns exec n1 many_groups 500 hold >/tmp/many 2>&1 &
check 'node 1 is in 500 groups' wait_for 60 joined
fail_high_order 100
link_cut 3
check 'node 3 is excluded' wait_for 20 all_in_view 2 1 2
link_heal 3
check 'node 3 rejoins although high-order allocations fail' \
	wait_for 40 all_in_view 3 1 2 3
check 'its first attempt has failed' dropped_for_memory
fail_high_order 0
check 'all nodes can be removed' nodes_down
finish
