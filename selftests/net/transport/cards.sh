#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A cluster on the drivers of real network cards, which unlike veth have rings, NAPI and GRO.
# suite.py gives the guest two emulated cards on a hub: virtio-net for node 1, and vmxnet3 for
# node 2. Each sends to the other, with several settings of their offloads.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest "it takes the machine's network cards"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

# node_on_card N DRIVER
node_on_card() {
	local card=(/sys/bus/*/drivers/"$2"/*/net/*)

	ip netns add "n$1" && ip link set "${card[0]##*/}" netns "n$1" name eth0 || return
	ip -n "n$1" addr add "$(addr "$1")/24" dev eth0 && ip -n "n$1" link set eth0 up &&
		node_config "$1" 2
}
cluster() {
	node_on_card 1 virtio_net && node_on_card 2 vmxnet3 && wait_for 20 all_in_view 2 1 2
}

# transfer FROM TO BYTES COUNT: the receiver verifies the content and order of the messages.
transfers=0
transfer() {
	local group=transfer$((++transfers))

	launch receiver "$logs/receiver" on "$2" bench_throughput recv "$group"
	on "$1" timeout 30 bench_throughput send "$group" "$3" 30 2 "$4" >"$logs/sender" &&
		wait "${pid[receiver]}"
}
both_ways() { transfer 1 2 "$@" && transfer 2 1 "$@"; }
intact() { both_ways 100 500 && both_ways 1000000 2; }

# with_offloads on|off FEATURE...
with_offloads() { on 1 offload eth0 "$@" && on 2 offload eth0 "$@" && intact; }

# Without a backend, QEMU's virtio-net has no transmit offloads to begin with.
without_offloads() { on 2 offload eth0 off tx rx tx-scatter-gather && with_offloads off rx-gro; }

few_retransmissions() {
	local items retransmits

	items=$(counter "$1" tx_items) && retransmits=$(counter "$1" tx_retransmits) || return
	echo "node $1 has retransmitted $retransmits of $items items"
	((items > 0 && retransmits <= items / 100))
}

check 'two nodes form a cluster' cluster
first_epoch=$(epoch 1)

check 'messages arrive intact with GRO' with_offloads on rx-gro
check 'messages arrive intact with fraglist GRO' with_offloads on rx-gro-list rx-udp-gro-forwarding
check 'messages arrive intact without offloads' without_offloads

check 'virtio-net: few items are retransmitted' few_retransmissions 1
check 'vmxnet3: few items are retransmitted' few_retransmissions 2
check 'the node view has not changed' test "$(epoch 1)" -eq "$first_epoch"

rm -r "$logs"
finish
