#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# chaos.sh [SEED [ROUNDS]]: five nodes send under loss, stalls, and cuts that end near the
# timeouts. This checks on the real kernel what the simulator checks on its model.
# shellcheck source=selftests/corosync/guest/cluster.sh
. "${0%/*}/cluster.sh"
RANDOM=${1-$VMSEED}
rounds=${2-16}
nodes=(1 2 3 4 5)
# With a detection time of 2.2 s, a node is suspended after 1.5 s, and is alone after 1.8 s.
durations=(1.3 1.6 1.8 2.0 2.2 2.4 3 5)

# ---- faults ----

cut_two() { split "$1" "$2" && pause "$3" && heal "$1" "$2"; }
cut_all() {
	printf 'link set v%s nomaster\n' "${nodes[@]}" | ip -batch - && pause "$3" &&
		heal "${nodes[@]}"
}
cut_during_stall() {
	kill -STOP "${pid[daemon$1]}" && cut_two "$2" "$2" "$3" && pause "$3" &&
		kill -CONT "${pid[daemon$1]}"
}
faults=(cut_two cut_two cut_two cut_all cut_during_stall)

cause_faults() {
	local round
	tc qdisc add dev v2 root netem loss 3% delay 2ms || return
	# The first node is the sequencer, which needs no other node to order its own messages.
	cut_two 1 1 4 && pause 4 || return

	for ((round = 0; round < rounds; round++)); do
		"${faults[RANDOM % 5]}" $((RANDOM % 5 + 1)) $((RANDOM % 5 + 1)) \
			"${durations[RANDOM % 8]}" || return
		pause "${durations[RANDOM % 8]}"
	done
}

# ---- the test ----

compare_histories() { awk -f "${0%/*}/histories.awk" "$tmp"/probe? >"$tmp/comparison"; }

got_own_messages() {
	kill "${pid[probe$1]}" && wait_for 60 logged "probe$1" 'end: 0 lost, 0 out of order'
}

check 'five nodes form a ring' cluster_up 5 || finish
for i in "${nodes[@]}"; do spawn "probe$i" "$i" cs_probe --history app 100; done
check 'each has a sender' wait_for 60 logged probe1 'members 1 2 3 4 5' || finish
check "$rounds faults" cause_faults
check 'the nodes form one ring again' wait_for 90 ring_is 5 "${nodes[@]}"
for i in "${nodes[@]}"; do
	check "the sender on n$i gets its messages once and in order" got_own_messages "$i"
done
check 'total order, virtual synchrony, uniform delivery and unique ring ids' compare_histories
cat "$tmp/comparison"

cluster_down
check 'the kernel log is clean' kernel_log_clean
finish
