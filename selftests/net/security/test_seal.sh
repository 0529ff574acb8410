#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The transport with a key: datagrams of all sizes, discovery, GSO packets that mix
# authentic and forged datagrams, and floods while the receive worker is busy.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it floods the kernel'
dir=$(mktemp -d)

explain() { in_node 1 gsockctl counters show | grep -v ^hb_; }
received() { [ "$(grep -c '^message' "$dir/$1")" = "$2" ]; }

# exchange GROUP SIZES TIMES: node 2 sends messages, and node 1 must get the same ones.
exchange() {
	local count=$(($(wc -w <<<"$2") * $3)) rc
	rm -f "$dir"/*
	ip netns exec n1 member -g "$1" -s -l "$dir/to" &
	pid[to]=$!
	wait_for 10 grep ^view "$dir/to" || return
	ip netns exec n2 member -g "$1" -s -l "$dir/from" -z "$2" -r "$3" &
	pid[from]=$!
	wait_for 30 received to "$count" && wait_for 10 received from "$count" &&
		cmp <(grep ^message "$dir/to") <(grep ^message "$dir/from")
	rc=$?
	kill_bg to from
	return "$rc"
}

set_mtu() {
	local i
	for i in 1 2; do
		ip link set "v$i" mtu "$1" && ip -n "n$i" link set eth0 mtu "$1" || return
	done
}
all_sizes() {
	set_mtu "$1" && exchange "mtu$1" '0 1 130 1300 4000 4100 9000 33000 200000' 2 &&
		[ "$(counter 1 drop_tag)" = 0 ]
}

check 'two nodes with a key form a cluster' nodes_up 2 65535
# Datagrams span pages that are not contiguous, span one compound page, fit a page, and
# need IP fragmentation.
for mtu in 65535 9000 600 1500; do
	check "messages of all sizes arrive with an MTU of $mtu" all_sizes $mtu
done

discover() {
	local i
	for i in 3 4; do
		link_up "$i" && in_node "$i" gsockctl key use "$(test_key)" &&
			in_node "$i" gsockctl node set bootstrap-expect 2 &&
			in_node "$i" gsockctl bearer add "$(addr "$i")" discover on || return
	done
	wait_for 20 all_in_view 2 3 4
}
check 'two other nodes discover each other' discover
ip netns del n3
ip netns del n4

# Node 1 sends to the forger, which returns its datagrams.
link_up 9
in_node 1 gsockctl peer add 10.0.0.9 2>/dev/null

# drops: print the datagrams that node 1 has dropped for the tag, the key, as plain, and
# in the engine.
drops() {
	in_node 1 gsockctl -a counters show | awk '
		$1 ~ /^drop_(self|replay|unverified)$/ { n["engine"] += $2 }
		{ n[$1] = $2 }
		END { print n["drop_tag"], n["drop_key"], n["drop_plain"], n["engine"] }'
}
drops_are() { [ "$(drops)" = "$*" ]; }

# mixed PATTERN TAG KEY PLAIN ENGINE: a packet of PATTERN adds these numbers to drops().
mixed() {
	local tag key plain engine
	read -r tag key plain engine < <(drops)
	in_node 9 timeout $((10 * scale)) gso_forger "$1" 1 &&
		wait_for 5 drops_are $((tag + $2)) $((key + $3)) $((plain + $4)) \
			$((engine + $5))
}
check 'each datagram of a GSO packet is authenticated alone' mixed taahabkapaat 4 1 1 6
after_plain() {
	local tag
	tag=$(counter 1 drop_tag)
	in_node 9 timeout $((10 * scale)) gso_forger ptpt 1 &&
		[ "$(counter 1 drop_tag)" = $((tag + 2)) ]
}
check 'a sealed datagram does not pass behind a plain one' after_plain

rx_exceeds() { [ "$(counter 1 rx_packets)" -gt "$1" ]; }

# recovers_from_flood PATTERN: with a CPU of its own, the forger sends faster than another CPU
# verifies tags. That may suspend the node, but all messages must arrive once the flood has ended.
recovers_from_flood() {
	local before rc
	before=$(counter 1 rx_packets)
	ip netns exec n9 timeout $((5 * scale)) gso_forger "$1" 0 &
	pid[forger]=$!
	scale=$((3 * scale)) exchange crowd 10 10
	rc=$?
	wait "${pid[forger]}"
	[ "$rc" = 0 ] && rx_exceeds $((before + 30000 / scale))
}

# flood LETTER: deliveries to many members exhaust the lock budget, which passes the
# socket to the receive worker. The flood continues after that.
flood() {
	local views lost rc pattern
	pattern=$(printf "$1%.0s" {1..64})
	if [ "$(nproc)" != 1 ]; then
		recovers_from_flood "$pattern"
		return
	fi

	views=$(counter 1 view_changes) lost=$(udp_overflows 1)
	ip netns exec n9 gso_forger "$pattern" 0 &
	pid[forger]=$!
	# Keep the worker from preempting the forger at once.
	renice -n -8 -p $!
	exchange crowd 10 10 &&
		wait_for 30 rx_exceeds $(($(counter 1 rx_packets) + 30000 / scale))
	rc=$?
	kill_bg forger
	lost=$(($(udp_overflows 1) - lost))
	echo "$lost packets did not fit the receive queue"
	[ "$rc" = 0 ] && [ "$lost" = 0 ] && [ "$(counter 1 view_changes)" = "$views" ]
}
ip netns exec n1 large_group crowd >/tmp/crowd &
# Each view goes to all members, so these joins take minutes under KCSAN.
check 'a group has thousands of members' wait_for 180 grep ready /tmp/crowd
check 'the node withstands a flood of forgeries' flood t
check 'and a flood of copies' flood a

check 'all nodes can be removed' nodes_down
rm -rf "$dir" /tmp/crowd
finish
