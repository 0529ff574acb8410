#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that nodes find each other by multicast, without configured peers.
# Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh

# find_up N...: starts these nodes with a cluster's name and a bearer that
# discovers, and nothing else.
start_discovering() {
	local i
	for i in "$@"; do
		link_up "$i" && set_detect_time "$i" &&
			in_node "$i" gsockctl node set cluster "${CLUSTER:-find}" &&
			in_node "$i" gsockctl bearer add "$(addr "$i")" \
				discover on || return
	done
}

# says PATTERN N WORDS...: gsockctl, in node N, prints a line that matches
# PATTERN.
prints() {
	local pattern=$1
	shift
	in_node "$1" gsockctl "${@:2}" 2>&1 | tee /dev/stderr |
		grep -qE -- "$pattern"
}

no_spurious_drops() {
	local i
	for i in 1 2 3; do
		prints 'rx_packets' $i counters show || return
		! prints 'drop_(self|malformed|short)' $i counters show || return
	done
}

suspended() { prints '^state +suspended' "$1" node show; }

bridge_up
for IPV in 4 6; do
	check "IPv$IPV: three nodes get a bearer that discovers" start_discovering 1 2 3
	check "IPv$IPV: they find each other and form one view" \
		wait_for 20 all_in_view 3 1 2 3
	check "IPv$IPV: a node that was found is shown as a peer" \
		prints "^$(addr 2) .* up .* discovered\$" 1 peer show
	check "IPv$IPV: no quorum is needed, since their number was not set" \
		prints '^quorum +none' 1 node show
	CLUSTER=other check "IPv$IPV: a node of another cluster is started" \
		start_discovering 4
	check "IPv$IPV: that node stays alone" wait_for 10 all_in_view 1 4
	check "IPv$IPV: the three do not let it in" all_in_view 3 1 2 3
	check "IPv$IPV: no node counts packets of its own, or malformed ones" \
		no_spurious_drops
	ip netns del n3
	check "IPv$IPV: two go on when one is deleted" \
		wait_for 20 all_in_view 2 1 2
	check "IPv$IPV: a new node is started in its place" start_discovering 3
	check "IPv$IPV: it is found and let in" wait_for 20 all_in_view 3 1 2 3
	[ $IPV = 6 ] || for i in 1 2 3 4; do ip netns del n$i; done
done

link_cut 3
check 'a node that is cut off goes on alone' wait_for 20 all_in_view 1 3
check 'the two others go on as well' wait_for 20 all_in_view 2 1 2
link_heal 3
check 'all are in one view when the link is back' \
	wait_for 40 all_in_view 3 1 2 3

for i in 1 2 3; do in_node $i gsockctl node set expected-votes 3; done
quorum() { prints '^quorum +yes' 1 node show; }
check 'nodes that are told their number have a quorum' wait_for 20 quorum
link_cut 3
check 'a node that is cut off is suspended now' wait_for 20 suspended 3
check 'the two others go on with a quorum' wait_for 20 all_in_view 2 1 2
link_heal 3
check 'all are in one view again' wait_for 40 all_in_view 3 1 2 3

ip netns del n4
check 'a fourth node is started' start_discovering 4
in_node 4 gsockctl node set expected-votes 3
check 'it is let in though only three are expected' \
	wait_for 20 all_in_view 4 1 2 3 4
link_cut 3 4
check 'node 1, in one half of them, is suspended' wait_for 20 suspended 1
check 'and so is node 2, in the same half' wait_for 20 suspended 2
link_heal 3 4
check 'all four are in one view again' wait_for 40 all_in_view 4 1 2 3 4

check 'a peer that was found can be configured' \
	in_node 1 gsockctl peer add "$(addr 2)"
check 'it is shown as configured then, and not as found' \
	prints "^$(addr 2) .* [0-9.]+ ms *\$" 1 peer show
check 'it cannot be configured twice' \
	prints 'exists already' 1 peer add "$(addr 2)"
ip -n n1 addr add fd00::101/64 dev eth0 nodad
check 'two bearers cannot discover by one device and port' \
	prints 'another bearer already uses this device and port' 1 \
	bearer add fd00::101 discover on
check 'the refused bearer was not added: it can be, without discovery' \
	in_node 1 gsockctl bearer add fd00::101
check 'bearer show says whether a bearer discovers' \
	prints '^fd00::101 +7018 +off +ready' 1 bearer show
check 'all nodes can be removed' nodes_down
finish
