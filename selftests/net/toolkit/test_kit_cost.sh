#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A put costs a replica two syncs, and the memory of a replica does not grow with the store.
# `make bench` measures both at a larger size.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it traces the kernel'

T=$(mktemp -d)
PUTS=100
# The store gets 10 MB of values. A replica has a page cache of 2 MB, and a donor two.
VALUES=200
VALUE_BYTES=50000
GROWTH_MAX_KB=8000

trace=$T/tracing
mkdir "$trace"
mount -t tracefs none "$trace"

explain() { tail -n 4 "$T"/*.log; }

ip netns add n1 && make_standalone n1
start() {
	# The child may empty the log only after the caller has read that of an earlier run.
	: >"$T/$1.log"
	nsenter -n/run/netns/n1 gsock store serve conf "$T/$1" -n "$1" >"$T/$1.log" 2>&1 &
	pid[$1]=$!
}
serves() { tail -n 1 "$T/$1.log" | grep -q serves; }
peak_kb() { awk '/^VmHWM/ { print $2 }' "/proc/${pid[$1]}/status"; }

create() {
	start a && on 1 gsock store init conf a && on 1 gsock kv put conf /k v &&
		empty_kb=$(peak_kb a)
}

# The replica also saves its commit index each second, and makes a checkpoint at times.
two_syncs_for_each_put() {
	local began=$SECONDS syncs
	echo "${pid[a]}" >"$trace/set_event_pid"
	printf 'syscalls:sys_enter_%s\n' fsync fdatasync sync_file_range syncfs >"$trace/set_event"
	on 1 kit_load conf /small/ 10 "$PUTS" 64 1 || return
	: >"$trace/set_event"
	: >"$trace/set_event_pid"

	syncs=$(grep -c ' sys_' "$trace/trace")
	echo "$syncs syncs in $((SECONDS - began)) s"
	[ "$syncs" -ge $((2 * PUTS)) ] && [ "$syncs" -le $((2 * PUTS + SECONDS - began + 5)) ]
}

# stays_small REPLICA...
stays_small() {
	local r
	for r; do
		echo "$r: $(peak_kb "$r") kB, against $empty_kb kB when empty"
		[ "$(peak_kb "$r")" -le $((empty_kb + GROWTH_MAX_KB)) ] || return
	done
}

fill() { on 1 kit_load conf /large/ "$VALUES" "$VALUES" "$VALUE_BYTES" 1 && stays_small a; }
transfer() { start b && wait_for 60 on 1 gsock store add conf b && stays_small a b; }
restart() { kill_bg b && start b && wait_for 60 serves b && stays_small b; }

check 'a store is created' create
check 'one put costs a sync of the log, and one of the stamp' two_syncs_for_each_put
check 'memory is bounded while the store is filled' fill
check 'memory is bounded during a transfer' transfer
check 'memory is bounded during a restart' restart

kill_bg a b
: >"$trace/trace"
umount "$trace"
finish
