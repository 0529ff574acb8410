#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# An attack leaves nothing behind. Encrypted nodes have two addresses each, and the last
# node is down. A machine without the key takes its second address, and relays between the
# nodes 1 and 2, so that each appears to the other at that address.
set -u
# Each poll runs gsockctl several times, and all conditions take a detection time or more.
POLL_MS=300
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
tmp=$(mktemp -d)
attacker=9

explain() { in_node 1 gsockctl status; in_node 1 gsockctl peer show; }

# node_start N: configure node N of $size. It derives the number of hosts from its peers.
node_start() {
	local i
	{
		echo "node set id $1 cluster test"
		echo "key use $(test_key)"
		for ((i = 1; i <= size; i++)); do echo "peer add 10.0.0.$i alias 10.0.1.$i"; done
	} | in_node "$1" gsockctl -b - || return
	set_detect_time "$1" &&
		on_host "$1" gsockctl bearer add "10.0.0.$1" &&
		on_host "$1" gsockctl bearer add "10.0.1.$1"
}

# is_up N ADDRESS: succeed if node N has a working path to ADDRESS.
is_up() { in_node "$1" gsockctl peer show | grep "^$2 .* up "; }

cluster_up() {
	local i
	bridge_up
	for ((i = 1; i <= size; i++)); do
		link_up "$i" && ip -n "n$i" addr add "10.0.1.$i/24" dev eth0 || return
	done
	for ((i = 1; i <= size; i++)); do node_start "$i" || return; done
	wait_for 20 all_in_view "$size" 1 2 &&
		wait_for 20 is_up 1 "$stolen" && wait_for 20 is_up 2 "$stolen"
}

# Print the node at each address of node N, and its status without the times.
knowledge() {
	in_node "$1" gsockctl -j peer show | grep -E '"(address|node|host|first_path)":'
	in_node "$1" gsockctl status | sed -E 's/silent for [^:]*/silent/' |
		grep -E 'votes|10\.0\.[01]\.'"$size"
}

last_node_fails() {
	local i
	link_cut "$size" && wait_for 20 all_in_view $((size - 1)) 1 2 || return
	for i in 1 2; do
		wait_for 20 eval "! is_up $i $stolen" || return
		knowledge "$i" >"$tmp/before.$i"
		grep "of $size votes present" "$tmp/before.$i" || return
	done
}

attack_begins() {
	local i
	link_up "$attacker" && ip -n "n$attacker" addr add "$stolen/24" dev eth0 || return
	for i in 1 2; do ip -n "n$i" neigh flush all; done
	/bin/nsenter "-n/run/netns/n$attacker" udp_relay "$stolen" 10.0.1.1 10.0.1.2 &
	pid[attacker]=$!
	wait_for 20 is_up 1 "$stolen" && wait_for 20 is_up 2 "$stolen"
}

# expects_all N: succeed if node N counts each host once, and has one vote for each.
expects_all() {
	prints "\"bootstrap_hosts\": *$size," "$1" -j node show && has_votes "$size" "$1"
}

as_before() { knowledge "$1" | diff "$tmp/before.$1" -; }

# The bound of V11 is ten detection times.
attack_ends() {
	kill_bg attacker
	link_cut "$attacker"
	wait_for 6 eval 'as_before 1 && as_before 2'
	as_before 1 && as_before 2
}

majority_continues() { link_cut 4 && wait_for 20 all_in_view 3 1 2 3; }

for size in 3 5; do
	stolen=10.0.1.$size
	check "$size nodes: a cluster forms" cluster_up
	check "$size nodes: the last one fails" last_node_fails
	check "$size nodes: two others are relayed to its address" attack_begins
	check "$size nodes: that adds no vote" eval 'expects_all 1 && expects_all 2'
	check "$size nodes: afterwards, peers and status are as before" attack_ends
	[ $size = 3 ] || check "$size nodes: three continue without a second one" majority_continues
	nodes_down
done
rm -r "$tmp"
finish
