#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# stall.sh ICOUNT [full | WORKLOAD:SIZE[:alone]...]: check that no unprivileged workload
# disables softirqs for more than 5 million instructions; see helpers/stall_workload.c.
# Needs a guest with VMICOUNT=ICOUNT VMSMP=1 VMAPPEND=preempt=full. With "full", each
# workload is as large as the default limits allow, or as emulation can run in a minute,
# and node view changes are measured too.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it uses real-time priority'
export ICOUNT=$1 SENDER=n2 THEN='gsockctl group show >/dev/null'
shift

quick=(backlog:50000 bursts:768 lossy:512 query_all:512)
# The sender counts towards the limit of 4,096 members per group. Every node applies
# each membership change, and here all nodes share one CPU and its softirqs, so the
# largest changes are measured on a standalone node.
full=(backlog:130000 bursts:4095 lossy:4095 readers:4095
	left:4095 clients:4096 large:60 churn:2047 churn:4095:alone state:2047:alone
	query_all:4095 query_one:4094:alone groups:4096 nodes:4096)
case ${1-} in
'') set -- "${quick[@]}" ;;
full) set -- "${full[@]}" ;;
esac

# workload NAME SIZE [alone]
workload() {
	local node=1 SENDER=n2
	[ -z "$3" ] || node=3 SENDER=n3
	in_node "$node" stall_workload "$1" "$2"
}

# node_view_change SIZE: disconnect and reconnect node 2 while each node has SIZE
# members in SIZE / 4 groups. The latency is reported, but not checked.
node_view_change() {
	local i THEN='echo ready; until [ -e /tmp/done ]; do sleep 1; done'
	for i in 1 2; do
		in_node "$i" stall_workload groups "$1" >/tmp/nodes"$i" &
		wait_for 60 grep -q ready /tmp/nodes"$i"
	done
	grep -q ready /tmp/nodes1 && grep -q ready /tmp/nodes2 &&
		link_cut 2 && wait_for 60 view_is 1 1 && link_heal 2 &&
		wait_for 60 all_in_view 2 1 2 &&
		wait_for 60 group_has 2 "stall$(($1 / 8))" 8
	i=$?
	touch /tmp/done
	wait
	sed -n 's/^groups/changes of the node view, members:/p' /tmp/nodes1
	return "$i"
}

preemptible() { dmesg | grep -q 'Dynamic Preempt: full'; }
check 'the kernel is fully preemptible' preemptible
subtest 'a user who is preempted or throttled delays nobody' api_inversion
check 'two nodes form a cluster' nodes_up 2
# With a link delay, the messages of a burst arrive together, and the two nodes cannot
# exchange packets back and forth within one softirq.
for n in 1 2; do in_node $n tc qdisc add dev eth0 root netem delay 2ms; done
ip netns add n3 && make_standalone n3
for w in "$@"; do
	IFS=: read -r name size alone <<<"$w"
	if [ "$name" = nodes ]; then
		check 'the node view changes' verbosely node_view_change "$size"
	else
		check "$name with $size${alone:+, $alone}" verbosely workload "$name" "$size" "$alone"
	fi
done
finish
