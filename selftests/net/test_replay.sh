#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Records live nodes, and runs the recordings through the engine of the
# simulator, which must come to the same actions. They have joins and leaves,
# messages of every order level, and a node that is cut off and comes back.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

dir=/sys/kernel/debug/gsock
tmp=$(mktemp -d)

# recording N: prints the recording of node N as it is now.
dump_capture() {
	local ino
	ino=$(in_node "$1" stat -L -c %i /proc/self/ns/net) || return
	cat "$dir/$ino"
}

# talk N ORDER: node N's member sends 30 lines and leaves when all came back.
send_lines() {
	seq 30 | in_node "$1" gsockctl cat -o "$2" room >"$tmp/out.$1.$2" 2>&1
}

every_order() {
	local order n pids=
	for order in none fifo causal total safe; do
		for n in 1 2 3; do
			send_lines $n $order &
			pids="$pids $!"
		done
	done
	# shellcheck disable=SC2086
	wait $pids
}

replays() {
	dump_capture "$1" >"$tmp/rec.$1" || return
	sim --replay "$tmp/rec.$1"
}

out_of_range() {
	echo 100 >$dir/capture_bytes 2>/dev/null && return 1
	echo 99999999999 >$dir/capture_bytes 2>/dev/null && return 1
	[ "$(cat $dir/capture_bytes)" = 0 ]
}

# One byte of node 2's actions is changed: sim must find that.
corruption_detected() {
	local size
	size=$(stat -c %s "$tmp/rec.2")
	cp "$tmp/rec.2" "$tmp/bad"
	printf '\377' | dd of="$tmp/bad" bs=1 seek=$((size - 1)) conv=notrunc \
		2>/dev/null
	! sim --replay "$tmp/bad" >"$tmp/out" && grep -q 'not equal' "$tmp/out"
}

other_version() {
	cp "$tmp/rec.1" "$tmp/old"
	printf '\0\1' | dd of="$tmp/old" bs=1 seek=6 conv=notrunc 2>/dev/null
	sim --replay "$tmp/old" 2>"$tmp/out"
	[ $? = 2 ] && grep -q 'wire version 1, this one has' "$tmp/out"
}

not_a_capture() {
	sim --replay /proc/cpuinfo 2>"$tmp/out"
	[ $? = 2 ] && grep -q 'not a capture' "$tmp/out"
}

files() { (cd $dir && echo *); }
no_captures() { [ "$(files)" = 'capture_bytes capture_netns last_id' ]; }

net_of() { stat -L -c %i "/run/netns/$1"; }

# There are two namespaces, and only one of them is to be recorded.
only_selected() {
	ip netns add other && ip netns add selected &&
		net_of selected >$dir/capture_netns || return
	ip netns exec other gsockctl node show >"$tmp/out" &&
		ip netns exec selected gsockctl node show >"$tmp/out" &&
		[ -e "$dir/$(net_of selected)" ] && [ ! -e "$dir/$(net_of other)" ]
}

free_kb() { awk '$1 == "MemFree:" { print $2 }' /proc/meminfo; }

# Makes 20 nodes whose recordings may grow to 64 MiB each, but are nearly empty.
lazy_allocation() {
	local i before
	echo 0 >$dir/capture_netns
	echo $((64 << 20)) >$dir/capture_bytes
	for i in $(seq 20); do ip netns add "r$i" || return; done
	before=$(free_kb)
	for i in $(seq 20); do
		ip netns exec "r$i" gsockctl node show >/dev/null || return
	done
	echo "$((before - $(free_kb))) kB for 20 nodes with their recordings"
	[ $((before - $(free_kb))) -lt 200000 ]
}

check 'sizes out of range are refused' out_of_range
echo $((16 << 20)) >$dir/capture_bytes
check 'three nodes form a cluster' nodes_up 3
check 'members exchange messages of every order level' every_order
link_cut 3
check 'node 3 is cut off' wait_for 20 all_in_view 2 1 2
every_order &
link_heal 3
check 'node 3 is back' wait_for 30 all_in_view 3 1 2 3
wait $!
for i in 1 2 3; do
	check "node $i: the simulator comes to the same actions" replays $i
done
check 'the simulator finds a byte that was changed' corruption_detected
check 'a recording of another wire version is refused, and the version named' \
	other_version
check 'a file that is no recording is refused' not_a_capture
check 'only the node that is selected for is recorded' only_selected
check 'a recording takes memory only as it grows' lazy_allocation
echo 0 >$dir/capture_bytes
rm -rf "$tmp"
check 'all nodes can be removed' nodes_down
check 'no recording is left' wait_for 10 no_captures
finish
