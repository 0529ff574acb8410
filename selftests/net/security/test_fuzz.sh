#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Send malformed and forged datagrams to a three-node cluster while its members exchange
# messages; see helpers/fuzz_packets.c.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it fuzzes the kernel'

# With a key, authentication would drop the datagrams before they reach the decoder.
KEYED=0 check 'three nodes form a cluster' nodes_up 3
while read -r word rest; do
	case $word in
	pass | fail) check "$rest" test "$word" = pass ;;
	*) echo "$word $rest" ;;
	esac
done < <(fuzz_packets "${1:-$VMSEED}" "$volume_div"; echo "$([ $? -lt 2 ] && echo pass || echo fail) fuzz_packets ran to completion")
check 'the kernel log is clean' kernel_log_clean
check 'the kernel log reports no stall' no shows stall dmesg
check 'all nodes can be removed' nodes_down
finish
