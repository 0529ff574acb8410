#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A SOCK_DGRAM group goes on in each part of a partition, and loses nothing between the
# nodes that stay connected.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

logs=$(mktemp -d)
explain() {
	local i
	for i in 1 2 3 4; do
		echo "node $i:"
		grep -v ^heard "$logs/$i" | uniq -c | tail -n 6
	done
}

clear_logs() {
	local i
	for i in "$@"; do : >"$logs/$i"; done
}

# logged PATTERN NODE...: succeed if the log of each NODE has PATTERN.
logged() {
	local i
	for i in "${@:2}"; do grep -q "$1" "$logs/$i" || return; done
}

# Succeed if the nodes "$@" hear each other from now on, and have lost nothing of each
# other since their logs were cleared.
talk() {
	local i nodes="$*"
	for i in "$@"; do echo mark >>"$logs/$i"; done
	wait_for 10 heard_since_mark "$@" || return
	for i in "$@"; do
		! grep -E "^(blocked|suspended|lost from [${nodes// /}])" "$logs/$i" ||
			return
	done
}

heard_since_mark() {
	local i
	for i in "$@"; do
		awk -v nodes="$*" '
			/^mark/ { split("", heard) }
			/^heard/ { heard[$2 + 0] }
			END {
				for (n = split(nodes, node); n; n--)
					if (!(node[n] in heard))
						exit 1
			}' "$logs/$i" || return
	done
}

no_quorum() { in_node "$1" gsockctl -j node show | grep -q '"state": *"suspended"'; }

start_members() {
	local i
	for i in 1 2 3 4; do
		ip netns exec "n$i" api_dgram pulse pulse $((10 * scale)) >>"$logs/$i" 2>&1 &
	done
	wait_for 20 heard_since_mark 1 2 3 4
}

# Nodes 3 and 4 are on a bridge of their own, which the link vtrunk connects to br0.
two_halves_up() {
	local i
	bridge_up
	for i in 1 2 3 4; do link_up "$i" || return; done
	ip -batch - <<-END || return
		link add br1 up type bridge
		link add vtrunk type veth peer name uplink
		link set vtrunk master br0 up
		link set uplink master br1 up
		link set v3 master br1
		link set v4 master br1
	END
	for i in 1 2 3 4; do node_config "$i" 4 || return; done
	wait_for 20 all_in_view 4 1 2 3 4
}

even_split() {
	clear_logs 1 2 3 4
	link_cut trunk && wait_for 20 no_quorum 1 && wait_for 20 no_quorum 3 &&
		talk 1 2 && talk 3 4 && ! logged ^view 1 && ! logged ^view 3
}

reunion() {
	wait_for 30 all_in_view 4 1 2 3 4 && clear_logs 1 2 3 4 &&
		wait_for 20 heard_since_mark 1 2 3 4 && clear_logs 1 2 3 4 &&
		talk 1 2 3 4
}

coordinator_cut() {
	link_cut "$first" && wait_for 20 logged '^view 3' "${rest[@]}" &&
		talk "${rest[@]}" && wait_for 20 no_quorum "$first" && talk "$first"
}

coordinator_rejoins() {
	link_heal "$first" && wait_for 30 logged '^view 4' 1 2 3 4 &&
		logged ^rejoined "$first" && talk "${rest[@]}" &&
		! grep -E '^(blocked|suspended)' "$logs/$first" && reunion
}

check 'four nodes form a cluster' two_halves_up
check 'each node has a member' start_members
check 'both halves go on although neither has a quorum' even_split
link_heal trunk
check 'all members talk again after the partition' reunion

first=$(in_node 1 gsockctl -j node show |
	awk '/"nodes"/ { list = 1 } list && /"id"/ { gsub(/[^0-9]/, ""); print; exit }')
read -ra rest < <(seq 4 | grep -vx "$first" | xargs)
check 'nothing is lost when the coordinator is cut off, nor within its node' \
	coordinator_cut
grep "^heard ${rest[1]}" "$logs/${rest[0]}" | tail -n 1 | sed 's/^/# /'
check 'the member of that node rejoins without a suspension' coordinator_rejoins

ip link del vtrunk
ip link del br1
check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
