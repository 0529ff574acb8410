#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Discovery: nodes find each other by multicast, without configured peers.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

# start_discovering N...: start these nodes with only a cluster name, the number of hosts
# and a bearer that has discovery enabled.
start_discovering() {
	local i
	for i in "$@"; do
		link_up "$i" && use_key "$i" && set_detect_time "$i" &&
			in_node "$i" gsockctl node set cluster "${CLUSTER:-find}" \
				bootstrap-expect "${HOSTS:-3}" &&
			on_host "$i" gsockctl bearer add "$(addr "$i")" \
				discover on --force || return
	done
}

no_spurious_drops() {
	local i
	for i in 1 2 3; do
		prints 'rx_packets' "$i" counters show || return
		! prints 'drop_(self|malformed|short)' "$i" counters show || return
	done
}

suspended() { prints '^state +suspended' "$1" node show; }

bridge_up
for IPV in 4 6; do
	check "IPv$IPV: three nodes add a bearer with discovery" start_discovering 1 2 3
	check "IPv$IPV: the nodes discover each other and form one view" \
		wait_for 20 all_in_view 3 1 2 3
	check "IPv$IPV: a discovered node is listed as a peer" \
		prints "^$(addr 2) .* up .* discovered\$" 1 peer show
	check "IPv$IPV: the nodes have a quorum" prints '^quorum +yes' 1 node show
	CLUSTER=other HOSTS=1 check "IPv$IPV: a node of another cluster is started" \
		start_discovering 4
	check "IPv$IPV: the node of the other cluster stays alone" wait_for 10 all_in_view 1 4
	check "IPv$IPV: the cluster does not admit it" all_in_view 3 1 2 3
	check "IPv$IPV: no node counts looped-back or malformed packets" \
		no_spurious_drops
	ip netns del n3
	check "IPv$IPV: two nodes continue when the third is deleted" \
		wait_for 20 all_in_view 2 1 2
	check "IPv$IPV: a replacement node is started" start_discovering 3
	check "IPv$IPV: the replacement is discovered and admitted" \
		wait_for 20 all_in_view 3 1 2 3
	[ $IPV = 6 ] || for i in 1 2 3 4; do ip netns del n$i; done
done

# Node 3 may have been found by unicast, and can only miss multicast that it has received.
has_received_multicast() { ! prints '"last_multicast_ms": *0[,}]' 3 -j peer show; }
check 'the replacement receives the announcements of its peers' \
	wait_for 20 has_received_multicast

# The switch stops passing multicast to node 3, but for neighbor discovery.
tc qdisc add dev v3 clsact
tc filter add dev v3 egress protocol ipv6 flower dst_ip ff12::4753:1b6a action drop
check 'a node reports that multicast no longer arrives' wait_for 20 \
	prints '^  multicast from fd00::[12], fd00::[12] no longer arrives.* querier' 3 status
tc qdisc del dev v3 clsact
no_multicast_report() { ! prints multicast 3 status; }
check 'the report ends when multicast arrives again' wait_for 20 no_multicast_report

link_cut 3
check 'a disconnected node is suspended' wait_for 20 suspended 3
check 'the other two nodes continue with a quorum' wait_for 20 all_in_view 2 1 2
link_heal 3
check 'the suspended node rejoins' wait_for 40 all_in_view 3 1 2 3

ip netns del n4
check 'a fourth node is started' start_discovering 4
check 'the fourth node is admitted although the record lists only three' \
	wait_for 20 all_in_view 4 1 2 3 4
check 'it has no vote' has_votes 3 1 2 3 4
check 'it can be added' ctl 1 cluster add n4
check 'it then has a vote' wait_for 10 has_votes 4 1 2 3 4
link_cut 3 4
check 'node 1 is suspended in a two-two split' wait_for 20 suspended 1
check 'node 2 is suspended in a two-two split' wait_for 20 suspended 2
link_heal 3 4
check 'all four nodes merge again' wait_for 40 all_in_view 4 1 2 3 4

check 'a discovered peer can be configured' in_node 1 gsockctl peer add "$(addr 2)"
check 'the peer is then no longer listed as discovered' \
	prints "^$(addr 2) .* [0-9.]+ ms *\$" 1 peer show
check 'the peer cannot be configured twice' \
	prints 'already exists' 1 peer add "$(addr 2)"
ip -n n1 addr add fd00::101/64 dev eth0 nodad
check 'two bearers cannot run discovery on one device and port' \
	prints 'another bearer already uses this device and port' 1 \
	bearer add fd00::101 discover on
check 'the rejected bearer can be added without discovery' \
	in_node 1 gsockctl bearer add fd00::101
check 'bearer show reports whether discovery is on' \
	prints '^fd00::101 +7018 +off +ready' 1 bearer show

# Give node 5 a bearer without discovery, and one with discovery in a reused slot.
reuse_slot() {
	link_up 5 && use_key 5 && set_detect_time 5 &&
		ip -n n5 addr add fd00::105/64 dev eth0 nodad &&
		in_node 5 gsockctl node set cluster reuse bootstrap-expect 2 &&
		in_node 5 gsockctl bearer add fd00::105 &&
		in_node 5 gsockctl bearer add fd00::5 &&
		in_node 5 gsockctl bearer del fd00::5 &&
		in_node 5 gsockctl bearer add fd00::5 discover on
}
one_address() { prints '^fd00::5 ' 6 peer show && ! prints '^fd00::105 ' 6 peer show; }
CLUSTER=reuse HOSTS=2 check 'a node of a new cluster is started' start_discovering 6
check 'a second node reuses a bearer slot for discovery' reuse_slot
check 'the two nodes form one view' wait_for 20 all_in_view 2 5 6
check 'only the bearer with discovery sends announcements' one_address

# Fill the table of node 6, whose one discovered peer has left the view. Under KASAN,
# heartbeats to so many peers at the usual rate would leave gsockctl no processor time.
fill_peers() {
	ctl 6 cluster set n6 votes 2 && link_cut 5 && wait_for 20 all_in_view 1 6 &&
		ctl 6 cluster set heartbeat $((500 * scale))ms detect $((3 * scale))s &&
		printf 'peer add 192.0.2.1 port %d\n' {1..1023} | in_node 6 gsockctl -b -
}
cut_at=$SECONDS
check 'a node has 1,023 configured peers and a discovered one' fill_peers
check 'a discovered peer does not give up its slot to its own alias' \
	prints 'at most 1024 peers' 6 peer add fd00::5 alias fd00::55
# A discovered peer expires after 30 s, which a debug kernel may need for the above.
if ((scale > 1 && SECONDS - cut_at > 25)); then
	skip "a refused request changes nothing" "$((SECONDS - cut_at)) s have passed"
else
	check 'a refused request changes nothing' prints '^fd00::5 .* discovered$' 6 peer show
fi
check 'it gives up its slot to another node' in_node 6 gsockctl peer add fd00::55
check 'all nodes can be removed' nodes_down

# GSO and GRO append a short datagram to the longer ones before it.
hello_behind_stream() {
	# The helper forges plain datagrams.
	bridge_up && KEYED=0 IPV=4 start_discovering 1 && link_up 2 || return
	ip netns exec n2 discovery_race behind &
	pid[hello]=$!
	wait_for 20 prints '^10.0.0.2 .* discovered$' 1 peer show
}
check 'a node is discovered by a HELLO behind the datagrams of a stream' hello_behind_stream
kill_bg hello
finish
