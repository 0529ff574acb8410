#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs api_xfer on three nodes, by IPv6: test_xfer.sh uses IPv4. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

IPV=6 check 'three nodes form a cluster' nodes_up 3
api_xfer
ok 'descriptors, limits and slow readers' $?
for name in state_stalled slow_evicted slow_resynced; do
	check "$name is counted" [ "$(counter 2 $name)" -gt 0 ]
done
finish
