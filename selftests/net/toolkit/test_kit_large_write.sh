#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# All links of a store are so slow that one write takes longer than a failover, or an attempt of
# the client. The write must complete nevertheless.
# check: extended
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"
# shellcheck source=selftests/net/lib/slow.sh
. "$(dirname "$0")/../lib/slow.sh"

setup() {
	local i
	DETECT_MS=1200 replicas_up 1 2 3 && create_store && wait_for 30 serving 1 2 3 || return
	for i in 1 2 3; do
		slow_link "$i" rate 512kbit delay 5ms || return
	done
}

large_write() { head -c 1000000 /dev/zero | on 1 gsock kv put conf /large -t 250; }
large_read() { [ "$(on "$1" gsock kv get conf /large -t 120 | wc -c)" -ge 1000000 ]; }

# Until it is filled, the replica has two rows in the status: one for each disk.
refill_counts_once() {
	kill_bg replica3
	rm -r "$dir/disk3/conf" && start_replica 3 &&
		wait_for 30 gives 1 'r3 is missing' on 1 gsock status &&
		gives 1 '2 of 3 replicas serve' on 1 gsock status
}

check 'three hosts with links of 512 kbit/s found a store' setup
check 'a write of 1 MB completes' large_write
check 'so does the next write' on 1 gsock kv put conf /small 1 -t 60
for host in 1 2; do
	check "host $host reads the large value" large_read $host
done
check 'a replica that is being filled counts once' refill_counts_once
kill_bg replica1 replica2 replica3

check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
