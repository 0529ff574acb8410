#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# long_many_groups.sh [GROUPS]: view change with many groups. Three nodes each have a
# member in 8,192 groups, and one node is disconnected. All members on the surviving
# nodes must install the new view and be able to send in it, without an RCU stall
# (timeout 3 s).
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it changes the RCU stall detector'

groups=${1:-8192}
limit=${MANYLIMIT:-120}

all_joined() {
	local i
	for i in 1 2 3; do
		grep -q ^complete "/tmp/members$i" || return
	done
}

set_rcu_stall_timeout 3
dmesg -c >/dev/null
check 'three nodes form a cluster' nodes_up 3
# Use a longer detection time, because the host may pause the guest.
check 'the detection time can be raised' ctl 1 cluster set heartbeat 300ms detect 3000ms
for i in 1 2 3; do
	ip netns exec n$i many_members "$groups" 3 "$limit" >/tmp/members$i 2>&1 &
	members[i]=$!
done
check "$groups groups have a member on each node" wait_for "$limit" all_joined
sched_latency >/tmp/lag &
lag=$!
views=$(counter 1 view_changes)
link_cut 3
for i in 1 2; do
	check "node $i: every group installs the new view and delivers a message" \
		wait "${members[i]}"
	sed 's/^c/# c/' /tmp/members$i
done
kill -TERM $lag
wait $lag
cat /tmp/lag
check 'there was exactly one node view change' \
	test "$(counter 1 view_changes)" = $((views + 1))
check 'RCU reported no stall' test "$(dmesg | grep -c stall)" = 0
restore_rcu_stall_timeout
check 'all nodes can be removed' nodes_down
finish
