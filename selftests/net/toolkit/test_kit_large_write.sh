#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# All links of a store are so slow that one write takes longer than a failover, an attempt of
# the client, and the eviction of a silent replica. The write must complete nevertheless.
# check: extended
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"

setup() {
	local i
	replicas_up 1 2 3 && create_store && wait_for 30 serving 1 2 3 &&
		set_detect_times 1200 || return
	for i in 1 2 3; do
		tc qdisc replace dev "v$i" root netem rate 512kbit delay 5ms || return
	done
}

large_write() { head -c 1000000 /dev/zero | on 1 gsock kv put conf /large -t 250; }

check 'three hosts with links of 512 kbit/s found a store' setup
check 'a write of 1 MB completes' large_write
check 'so does the next write' on 1 gsock kv put conf /small 1 -t 60
kill_bg replica1 replica2 replica3

check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
