#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=1
# The attacker of test_outsider.sh against 17 nodes with a key, which use the tree, IP
# multicast and a relay, and exchange heartbeats only with their neighbors.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/outsider.sh
. "$(dirname "$0")/../lib/outsider.sh"
# The smallest region whose tree has a parent. The outsider has the address of node 9.
nodes=({1..8} {10..18})
size=${#nodes[@]}
key=$(gsockctl key generate)
sent=0

explain() {
	tail -n 8 "$dir"/{outsider,2}.log
	grep -c ^message "$dir"/*.log
	in_node 2 gsockctl status
}

# sum NAME [NODE...]: print the sum of a counter, by default over all nodes.
sum() {
	local name=$1 i n=0
	shift
	[ $# != 0 ] || set -- "${nodes[@]}"
	for i; do n=$((n + $(counter "$i" "$name"))); done
	echo "$n"
}

joined() { last_view "$dir/2.log" "$1"; }

large_cluster_up() {
	local i
	bridge_up
	for i in "${nodes[@]}" 9; do link_up "$i" || return; done
	printf 'qdisc add dev v%s clsact\n' "${nodes[@]}" | tc -batch -
	for i in "${nodes[@]}"; do
		in_node "$i" gsockctl restore - <<-END || return
			node set id $i cluster test bootstrap-expect $size
			node set heartbeat $((100 * scale))ms detect $((1200 * scale))ms
			key use $key
			bearer add $(addr "$i") discover on
		END
	done
	wait_for 30 view_is 2 "$size" || return
	for i in "${nodes[@]}"; do
		/bin/nsenter "-n/run/netns/n$i" member -g large -s -l "$dir/$i.log" &
	done
	wait_for 30 joined "$size" && views=$(sum view_changes)
}

# Succeed if all members have logged the same $sent reliable messages, and no message twice.
has_all() {
	local names=("${nodes[@]/%/.log}")
	awk -v sent="$sent" -v nodes=${#nodes[@]} '
		FNR == 1 { n = 0 }
		!/^message/ { next }
		once[FILENAME, $0]++ { twice++ }
		$4 == "lossy" { next }
		!seen[++n, $0]++ { different++ }
		{ total++ }
		END { exit twice || different != sent || total != sent * nodes }' \
		"${names[@]/#/$dir/}"
}

# burst [ORDER]: a further member on node $from, by default 2, sends 60 messages.
burst() {
	local before
	before=$(lines 2.log ^message)
	/bin/nsenter "-n/run/netns/n${from:-2}" member -g large -s -l /dev/null -o "${1:-total}" \
		-z '100 1000 1000' -r 20 &
	pid[sender]=$!
	[ "${1-}" = lossy ] || sent=$((sent + 60))
	wait_for 30 has_lines $((before + 60)) 2.log ^message && wait_for 30 has_all || return
	kill_bg sender
	wait_for 20 joined "$size"
}

undisturbed() { [ "$(sum view_changes)" = "$views" ] && has_all; }
finished() { wait_for 20 has outsider.log "$1" && outsider_stop; }

# Node 2 reaches node 1 through a relay, and node 18 gets no multicast, so it needs its parent.
# Node 1 is the sequencer, and so a child in the tree of every sender: its ACKs take the detour.
detour() {
	ip -n n2 route add blackhole "$(addr 1)" && ip -n n1 route add blackhole "$(addr 2)" &&
		tc filter add dev v18 egress protocol ip flower dst_ip 239.255.27.106 action drop &&
		wait_for 20 eval 'in_node 2 gsockctl peer show | grep "through node"'
}

# In the tree of node 17, node 18 has a third node as its parent.
burst_through_parent() {
	local parents=({2..8} {10..16}) before
	before=$(sum tx_items "${parents[@]}")
	from=17 burst && [ "$(sum tx_items "${parents[@]}")" -ge $((before + 40)) ]
}

scattered() {
	local kind replays
	replays=$(sum drop_replay)
	outsider_start 0 scatter && burst && burst_through_parent && burst lossy || return
	for kind in {multicast,direct}' 17' {direct,to-relay,from-relay}' '{1,18,22}; do
		wait_for 10 has outsider.log "^copied $kind\$" || { echo "no $kind"; return 1; }
	done
	outsider_stop
	echo "$(lines outsider.log copied) datagrams, $((2 * size + 1)) copies of each" >"$dir/note"
	[ "$(sum drop_replay)" -gt "$replays" ] && undisturbed
}

forged_ways() {
	local n way tags
	tags=$(sum drop_tag 3)
	outsider_start 0 forge-way && burst || return
	for way in direct multicast to-relay; do has outsider.log "altered $way" || return; done
	outsider_stop
	n=$(lines outsider.log ^forged)
	echo "$n forgeries, $(($(sum drop_tag 3) - tags)) wrong tags" >"$dir/note"
	[ "$(sum drop_tag 3)" -ge $((tags + 2 * n)) ] && undisturbed
}

# Each node that is no relay yet may forward one of the 20 copies.
forwarded_once() {
	local i idle=() before
	for i in "${nodes[@]}"; do
		in_node "$i" gsockctl status | grep -q 'relays for' || idle+=("$i")
	done
	before=$(sum relayed "${idle[@]}")
	outsider_start 0 all-relays && finished copied || return
	set -- $(($(sum relayed "${idle[@]}") - before))
	echo "${#idle[@]} nodes have forwarded $1 datagrams" >"$dir/note"
	[ "$1" -gt 0 ] && [ "$1" -le ${#idle[@]} ]
}

# replies WAY TYPE MOST [COMMAND]: 100 copies of such a datagram, which COMMAND causes, lead to
# at most MOST challenges and responses. Up to 544 a second renew the proofs anyway.
replies() {
	outsider_start 0 amplify "$1" "$2" && "${4:-true}" && finished validations || return
	tail -n 1 "$dir/outsider.log" >"$dir/note"
	[ "$(cut -d ' ' -f 1 "$dir/note")" -le "$3" ]
}

flooded() {
	outsider_start 0 flood multicast 4000 40 && burst && finished ^sent || return
	tail -n 1 "$dir/outsider.log" >"$dir/note"
	undisturbed
}

# dripped NODE COUNT: the heartbeats of a dead node delay its exclusion, but by no more than
# ten detection times and 30 s. They would last for 60 s.
dripped() {
	local start=$SECONDS
	outsider_start 0 drip "$1" &&
		tc filter add dev "v$1" ingress protocol ip flower ip_proto udp action drop &&
		kill -USR1 "${pid[outsider]}" && wait_for 42 view_is 3 "$2" || return
	link_cut "$1"
	echo "excluded after $((SECONDS - start)) s" >"$dir/note"
	[ $((SECONDS - start)) -gt $((4 * scale)) ] && wait_for 20 has 3.log "left $1/"
}

# noted NAME COMMAND...: like check, and print what COMMAND has measured.
noted() {
	: >"$dir/note"
	check "$@"
	outsider_stop
	sed 's/^/# /' "$dir/note"
}

check "$size nodes with a key join a group" large_cluster_up
check 'all members get a burst' burst
noted 'a copy of a CHALLENGE to the multicast address gets no response' replies direct 6 1150
noted 'copies of a multicast cause one challenge for each node and heartbeat interval' \
	replies multicast 17 1600 burst
noted 'a flood of copied multicasts changes no view and no message' flooded
check 'one link has a detour, and one node gets no multicast' detour
noted 'copies to other nodes and from other addresses change no view and no message' scattered
noted 'a forged hop or multicast flag is refused' forged_ways
noted 'no node forwards a datagram twice' forwarded_once
ip -n n2 route del blackhole "$(addr 1)"
ip -n n1 route del blackhole "$(addr 2)"
noted 'withheld heartbeats do not keep a dead node in the view' dripped 7 $((size - 1))
noted 'nor a dead coordinator' dripped 1 $((size - 2))
rm -r "$dir"
finish
