#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Congestion control: node 1 offers more than the switch port towards node 3 forwards.
# The sender's own link is fast, so it sees no backpressure from its device.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; tc -s qdisc show dev v3; }

# sum NAME: print the sum of a counter over all nodes.
sum() { echo $(($(counter 1 "$1") + $(counter 2 "$1") + $(counter 3 "$1"))); }
disturbances() { echo "$(sum suspicions) $(sum view_changes)"; }
# result GROUP NAME: print a figure from the sender's result.
result() { sed -n "s/.*\\b$2 \\([0-9]*\\).*/\\1/p" "$logs/$1"; }

# offer GROUP ORDER BYTES RATE SECONDS: send from node 1 to a reader on node 3.
offer() {
	ip netns exec n3 paced_member read "$1" >"$logs/$1.reader" 2>&1 &
	pid[$1]=$!
	in_node 1 paced_member send "$1" 2 "$2" "$3" "$4" "${5}000" >"$logs/$1"
}

# undisturbed GROUP: no node was suspected, and no member suspended, since port().
undisturbed() {
	[ "$(disturbances)" = "$before" ] && [ "$(result "$1" suspended)" = 0 ] &&
		[ ! -s "$logs/$1.reader" ]
}

# port QDISC...: limit the port, and note the counters.
port() {
	tc qdisc del dev v3 root 2>/dev/null
	tc qdisc add dev v3 root "$@" || return
	before=$(disturbances)
	items=$(counter 3 rx_items)
	retransmits=$(counter 1 tx_retransmits)
}

# efficient ITEMS RETRANSMITS: since port(), at least and at most that many.
efficient() {
	items=$(($(counter 3 rx_items) - items))
	retransmits=$(($(counter 1 tx_retransmits) - retransmits))
	echo "$items items received, $retransmits retransmitted" | tee "$logs/figures"
	[ "$items" -ge "$1" ] && [ "$retransmits" -le "$2" ]
}

# Remove the limit, and wait until node 3 has all that was sent.
drain() {
	tc qdisc del dev v3 root
	wait_for 20 group_has 3 "$1" 1
	kill_bg "$1"
}

# The tolerated queueing delay derives from the detection time, so use its default.
# A node shows its counters once it has had a member.
cluster() {
	local i
	DETECT_MS=1200 nodes_up 3 || return
	for i in 1 2 3; do
		in_node $i pingpong "own$i" 1 && wait_for 10 counter $i rx_items || return
	done
}
check 'three nodes form a cluster' cluster

port netem rate 2mbit limit 1000 && offer deep total 1000 2000 8
check '2 Mbit/s, long queue: no node is suspected or suspended' undisturbed deep
check_timing '2 Mbit/s, long queue: the link is used, without retransmissions' efficient 1400 10
sed 's/^/# /' "$logs/figures"
drain deep

port netem rate 2mbit delay 1ms limit 50
offer flood lossy 1000 2000 8 &
pid[flooder]=$!
wait_for 10 grep -q ready "$logs/flood"
offer beside safe 64 50 7
wait "${pid[flooder]}"
check 'a best-effort flood: no node is suspected or suspended' undisturbed flood
check_timing 'a best-effort flood: the excess is not sent' test "$(counter 1 tx_throttled)" -gt 8000
check 'a best-effort flood: another group keeps its rate' \
	test "$(result beside delivered)" -ge 340 -a "$(result beside mean_ms)" -le $((100 * scale))
sed 's/^/# /' "$logs/beside"
drain beside

# A queue of one datagram makes the token bucket a policer. Heartbeats and probes may
# take a fifth of its rate, and the minimum rate of pacing carries 7 items a second.
policer() { port tbf rate 512kbit burst 4k limit 1500; }

is_limited() { [ "$(counter 1 rate_cuts)" -gt "$cuts" ]; }
forwarded() { tc -s qdisc show dev v3 | awk '$1 == "Sent" { print $2; exit }'; }

policer
cuts=$(counter 1 rate_cuts)
offer policed total 1000 200 20 &
pid[offer]=$!
check '512 kbit/s, no queue: the rate is limited' wait_for 10 is_limited
early=$(($(counter 1 tx_retransmits) - retransmits))
bytes=$(forwarded) began=${EPOCHREALTIME/./}
wait "${pid[offer]}"
bytes=$(($(forwarded) - bytes)) us=$((${EPOCHREALTIME/./} - began))
check '512 kbit/s, no queue: no node is suspected or suspended' undisturbed policed
check '512 kbit/s, no queue: few items are retransmitted' efficient 100 500
sed "s/.*/# &, $early of them before the limit; $((100 * bytes * 8000 / us / 512)) % of the rate/" \
	"$logs/figures"

# The two fragments of a message form one GSO packet, which never fits into that queue.
gso_is_dropped() {
	policer && offer fragments safe 2500 2 2
	sed 's/^/# /' "$logs/fragments"
	[ "$(result fragments delivered)" -ge 3 ] &&
		[ "$(result fragments max_ms)" -le $((500 * scale)) ]
}

# Without a limit from earlier traffic, retransmissions fill the queue at first.
policer_is_found() { policer && offer "start$1" total 1000 200 3 && undisturbed "start$1"; }

# A TCP flow from node 2 shares a port of 10 Mbit/s for 4 s, and must get a fifth.
listening() { in_node 3 grep -q ':1389 ' /proc/net/tcp /proc/net/tcp6; }
beside_tcp() {
	port tbf rate 10mbit burst 4k limit 30000 || return
	ip netns exec n3 nc -l -p 5001 -e sh -c "wc -c >$logs/tcp" &
	pid[sink]=$!
	wait_for 10 listening || return
	in_node 2 timeout 4 nc "$(addr 3)" 5001 </dev/zero &
	offer shared total 1000 2000 4
	efficient 500 1000 && wait "${pid[sink]}" || return
	echo "TCP: $(<"$logs/tcp") bytes" >>"$logs/figures"
	[ "$(<"$logs/tcp")" -ge 1000000 ]
}

# These depend on timing more than the others, and need a path without a history.
if [ "${VOLUME_DIV:-1}" = 1 ]; then
	drain policed
	nodes_down && cluster
	check 'a queue that drops every GSO packet: messages arrive in time' gso_is_dropped
	drain fragments
	for round in 1 2 3; do
		nodes_down && cluster
		check "512 kbit/s from the start: no node is suspended ($round)" policer_is_found $round
		drain "start$round"
	done
	nodes_down && cluster
	check_timing '10 Mbit/s, short queue: a TCP flow gets its share' beside_tcp
	sed 's/^/# /' "$logs/figures"
fi

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
