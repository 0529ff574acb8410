#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: VMICOUNT=0
# A user's 1,000 busy threads leave the module's workers almost no processor time. With a key
# and the default detection time, no node may be suspended by that, whatever the size of the
# messages. The nodes share one processor, so the sender and the receivers are all affected.
# This script and its members have real-time priority, so that they keep up the traffic.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it uses real-time priority'

DETECT_MS=1200
THREADS=1000
# Longer than the detection time, so that a node would also be excluded.
LOAD_SECONDS=2
logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

# start NAME N COMMAND...: run COMMAND in the background on node N.
start() { launch "$1" "$logs/$1" /bin/nsenter "-n/run/netns/n$2" "${@:3}"; }

start_threads() {
	launch threads "$logs/threads" busy_threads "$THREADS"
	wait_for 20 grep -q ready "$logs/threads"
}

# suspensions NODE...: print how often each of these nodes has been suspended.
suspensions() {
	local i
	for i in "$@"; do counter "$i" suspensions; done | xargs
}

# undisturbed BYTES: node 1 sends messages of this size as fast as it can, with large buffers.
undisturbed() {
	local before after packets
	wait_for 60 all_in_view 3 1 2 3 || return
	before=$(suspensions 1 2 3)

	start_threads || return
	start reader2 2 bulk_member read "g$1"
	start reader3 3 bulk_member read "g$1"
	start sender 1 /usr/bin/chrt -f 5 bulk_member flood "g$1" 3 "$1" $((8 << 20))
	packets=$(counter 2 rx_packets)
	pause "$LOAD_SECONDS"
	packets=$(($(counter 2 rx_packets) - packets))
	after=$(suspensions 1 2 3)
	kill_bg sender threads reader2 reader3

	echo "node 2 has received $packets datagrams; suspensions: $before, then $after"
	[ "$before" = "$after" ] && [ "$packets" -gt 2000 ]
}

# Each small packet would wake a costly reader. The delay of the link lets them arrive in bursts.
costly_wake_ups() {
	local before after
	wait_for 60 all_in_view 3 1 2 3 || return
	before=$(suspensions 1 2 3)

	start reader2 2 /usr/bin/chrt -f 3 costly_reader costly
	wait_for 20 grep -q ready "$logs/reader2" &&
		tc -n n1 qdisc add dev eth0 root netem delay 20ms || return
	start sender 1 /usr/bin/chrt -f 5 paced_member send costly 2 lossy 16 20000 $((LOAD_SECONDS * 1000))
	wait_for 20 grep -q '^sent' "$logs/sender" && after=$(suspensions 1 2 3)
	kill_bg sender reader2
	tc -n n1 qdisc del dev eth0 root

	echo "suspensions: $before, then ${after-}"
	[ "$before" = "${after-}" ]
}

# With many groups, a view change takes the engine more steps than one softirq may run.
view_changes() {
	local i
	wait_for 60 all_in_view 3 1 2 3 || return
	for i in 1 2 3; do
		start "groups$i" "$i" many_groups 4000 hold
		wait_for 60 grep -q joined "$logs/groups$i" || return
	done
	start reader2 2 paced_member read small
	start reader3 3 paced_member read small
	start sender 1 paced_member send small 3 safe 64 10 3000
	wait_for 10 grep -q ready "$logs/sender" && link_cut 3 && start_threads || return

	# The scheduler favours a worker that has slept, except over real-time threads.
	/usr/bin/chrt -a -f -p 1 "${pid[threads]}"
	wait_for 10 grep -q max_ms "$logs/sender"
	kill_bg threads

	tail -n 1 "$logs/sender"
	[[ $(<"$logs/sender") =~ delivered\ 30\ .*max_ms\ ([0-9]+)\ suspended\ 0 ]] &&
		[ "${BASH_REMATCH[1]}" -lt $((DETECT_MS + 450)) ]
}

check 'three nodes form a cluster' nodes_up 3 || finish
/usr/bin/chrt -f -p 10 $$
for bytes in 1000 1048576; do
	check_timing "no node is suspended beside messages of $bytes bytes" verbosely undisturbed $bytes
done
check_timing 'nor beside a reader whose wake-ups take milliseconds' verbosely costly_wake_ups
check_timing 'after a crash, a view change with 4,000 groups is prompt' verbosely view_changes
finish
