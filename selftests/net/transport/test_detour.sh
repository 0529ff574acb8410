#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Detours: the link between nodes 1 and 2 fails, and node 3 relays their datagrams. All
# stay in the view, and gsockctl tells the operator.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
sizes='0 1 1400 3000 65000 1048576'

explain() {
	local i
	for i in 1 2 3; do in_node $i gsockctl peer show; done
	tail -n 3 "$dir"/* | cut -c 1-120
}

relayed() { prints 'through node n3' 1 peer show && prints 'through node n3' 2 peer show; }
healthy() { prints ^healthy 1 status && prints ^healthy 2 status && prints ^healthy 3 status; }
received() { [ "$(cat "$dir"/[123] | grep -c '^message')" = 36 ]; }

# Nodes 1 and 2 send safe messages of many sizes. All members must read the same.
exchange() {
	local i
	rm -f "$dir"/[123] "$dir/begin"
	for i in 1 2 3; do
		if [ "$i" = 3 ]; then set --; else set -- -z "$sizes" -o safe -b "$dir/begin"; fi
		ip netns exec "n$i" member -g detour -n "$i" -l "$dir/$i" -s "$@" &
		pid[$i]=$!
	done
	for i in 1 2 3; do wait_for 20 last_view "$dir/$i" 3 || return; done
	touch "$dir/begin" && wait_for 30 received || return
	kill_bg 1 2 3
	for i in 1 2 3; do grep '^message' "$dir/$i" >"$dir/$i.read"; done
	cmp "$dir/1.read" "$dir/2.read" && cmp "$dir/1.read" "$dir/3.read"
}

reported() {
	prints '^ +[0-9]+ +2 +n2 .* through node n3' 1 node show &&
		prints '^10.0.0.2.*direct link has failed.* through node n3' 1 why n2 &&
		prints '^reply from n2 .* through node n3' 1 ping -c 1 n2 &&
		prints '"relay": *3' 1 -j peer show &&
		prints '^gsock_peer_relayed\{peer="n2",.*\} 1$' 1 metrics &&
		prints '^gsock_peer_relayed\{peer="n3",.*\} 0$' 1 metrics &&
		prints '10.0.0.2.*direct link has failed.* through node n3' 1 status &&
		! in_node 1 gsockctl status >/dev/null
}

# An operator who is about to stop the relay asks only that node.
relay_warns() {
	prints 'relays for 10.0.0.[12], 10.0.0.[12], .*before this node stops' 3 status &&
		! in_node 3 gsockctl status >/dev/null
}

remembered() {
	prints '^10.0.0.2: detours around the direct link: [1-9]' 1 why n2 &&
		prints '^gsock_peer_detours_total\{peer="n2",.*\} [1-9]' 1 metrics
}

undisturbed() {
	local i
	for i in 1 2 3; do
		[ "$(epoch "$i")" = "$before" ] && [ "$(counter "$i" drop_tag)" = 0 ] || return
	done
}

# run NAME FAULT REPAIR
run() {
	# The detour must be found in half of this time, also in a slow guest.
	DETECT_MS=1200 check "$1: three nodes form a cluster" nodes_up 3
	before=$(epoch 1)
	$2
	check "$1: both ends use the third node" wait_for 10 relayed
	check "$1: messages of all sizes arrive" exchange
	check "$1: the third node has forwarded them" test "$(counter 3 relayed)" -gt 1500
	check "$1: gsockctl reports the detour" reported
	check "$1: the relay warns against stopping it" wait_for 10 relay_warns
	$3
	check "$1: after the repair, the direct path is used again" wait_for 40 healthy
	check "$1: the past detour is still counted" remembered
	check "$1: the view has never changed" undisturbed
	nodes_down
}

# The bridge drops the packets of one direction, so the sender gets no error.
drop_one_way() {
	tc qdisc add dev v1 ingress
	tc filter add dev v1 ingress protocol ip flower dst_ip 10.0.0.2 action drop
}
pass_again() { tc qdisc del dev v1 ingress; }
# A relay forwards a plain datagram without sealing it again, which is another code path.
KEYED=0 run 'plain, one way' drop_one_way pass_again

# The second hop also has a smaller MTU than the first.
routes() {
	ip -n n1 route "$1" blackhole 10.0.0.2
	ip -n n2 route "$1" blackhole 10.0.0.1
	ip -n n3 route "$1" 10.0.0.2 dev eth0 mtu 1300
}
run 'with a key, both ways' 'routes add' 'routes del'
finish
