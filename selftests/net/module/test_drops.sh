#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Drop monitors (dropwatch, drop_monitor, perf) use the tracepoint skb:kfree_skb.
# Datagrams that the module has processed normally must not be reported there.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it traces the kernel'
trace=/sys/kernel/tracing

mount -t tracefs tracefs $trace 2>/dev/null
[ -e $trace/events/skb ] || skip_all 'this kernel has no tracepoints'
check 'two nodes form a cluster' nodes_up 2
ip netns exec n2 gsockctl cat -k drops </dev/null >/tmp/drops.out &
in_node 1 sh -c 'seq 1 | gsockctl cat drops' >/dev/null
rx_before=$(counter 2 rx_packets)
echo 1 >$trace/events/skb/kfree_skb/enable
in_node 1 sh -c 'seq 2000 | gsockctl cat drops' >/dev/null
check 'a member reads 2,000 messages' wait_for 20 grep -q '2000$' /tmp/drops.out
echo 0 >$trace/events/skb/kfree_skb/enable
received=$(($(counter 2 rx_packets) - rx_before))
drops=$(grep -c 'kfree_skb:' $trace/trace)
echo "# $received datagrams received, $drops reported as dropped"
few_drops() { [ "$received" -gt 20 ] && [ $((drops * 10)) -lt "$received" ]; }
check 'fewer than 10 % of the datagrams are reported as dropped' few_drops
finish
