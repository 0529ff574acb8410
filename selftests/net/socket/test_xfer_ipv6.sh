#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Run api_xfer on three nodes over IPv6. test_xfer.sh covers IPv4.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it changes global settings'

# The program compares the speed of a transfer with that of TCP, which does not encrypt.
KEYED=0 IPV=6 check 'three nodes form a cluster' nodes_up 3
subtest 'transfer descriptors, limits and slow consumers' api_xfer
for name in state_stalled slow_evicted; do
	check "$name is counted" [ "$(counter 2 $name)" -gt 0 ]
done
finish
