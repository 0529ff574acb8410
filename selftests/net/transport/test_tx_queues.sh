#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Each flow of a node stays in one transmit queue, even if each processor has a queue of its own
# (XPS), as on the cards of servers. Otherwise the node would reorder its own streams.
#
# The test counts the packets of each queue. Retransmissions would be a weaker sign, because a
# receiver adapts to some reordering.
# check: VMSMP=2 VMMODULES=sch_prio
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs exactly two processors'
[ "$(nproc)" = 2 ] || skip_all 'needs two processors'

explain() { tc -n n1 -s qdisc show dev eth0; }

# The traffic classes are separate flows, which the filters tell apart by their DSCP.
declare -A dscp=([normal]=26 [bulk]=8)

cluster() {
	local i

	ip netns add n1 && ip netns add n2 &&
		ip -n n1 link add eth0 numtxqueues 2 type veth peer name eth0 netns n2 || return
	for i in 1 2; do
		ip -n n"$i" addr add "$(addr "$i")/24" dev eth0 && ip -n n"$i" link set eth0 up &&
			node_config "$i" 2 || return
	done
	ctl 1 node set dscp "${dscp[normal]}" bulk-dscp "${dscp[bulk]}" &&
		wait_for 20 all_in_view 2 1 2
}

# Give the queues 1 and 2 a processor each, and a filter for each class that counts its packets.
# The delay keeps enough data in flight for the bulk class.
steer() {
	local queue mark

	in_node 1 sh -c 'cd /sys/class/net/eth0/queues &&
		echo 1 >tx-0/xps_cpus && echo 2 >tx-1/xps_cpus' || return
	tc -n n2 qdisc add dev eth0 root netem delay 5ms &&
		tc -n n1 qdisc add dev eth0 root handle 10: mq || return
	for queue in 1 2; do
		echo "qdisc add dev eth0 parent 10:$queue handle $queue: prio"
		for mark in "${dscp[@]}"; do
			echo "filter add dev eth0 parent $queue: protocol ip prio $mark" \
				"flower ip_tos $(printf %#x $((mark << 2))) action pass"
		done
	done | tc -n n1 -batch -
}

# send_from CPU
send_from() {
	launch receiver /dev/null on 2 bench_throughput recv "from$1"
	on 1 taskset $((1 << $1)) bench_throughput send "from$1" 60000 30 2 50 >/dev/null &&
		wait "${pid[receiver]}"
}

# packets CLASS QUEUE
packets() {
	tc -n n1 -s filter show dev eth0 parent "$2:" prio "${dscp[$1]}" |
		awk '$1 == "Sent" { print $4; exit }'
}

in_one_queue() {
	local first second

	first=$(packets "$1" 1) second=$(packets "$1" 2)
	echo "$1: $first and $second packets"
	((first + second > 0 && (first == 0 || second == 0)))
}

check 'two nodes form a cluster' cluster
check 'each processor gets a transmit queue' steer
for cpu in 0 1; do check "messages from processor $cpu arrive" send_from $cpu; done
for class in normal bulk; do check "the $class class has used one queue" in_one_queue $class; done
finish
