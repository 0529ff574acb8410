#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Capture and replay: capture the engine events of live nodes, and replay them in the
# simulator, which must produce the same actions. The captures contain joins, leaves,
# messages of every order level, and the exclusion and rejoin of a node.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it uses debugfs'

dir=/sys/kernel/debug/gsock
tmp=$(mktemp -d)

# dump_capture N: print the current capture of node N.
dump_capture() {
	local ino
	ino=$(in_node "$1" stat -L -c %i /proc/self/ns/net) || return
	cat "$dir/$ino"
}

# send_lines N ORDER: join on node N, send 30 lines, and leave when all are delivered.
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
	echo 100 >"$dir/capture_bytes" 2>/dev/null && return 1
	echo 99999999999 >"$dir/capture_bytes" 2>/dev/null && return 1
	[ "$(cat "$dir/capture_bytes")" = 0 ]
}

# Invert the last byte of the capture of node 2, which belongs to a hash of actions and so
# can have any value. The replay must detect it.
corruption_detected() {
	local size inverted
	size=$(stat -c %s "$tmp/rec.2")
	printf -v inverted '\\x%02x' $((0x$(tail -c 1 "$tmp/rec.2" | xxd -p) ^ 0xff))
	cp "$tmp/rec.2" "$tmp/bad"
	printf %b "$inverted" | dd of="$tmp/bad" bs=1 seek=$((size - 1)) conv=notrunc \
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

files() { (cd "$dir" && echo *); }
no_captures() { [ "$(files)" = 'capture_bytes capture_netns direct_max last_id' ]; }

net_of() { stat -L -c %i "/run/netns/$1"; }

# Create two namespaces, and select one of them for capture.
only_selected() {
	ip netns add other && ip netns add selected &&
		net_of selected >"$dir/capture_netns" || return
	ip netns exec other gsockctl node show >"$tmp/out" &&
		ip netns exec selected gsockctl node show >"$tmp/out" &&
		[ -e "$dir/$(net_of selected)" ] && [ ! -e "$dir/$(net_of other)" ]
}

free_kb() { awk '$1 == "MemFree:" { print $2 }' /proc/meminfo; }

# Create 20 nodes with a capture limit of 64 MiB each. Their captures are nearly empty,
# and must use little memory.
lazy_allocation() {
	local i before
	echo 0 >"$dir/capture_netns"
	echo $((64 << 20)) >"$dir/capture_bytes"
	for i in $(seq 20); do ip netns add "r$i" || return; done
	before=$(free_kb)
	for i in $(seq 20); do
		ip netns exec "r$i" gsockctl node show >/dev/null || return
	done
	echo "$((before - $(free_kb))) kB for 20 nodes with their captures"
	[ $((before - $(free_kb))) -lt 200000 ]
}

check 'capture sizes out of range are rejected' out_of_range
echo $((16 << 20)) >$dir/capture_bytes
check 'three nodes form a cluster' nodes_up 3
check 'members exchange messages of every order level' every_order
link_cut 3
check 'node 3 is excluded' wait_for 20 all_in_view 2 1 2
every_order &
link_heal 3
check 'node 3 rejoins' wait_for 30 all_in_view 3 1 2 3
wait $!
for i in 1 2 3; do
	check "node $i: the replay produces the same actions" replays $i
done
check 'the replay detects a modified byte' corruption_detected
check 'a capture of another wire version is rejected, and the version is reported' \
	other_version
check 'a file that is not a capture is rejected' not_a_capture
check 'only the selected node is captured' only_selected
check 'a capture allocates memory only as it grows' lazy_allocation
echo 0 >$dir/capture_bytes
rm -rf "$tmp"
check 'all nodes can be removed' nodes_down
check 'no capture file remains' wait_for 10 no_captures
finish
