#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The failure detector must not suspect a node just because its machine is overloaded.
# For LOAD_SECONDS (60), 64 processes spin, and every node runs UDP flooders and a
# chaos_member process. No other fault is injected. Prints a histogram of heartbeat
# delays.
#
# Intended for a guest in virtual time (VMICOUNT in vmrun.sh). In real time the host may
# deschedule a guest CPU; if it did so for more than LOAD_PAUSE_MS, a suspicion skips
# the check. The default is 500, which together with one lost heartbeat equals the
# detection time.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it overloads all processors'
seconds=${LOAD_SECONDS:-60}
nodes=3
senders=8
paused=0
dir=$(mktemp -d)

# save_counters FILE: write the counters, summed over all nodes, to $dir/FILE.
save_counters() {
	local i
	for i in $(seq $nodes); do in_node "$i" gsockctl counters show -a; done |
		awk '{ n[$1] += $2 } END { for (c in n) print c, n[c] }' |
		sort >"$dir/$1"
}

# counter_delta NAME: print a counter's increase between the files "before" and "after".
counter_delta() {
	awk -v c="$1" '$1 == c { n = $2 - n } END { print n + 0 }' \
		"$dir/before" "$dir/after"
}

epochs() {
	local i
	for i in $(seq $nodes); do in_node "$i" gsockctl -d node show; done |
		awk '$1 == "epoch" { print $2 }'
}

full_load() {
	local i
	local -a pids=()
	for i in $(seq "$nodes"); do
		ip netns exec "n$i" chaos_member -n "n$i" -d "$dir" -g load \
			-o 'fifo total' -s $((VMSEED + i)) 2>>"$dir/errors" &
		for _ in $(seq "$senders"); do
			in_node "$i" chaos_hog udp \
				"$(addr $((i % nodes + 1)))" "$seconds" &
			pids+=($!)
		done
	done
	chaos_hog cpu 64 "$seconds" &
	pids+=($!)
	chaos_hog watch "${LOAD_PAUSE_MS:-500}" "$seconds" >"$dir/watch"
	paused=$?
	wait "${pids[@]}"
	cat "$dir/errors"
	[ "$paused" -lt 2 ] && [ ! -s "$dir/errors" ]
}

histogram() {
	local us=64 n
	echo '# heartbeats by delay:'
	while [ $us -le 1048576 ]; do
		n=$(counter_delta hb_late_${us}us)
		[ "$n" = 0 ] || printf '# %9s us  %s\n' "< $us" "$n"
		us=$((us * 2))
	done
	printf '# %9s     %s\n' later "$(counter_delta hb_late_more)"
}

# Succeed if no node was suspected during the load, and no epoch has changed.
no_suspicion() {
	[ "$(counter_delta suspicions)" = 0 ] && [ "$(epochs)" = "$epochs_before" ]
}

# Succeed if at least 9 of the 10 heartbeats per second arrived, on average over all
# pairs of nodes.
heartbeats_arrived() {
	local n=0 us=64
	while [ "$us" -le 1048576 ]; do
		n=$((n + $(counter_delta "hb_late_${us}us")))
		us=$((us * 2))
	done
	[ "$n" -ge $((seconds * 9 * nodes * (nodes - 1))) ]
}

check "$nodes nodes form a cluster" nodes_up $nodes
epochs_before=$(epochs)
save_counters before
check "64 spinning processes, $((nodes * senders)) senders for $seconds s" \
	full_load
save_counters after
cat "$dir/watch"
histogram
echo "# suspicions $(counter_delta suspicions), leases_lost $(counter_delta leases_lost)"
if [ "$paused" = 1 ] && ! no_suspicion; then
	skip 'no node was suspected' 'the host paused the guest'
else
	check 'no node was suspected, and the epoch is unchanged' no_suspicion
	check 'at least 90 % of the heartbeats arrived' heartbeats_arrived
fi
check 'all nodes can be removed' nodes_down
rm -rf "$dir"
finish
