#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Best-effort delivery (SOCK_DGRAM groups), on one node and between two nodes with
# packet loss.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

subtest 'senders never block, and receivers learn how many messages they missed' api_dgram

check 'two nodes form a cluster' nodes_up 2

man_example() {
	local i
	for i in 1 2; do
		ip netns exec "n$i" man_dgram >"$logs/pulse$i" 2>&1 &
		pid[pulse$i]=$!
	done
	for i in 1 2; do
		wait_for 20 grep -q '^node 1: ' "$logs/pulse$i" &&
			wait_for 20 grep -q '^node 2: ' "$logs/pulse$i" || return
	done
}
check 'man 7 group: each node receives the load of all nodes' man_example
kill_bg pulse1 pulse2

# transfer GROUP: send 2,000 messages from node 1 to node 2. Sender and receiver start
# in the same view, so the receiver misses no initial messages.
transfer() {
	ip netns exec n2 api_dgram read "$1" 2000 >"$logs/$1" 2>&1 &
	pid[read]=$!
	in_node 1 api_dgram send "$1" 2000 && wait "${pid[read]}"
}
no_loss() { transfer lossless && grep -q 'missed 0 ' "$logs/lossless"; }
check_timing 'all messages arrive on a lossless link' no_loss
loss_reported() {
	in_node 1 tc qdisc add dev eth0 root netem loss 20% duplicate 10% ||
		return
	transfer lossy && ! grep -q 'missed [0-9][0-9]\? ' "$logs/lossy"
}
check 'the receiver learns how many messages the network lost' loss_reported
in_node 1 tc qdisc del dev eth0 root

# Best-effort messages alone could saturate this slow link. The module must drop them
# before the qdisc is full, so that the qdisc never drops heartbeats or reliable
# messages.
flood_spares_others() {
	local before
	in_node 1 tc qdisc add dev eth0 root tbf rate 10mbit burst 10k \
		limit 300k || return
	ip netns exec n2 api_dgram read flood 100000000 >/dev/null 2>&1 &
	pid[sink]=$!
	before=$(counter 2 suspicions)
	ip netns exec n1 api_dgram flood flood 5000 >"$logs/flood" 2>&1 &
	pid[flood]=$!
	ip netns exec n2 flood_member read beside &
	pid[beside]=$!
	wait_for 10 group_has 2 beside 1 || return
	in_node 1 flood_member alternate beside 200 1000 >"$logs/beside" &&
		kill -0 "${pid[flood]}" && wait "${pid[flood]}" &&
		grep -qx 'sent 200' "$logs/beside" &&
		[ "$(counter 2 suspicions)" = "$before" ] &&
		in_node 1 tc -s qdisc show dev eth0 | grep -q 'dropped 0,'
}
check 'a best-effort flood does not displace heartbeats or reliable messages' \
	flood_spares_others
kill_bg sink beside

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
