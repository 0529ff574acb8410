#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Batches of messages, with a local and with a remote sender.
# check: VMMODULES=act_pedit
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

check 'two nodes form a cluster' nodes_up 2
local_sender() { in_node 1 api_batch; }
check 'batches of a local sender arrive as separate messages' local_sender
remote_sender() { SENDER=n2 in_node 1 api_batch; }
check 'batches of a remote sender arrive as separate messages' remote_sender

# The batch "QQQQ RRRR SSSS TTTT" has the table 4, 8, 12, 16. Change the 8 into a 2, so
# that the offsets decrease. Other frames may precede it, so try every place.
forge_tables() {
	local at
	for at in {48..200}; do
		echo "match u8 8 0xff at $at match u8 12 0xff at $((at + 4))" \
			"match u8 0x51 0xff at $((at + 9))" \
			"action pedit munge offset $at u8 set 2"
	done | filter_arrivals 1
}
forged_table() {
	# The filter reads and changes the payload, which a key would prevent.
	nodes_down && KEYED=0 nodes_up 2 || return
	forge_tables && remote_sender &&
		tc -n n1 -s filter show dev eth0 ingress | grep -q 'Sent [1-9]'
}
has_pedit() { tc -n n2 actions add action pedit munge offset 0 u8 set 0 2>/dev/null; }
if has_pedit; then
	check 'all readers split a forged batch alike' forged_table
else
	skip 'all readers split a forged batch alike' 'the kernel lacks act_pedit'
fi

check 'all nodes can be removed' nodes_down
finish
