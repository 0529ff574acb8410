#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Packets that outlive the module: they wait in a qdisc while it is unloaded, and
# are freed afterwards. A fault is a panic of the guest. Prints TAP.
set -u
# Functions that only check calls look unused.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

queued() { in_node 1 tc -s qdisc show dev eth0 | grep -q 'backlog .* [0-9]\{2,\}p'; }
both() { in_node 1 grep -qx 2 /sys/class/group/late/members; }

# Best-effort datagrams hold the bearer's socket while they wait.
hold_packets() {
	nodes_up 2 && patience 1 60000 && patience 2 60000 || return
	ip netns exec n2 group_dgram read late 1000000000 >/dev/null &
	pid[reader]=$!
	ip netns exec n1 group_dgram flood late 600000 >/dev/null &
	pid[sender]=$!
	wait_for 20 both &&
		in_node 1 tc qdisc add dev eth0 root netem delay 600s &&
		wait_for 20 queued || return
	end sender reader
}

# The end of a namespace waits for the RCU callbacks that free the socket. Only then
# may the module be loaded again, perhaps at the same address.
free_packets() {
	queued && in_node 1 tc qdisc del dev eth0 root || return
	ip netns del n1 && wait_for 20 no_link v1 &&
		ip netns del n2 && wait_for 20 no_link v2 && nodes_down
}

for IPV in 4 6; do
	check "IPv$IPV: packets wait in a qdisc" hold_packets
	check "IPv$IPV: the module is unloaded meanwhile" wait_for 5 rmmod gsock
	check "IPv$IPV: the packets are freed afterwards" free_packets
	check "IPv$IPV: the module is loaded again" insmod /lib/gsock.ko
done
check 'a new module allows no bearers in user namespaces' \
	grep -qx 0 /proc/sys/net/group/userns_bearers
finish
