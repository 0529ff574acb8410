#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Packets that outlive the module: they are queued in a qdisc during rmmod, and freed
# afterwards. A failure shows as a kernel panic.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it unloads the module'

queued() { in_node 1 tc -s qdisc show dev eth0 | grep -q 'backlog .* [0-9]\{2,\}p'; }
has_members() { group_has 1 late "$1"; }

# Queued best-effort datagrams hold a reference to the bearer's socket. The sender
# starts as soon as a receiver joins, so it is stopped until the qdisc is installed.
hold_packets() {
	DETECT_MS=10000 nodes_up 2 || return
	ip netns exec n1 api_dgram send late 50 >/dev/null &
	pid[sender]=$!
	wait_for 10 has_members 1 && kill -STOP "${pid[sender]}" || return
	ip netns exec n2 api_dgram read late 50 >/dev/null &
	pid[reader]=$!
	wait_for 10 has_members 2 &&
		in_node 1 tc qdisc add dev eth0 root netem delay 200s &&
		kill -CONT "${pid[sender]}" && wait "${pid[sender]}" || return
	kill_bg reader
	queued
}

# Destroying a namespace waits for the RCU callbacks that free the socket. The module
# must not be reloaded before that, because it might be mapped at the same address and
# hide the bug.
free_packets() {
	queued && in_node 1 tc qdisc del dev eth0 root || return
	ip netns del n1 && wait_for 20 no_link v1 &&
		ip netns del n2 && wait_for 20 no_link v2 && nodes_down
}

for IPV in 4 6; do
	check "IPv$IPV: packets are queued in a qdisc" hold_packets
	check "IPv$IPV: the module is unloaded meanwhile" wait_for 5 rmmod gsock
	check "IPv$IPV: the packets are freed afterwards" free_packets
	check "IPv$IPV: the module is loaded again" insmod /lib/gsock.ko
done
check 'userns_bearers is 0 after the module is loaded' \
	grep -qx 0 /proc/sys/net/group/userns_bearers
check 'so is userns_sockets' grep -qx 0 /proc/sys/net/group/userns_sockets
finish
