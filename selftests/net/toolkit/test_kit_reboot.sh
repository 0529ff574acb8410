#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Orders of booting and stopping in which replicated stores have lost acknowledged writes.
# gsock store must keep them all, without any command from the operator.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"

SUPPLIED=1
writes=0

# write HOST: increment the counter, and check that it has every earlier increment.
write() { [ "$(on "$1" gsock kv add conf /n -t 15)" = $((++writes)) ]; }

# refuses HOST: the store neither writes nor reads there, and says that it waits.
refuses() {
	! on "$1" gsock kv put conf /lost 1 -t 1 && ! on "$1" gsock kv get conf /n -t 1 &&
		! on "$1" gsock store status conf -t 1
}

# Each pair of replicas has all writes.
all_have_the_writes() {
	local i
	for i in 1 2 3; do
		wait_for 30 serving 1 2 3 && kill_bg "replica$i" && write "$i" &&
			start_replica "$i" || return
	done
	wait_for 30 serving 1 2 3
}

setup() { replicas_up 1 2 3 && create_store && wait_for 30 serving 1 2 3 && write 1; }
check 'three hosts found a store' setup

# Host 3 returns from a power failure with a new disk. Its replica starts while its node
# is still standalone, and so is alone in a group that seems complete.
empty_host_is_first() {
	power_off 1 2 3 && rm -r "$dir/disk3" && mkdir "$dir/disk3" && link_up 3 &&
		start_replica 3 && refuses 3 || return
	link_cut 3 && start_service 3 && replicas_up 1 2 && link_heal 3 && all_have_the_writes
}
check 'an empty replica that starts before its node founds nothing' empty_host_is_first

# Host 3 misses writes, and the power fails. Hosts 2 and 3 boot, and the replica with the
# old disk is running long before the replica with the current disk.
old_disk_is_first() {
	power_off 3 && write 1 && write 2 && power_off 1 2 || return
	link_up 2 && start_service 2 && replicas_up 3 && wait_for 20 all_in_view 2 2 3 && refuses 3 ||
		return
	start_replica 2 && write 3 && replicas_up 1 && all_have_the_writes
}
check 'an old replica waits for a current one, and two suffice' old_disk_is_first

# The node of host 3 loses its configuration, while its replica keeps running.
service_is_restarted() {
	stop_service 3 && write 1 && refuses 3 && write 2 && start_service 3 && all_have_the_writes
}
check 'a replica whose node was stopped acknowledges nothing, and catches up' service_is_restarted

nothing_else() { [ "$(on 1 gsock kv list conf)" = "/n $writes" ]; }
check 'the writes that were refused have no effect' nothing_else
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
