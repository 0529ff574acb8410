#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A node has one vote, whatever number of addresses it has, and also when they
# change. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh

# says PATTERN N WORDS...: gsockctl, in node N, prints a line that matches
# PATTERN.
prints() {
	local pattern=$1
	shift
	in_node "$1" gsockctl "${@:2}" 2>&1 | tee /dev/stderr |
		grep -qE -- "$pattern"
}

# votes HOW_MANY NODE...: each of these nodes expects so many votes.
expects_votes() {
	local n=$1 i
	shift
	for i in "$@"; do
		prints "^quorum .* of $n votes present" "$i" node show || return
	done
}

# Gives all nodes the same list of peers, with each address by itself, before
# they have a bearer.
common_peer_list() {
	local i j
	for i in 1 2 3; do
		link_up $i && set_detect_time $i &&
			in_node $i gsockctl node set id $i cluster votes || return
		for j in 1 2 3; do
			in_node $i gsockctl peer add 10.0.0.$j &&
				in_node $i gsockctl peer add fd00::$j || return
		done
	done
	for i in 1 2 3; do
		in_node $i gsockctl bearer add 10.0.0.$i &&
			in_node $i gsockctl bearer add fd00::$i || return
	done
}

bridge_up
check 'three nodes with two addresses each get one list of peers' common_peer_list
check 'they form one view' wait_for 20 all_in_view 3 1 2 3
check 'each of them expects three votes' wait_for 10 expects_votes 3 1 2 3
check 'a node marks its own address in the list' \
	prints '^fd00::1 .* 1 +[^ ]+ +self +- ' 1 peer show
check 'a second address of a node is shown with the first one' \
	prints '^fd00::2 .* with 10.0.0.2$' 1 peer show
ip netns del n3
check 'two go on when one dies' wait_for 20 all_in_view 2 1 2

# Node 2 gets another address. The old address is removed before its bearer is.
renumber() {
	in_node 1 gsockctl peer add 10.0.0.2 10.0.0.22 &&
		ip -n n2 addr add 10.0.0.22/16 dev eth0 &&
		in_node 2 gsockctl bearer add 10.0.0.22 &&
		in_node 2 gsockctl bearer del fd00::2 &&
		ip -n n2 addr del 10.0.0.2/24 dev eth0
}
check 'a node gets another address' renumber
check 'the bearer of the old address says that it is gone' \
	wait_for 10 prints '^10.0.0.2 .* removed$' 2 bearer show
new_address_up() { prints '^10.0.0.22 +7018 +2 +[^ ]+ +up ' 1 peer show; }
check 'node 1 hears the node at its new address' wait_for 10 new_address_up
check 'both are in one view' wait_for 20 all_in_view 2 1 2
check 'three votes are expected still' expects_votes 3 1 2
ip -n n2 addr add 10.0.0.2/24 dev eth0
check 'the old bearer is ready again when its address is back' \
	wait_for 10 prints '^10.0.0.2 .* ready$' 2 bearer show
for i in 1 2; do ip netns del n$i; done

# Each node has a second address, in a network that is down. The third node is
# never started.
second_network_down() {
	local i j
	for i in 1 2; do
		link_up $i && set_detect_time $i &&
			in_node $i gsockctl node set id $i cluster multihomed || return
		for j in 1 2 3; do
			in_node $i gsockctl peer add 10.0.0.$j 10.9.0.$j || return
		done
		in_node $i gsockctl bearer add 10.0.0.$i || return
	done
}
check 'two nodes get peers, each with both of its addresses' second_network_down
check 'two of three form a cluster' wait_for 20 all_in_view 2 1 2
check 'three votes are expected' expects_votes 3 1 2

# The kernel looks first whether another host has the address, which takes a
# second.
tentative_address() {
	in_node 1 sysctl -qw net.ipv6.conf.eth0.accept_dad=1 \
		net.ipv6.conf.eth0.dad_transmits=3 &&
		ip -n n1 addr add fd00::51/64 dev eth0 &&
		in_node 1 gsockctl bearer add fd00::51 discover on &&
		in_node 1 gsockctl peer add fd00::51 &&
		prints '^fd00::51 .* tentative$' 1 bearer show
}
check 'a bearer can be added while the kernel checks its address' tentative_address
check 'the node knows the address as its own' \
	prints '^fd00::51 +7018 +1 +[^ ]+ +self ' 1 peer show
check 'the bearer is ready when the check is done' \
	wait_for 20 prints '^fd00::51 .* ready$' 1 bearer show
for i in 1 2; do ip netns del n$i; done

# Nodes are found just while the bearer is removed: discovery_race.c.
discovery_races_removal() {
	link_up 1 && link_up 2 || return
	ip netns exec n2 discovery_race hello &
	pid[hello]=$!
	in_node 1 gsockctl bearer add 10.0.0.1 discover on &&
		in_node 1 discovery_race swap 10.0.0.1 fd00::1 10
}
check 'peers that a bearer finds while it is removed are removed, too' discovery_races_removal
kill_bg hello
check 'all nodes can be removed' nodes_down
finish
