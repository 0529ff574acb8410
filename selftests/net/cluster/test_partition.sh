#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Quorum and partition handling: partitions, asymmetric links, and nodes that flap or
# restart. Checks which nodes remain in the primary component, which are suspended, and
# that all merge again promptly. The name of a check begins with the name of the
# corresponding simulator scenario (selftests/engine/sim/scenarios/).
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)

# member NODE NAME GROUP OPTIONS...: start helpers/member.c in the background, logging
# to $dir/NAME.
member() {
	local node=$1 name=$2 group=$3
	shift 3
	rm -f "$dir/$name" "$dir/$name".*
	ip netns exec "n$node" member -g "$group" -n "$name" -l "$dir/$name" \
		-t "$dir/$name.time" -s "$@" 2>"$dir/$name.err" &
	pid[$name]=$!
}

# members GROUP NODE...: start member mN on each node N, and wait until all are in one
# view.
members() {
	local group=$1 i
	shift
	for i in "$@"; do member "$i" "m$i" "$group"; done
	wait_for 20 in_view $# "$@"
}

# in_view COUNT NODE...: succeed if the last view of the member on each NODE has COUNT
# members.
in_view() {
	local n=$1 i
	shift
	for i in "$@"; do last_view "$dir/m$i" "$n" || return; done
}
log_has() { grep -q "$2" "$dir/m$1"; }
log_count() { grep -c "$2" "$dir/m$1"; }
# suspensions NODE...: print how often the members on these nodes were suspended.
suspensions() {
	local i
	for i in "$@"; do cat "$dir/m$i"; done | grep -c '^suspended'
}
# any_suspended NODE...: succeed if the member on some NODE is currently suspended.
any_suspended() {
	awk '/^(suspended|resumed)/ { last[FILENAME] = $1 }
		END { for (f in last) n += last[f] ~ /^suspended/; exit !n }' \
		"${@/#/$dir/m}"
}
all_resumed() { ! any_suspended 1 2 3 4 5; }
quorum() { in_node "$1" gsockctl node show | grep -q "^quorum *$2"; }
state() { in_node "$1" gsockctl node show | grep -q "^state *$2"; }
states() {
	local s=$1 i
	shift
	for i in "$@"; do state "$i" "$s" || return; done
}
ballots() {
	local i sum=0
	for i in "$@"; do
		sum=$((sum + $(in_node "$i" gsockctl -j node show |
			sed -n 's/.*"ballots": *\([0-9]*\).*/\1/p')))
	done
	echo "$sum"
}

# holds_for SECONDS COMMAND...: succeed if COMMAND keeps succeeding for SECONDS.
holds_for() {
	local t=$1
	shift
	! wait_for "$t" negate "$@"
}
negate() { ! "$@"; }

# message_arrives FROM NODE...: send a message from a new member on node FROM, and wait
# until the member on each NODE has received it.
message_arrives() {
	local from=$1 i before
	shift
	declare -A seen
	for i in "$@"; do seen[$i]=$(log_count "$i" '^message'); done
	member "$from" flow "${group:?}" -z 10
	for i in "$@"; do
		before=${seen[$i]}
		wait_for 10 more_messages "$i" "$before" || return
	done
	kill_bg flow
}
more_messages() { [ "$(log_count "$1" '^message')" -gt "$2" ]; }

# block FROM 'TO...' ...: drop packets from node FROM to the nodes TO.
# unblock FROM 'TO...' ...: stop dropping them.
# A single tc command changes all pairs, so that no view change is based on a partial
# change. The bridge drops the packets, so as with a faulty cable the sender gets no
# error.
block() {
	local lines='' to
	while [ $# -gt 0 ]; do
		tc qdisc add dev "v$1" ingress 2>/dev/null
		for to in $2; do
			lines+="filter add dev v$1 ingress protocol ip pref $to "
			lines+="flower dst_ip 10.0.0.$to action drop"$'\n'
		done
		shift 2
	done
	tc -batch - <<<"$lines"
}
unblock() {
	local lines='' to
	while [ $# -gt 0 ]; do
		for to in $2; do
			lines+="filter del dev v$1 ingress pref $to"$'\n'
		done
		shift 2
	done
	tc -batch - <<<"$lines"
}

# both_directions block|unblock 'NODE...' 'NODE...' ...: apply the operation between
# every node of the first list and every node of the second.
both_directions() {
	local what=$1 a pairs=()
	shift
	while [ $# -gt 0 ]; do
		for a in $1; do pairs+=("$a" "$2"); done
		for a in $2; do pairs+=("$a" "$1"); done
		shift 2
	done
	"$what" "${pairs[@]}"
}

explain() {
	local i
	for i in 1 2 3 4 5; do
		[ -e "/run/netns/n$i" ] || continue
		in_node "$i" gsockctl -d node show | grep -E '^(state|epoch|quo)' |
			tr '\n' ' ' | sed "s/^/node $i: /;s/\$/\n/"
	done
	for i in "$dir"/m?; do
		[ -e "/run/netns/n${i##*/m}" ] || continue
		echo "${i##*/}: $(tail -n 3 "$i" | cut -c 1-120)"
	done
}

# scenario NAME COMMAND...: like check, but restore all links after a failure, so that
# the next scenario starts from a complete cluster.
scenario() {
	local i was=$fails
	check "$@"
	[ "$fails" != "$was" ] || return
	for i in 1 2 3 4 5; do
		[ -e "/run/netns/n$i" ] || continue
		tc filter del dev "v$i" ingress 2>/dev/null
		link_heal "$i"
	done
	wait_for 60 all_in_view 5 1 2 3 4 5 && wait_for 20 all_resumed
}

# ---- five nodes: link failures ----

group=five
# With a key, the filter could not tell which datagrams come from a relay.
KEYED=0 check 'five nodes form a cluster' nodes_up 5
check 'their members are in one view' members five 1 2 3 4 5
check 'no failed link will have a detour' relays off 1 2 3 4 5

others() {
	local i
	for i in 1 2 3 4 5; do [ "$i" = "$1" ] || echo "$i"; done
}

# excluded NODE BALLOTS: succeed if NODE is suspended, and the other nodes form a stable
# view with at most six ballots beyond the count BALLOTS.
excluded() {
	local out=$1 was=$2 rest e
	rest=$(others "$out")
	# shellcheck disable=SC2086
	wait_for 6 in_view 4 $rest && wait_for 10 any_suspended "$out" || return
	e=$(epoch "${rest%%$'\n'*}")
	# shellcheck disable=SC2086
	holds_for 2 all_in_view 4 $rest &&
		[ "$(epoch "${rest%%$'\n'*}")" = "$e" ] &&
		[ $(($(ballots $rest) - was)) -le 6 ]
}
all_recovered() {
	wait_for 60 all_in_view 5 1 2 3 4 5 &&
		wait_for 20 states normal 1 2 3 4 5 && wait_for 20 all_resumed &&
		wait_for 20 in_view 5 1 2 3 4 5
}

link_down() {
	local was
	was=$(ballots 1 2 3 5)
	both_directions block 2 4 && excluded 4 "$was" && message_arrives 1 1 2 3 5 &&
		both_directions unblock 2 4 && all_recovered
}
scenario 'link-down: if two nodes cannot communicate, the junior is excluded' link_down

asymmetric_link() {
	local was
	was=$(ballots 1 2 4 5)
	block 2 3 && excluded 3 "$was" && unblock 2 3 && all_recovered
}
scenario 'asymmetric-link: the junior is also excluded if one direction fails' \
	asymmetric_link

# The most senior node, 1, cannot reach nodes 2 and 3. The largest clique wins over
# seniority, so node 1 is excluded.
senior_links_down() {
	local was
	was=$(ballots 2 3 4 5)
	both_directions block 1 '2 3' && excluded 1 "$was" &&
		both_directions unblock 1 '2 3' && all_recovered
}
scenario 'senior-links-down: a senior node that cannot reach two others is excluded' \
	senior_links_down

# Each link of a ring loses one direction, so no three nodes form a clique. No node may
# continue, all members must be notified, and the number of ballots must be bounded. A
# node that was excluded before the last link failed is in the state "joining".
one_way_links() {
	local i was out='\(suspended\|joining\)'
	block 1 2 2 3 3 4 4 5 5 1 || return
	for i in 1 2 3 4 5; do
		wait_for 10 state "$i" "$out" &&
			wait_for 5 any_suspended "$i" || return
	done
	was=$(ballots 1 2 3 4 5)
	holds_for 3 states "$out" 1 2 3 4 5 &&
		[ $(($(ballots 1 2 3 4 5) - was)) -le 15 ] || return
	unblock 1 2 2 3 3 4 4 5 5 1 || return
	all_recovered
}
scenario 'one-way-links: no node continues without a clique of three' one_way_links

# Only node 1 receives from node 5. Node 5 must be the only node that is excluded.
single_link() {
	local was out
	was=$(ballots 1 2 3 4)
	out=$(suspensions 1 2 3 4)
	block 5 '2 3 4' && excluded 5 "$was" && [ "$(suspensions 1 2 3 4)" = "$out" ] &&
		unblock 5 '2 3 4' && all_recovered
}
scenario 'single-link: only the node whose packets three others lose is excluded' \
	single_link

# Node 5 flaps until its growing hold-off delays the rejoin by more than 4 s. Without a
# hold-off a rejoin takes about a second, or more in a slow guest.
flapping() {
	local out start elapsed=0 round=0
	out=$(suspensions 1 2 3 4)
	kill_bg m5
	while [ "$elapsed" -lt $((4000 * scale)) ]; do
		round=$((round + 1))
		[ "$round" -le 6 ] || return
		link_cut 5
		wait_for 6 all_in_view 4 1 2 3 4 || return
		link_heal 5
		start=${EPOCHREALTIME/./}
		wait_for 60 all_in_view 5 1 2 3 4 5 || return
		elapsed=$(((${EPOCHREALTIME/./} - start) / 1000))
		echo "# rejoined after $elapsed ms"
	done
	message_arrives 2 2 3 4 && [ "$(suspensions 1 2 3 4)" = "$out" ]
}
scenario 'flapping: a flapping node is held off, and the others are not suspended' \
	flapping

# ---- five nodes: partitions ----

kill_bg m1 m2 m3 m4 m5
check 'the plain nodes can be removed' nodes_down
check 'five nodes form a cluster with a key' nodes_up 5

restart_members() {
	local i
	for i in 1 2 3 4 5; do kill_bg "m$i"; done
	group=$1
	members "$1" 1 2 3 4 5
}

# Succeed if the members on these nodes have the same last view and member list.
one_last_view() {
	local i
	[ "$(for i in "$@"; do grep '^view' "$dir/m$i" | tail -n 1; done |
		sed 's/ joined.*//; s/ left.*//' | sort -u | wc -l)" = 1 ]
}

minority_rejoin() {
	local n
	restart_members minority && both_directions block '1 2 3' '4 5' || return
	wait_for 6 in_view 3 1 2 3 && wait_for 10 log_has 4 '^suspended' &&
		wait_for 10 log_has 5 '^suspended' &&
		quorum 5 no && quorum 4 no && quorum 1 yes && message_arrives 1 1 2 3 ||
		return
	wait_for 6 in_view 3 1 2 3 || return
	n=$(log_count 1 '^view')
	both_directions unblock '1 2 3' '4 5' && all_recovered &&
		wait_for 10 log_has 4 '^resumed (rejoined)' &&
		wait_for 10 log_has 5 '^resumed (rejoined)' &&
		wait_for 10 one_last_view 1 2 3 4 5 &&
		[ $(($(log_count 1 '^view') - n)) -le 2 ] && message_arrives 5 1 2 3 4 5
}
scenario 'minority-rejoin: two of five nodes are suspended, and rejoin together' \
	minority_rejoin

partition_merge() {
	local i
	restart_members parts || return
	both_directions block '1 4' '2 5' 3 '1 2 4 5' || return
	for i in 1 2 3 4 5; do wait_for 10 log_has "$i" '^suspended' || return; done
	both_directions unblock '1 4' '2 5' 3 '1 2 4 5' && all_recovered ||
		return
	for i in 1 2 3 4 5; do log_has "$i" '^resumed' || return; done
	message_arrives 2 1 2 3 4 5
}
scenario 'partition-merge: three partitions without a quorum merge into one view' \
	partition_merge

all_isolated() {
	local i
	link_cut 1 2 3 4 5
	for i in 1 2 3 4 5; do wait_for 10 state "$i" suspended || return; done
	link_heal 1 2 3 4 5
	all_recovered && message_arrives 3 1 2 3 4 5
}
scenario 'all-isolated: five isolated nodes are suspended, and merge again' all_isolated
for i in 1 2 3 4 5; do kill_bg "m$i"; done

# ---- five nodes: crashes ----

# crash NODE...: delete these nodes without letting them send a GOODBYE.
# start_node NODE SIZE: start a new incarnation of NODE, in a cluster of SIZE nodes.
# reboot NODE SIZE: crash, then start_node.
crash() {
	local i
	link_cut "$@" && for i in "$@"; do ip netns del "n$i" || return; done
}
start_node() { link_up "$1" && node_config "$1" "$2"; }
reboot() { crash "$1" && start_node "$1" "$2"; }

lossy_crashes() {
	local i
	group=reform
	members reform 1 2 3 || return
	for i in 1 2 3 4 5; do
		tc -n "n$i" qdisc add dev eth0 root netem loss 5% || return
	done
	crash 4 5 && wait_for 6 all_in_view 3 1 2 3 &&
		! log_has 1 '^suspended' && message_arrives 1 1 2 3 || return
	for i in 1 2 3; do tc -n "n$i" qdisc del dev eth0 root || return; done
	start_node 4 5 && start_node 5 5 && wait_for 60 all_in_view 5 1 2 3 4 5
}
scenario 'lossy-crashes: three nodes survive two simultaneous crashes, with packet loss' \
	lossy_crashes

# more_ballots COUNT NODE...: succeed if these nodes have started more than COUNT
# ballots. The next ballot admits the joining node, so crashing that node afterwards
# hits it during or just after its join.
more_ballots() {
	local n=$1
	shift
	[ "$(ballots "$@")" -gt "$n" ]
}
crash_in_join() {
	local i n rest
	for i in 5 4; do
		rest=$(others "$i")
		crash "$i" || return
		# shellcheck disable=SC2086
		wait_for 6 all_in_view 4 $rest && n=$(ballots $rest) || return
		echo "node $i joins"
		# shellcheck disable=SC2086
		start_node "$i" 5 && wait_for 40 more_ballots "$n" $rest && crash "$i" ||
			return
		echo "node $i has crashed"
		# shellcheck disable=SC2086
		wait_for 6 all_in_view 4 $rest && ! log_has 1 '^suspended' ||
			return
		echo "node $i rejoins"
		start_node "$i" 5 && wait_for 60 all_in_view 5 1 2 3 4 5 || return
	done
	message_arrives 1 1 2 3
}
scenario 'crash-in-join: the cluster continues when a joining node crashes' crash_in_join

total_failure() {
	local i
	for i in 1 2 3; do kill_bg "m$i"; done
	crash 1 2 3 4 5 || return
	for i in 1 2 3 4; do start_node "$i" 5 || return; done
	wait_for 10 states joining 1 2 3 4 && holds_for 3 states joining 1 2 3 4 || return
	start_node 5 5 && wait_for 20 all_in_view 5 1 2 3 4 5
}
check 'total-failure: after all nodes crash, four of five form no cluster; five do' \
	total_failure
check 'all five nodes can be removed' nodes_down

# ---- three nodes ----

group=three
periodic_restart() {
	nodes_up 3 && members three 2 3 || return
	for _ in 1 2 3; do
		reboot 1 3 || return
		holds_for 1 states '\(normal\|changing\)' 2 3 || return
		message_arrives 3 2 3 || return
		wait_for 40 all_in_view 3 1 2 3 || return
	done
	! log_has 2 '^suspended' && ! log_has 3 '^suspended'
}
check 'periodic-restart: two nodes continue while the third restarts repeatedly' \
	periodic_restart
kill_bg m2 m3
check 'all three nodes can be removed' nodes_down

# Split brain: nodes 1 and 2 are in a view. Node 2 restarts and forms a new cluster with
# node 3, so node 1 must not continue. Without a record, these two would wait for node 1.
two_primaries() {
	local i SUPPLIED=1
	bridge_up
	for i in 1 2 3; do link_up "$i" || return; done
	for i in 1 2; do node_config "$i" 3 || return; done
	wait_for 20 all_in_view 2 1 2 || return
	link_cut 1
	reboot 2 3 && node_config 3 3 || return
	wait_for 20 all_in_view 2 2 3 && wait_for 10 state 1 suspended &&
		holds_for 1 state 1 suspended || return
	link_heal 1 && wait_for 20 all_in_view 3 1 2 3
}
check 'two-primaries: half of an old view does not continue beside a new cluster' \
	two_primaries
check 'the three nodes can be removed' nodes_down

# Raise the round-trip time to 700 ms, above the detection time of 300 ms.
add_delay() {
	local i
	for i in "$@"; do
		tc -n "n$i" qdisc add dev eth0 root netem limit 10000 \
			delay $((350 * scale))ms || return
	done
}
rtt_reported() {
	in_node 1 gsockctl node show |
		grep -q "^state *normal: the round-trip time is too long for the detection time of $((300 * scale)) ms: [0-9]* ms to node n[23]"
}
latency_crash() {
	nodes_up 3 && add_delay 1 2 3 && change_detect_time 300 &&
		wait_for 20 rtt_reported && crash 3 && wait_for 20 all_in_view 2 1 2
}
check 'latency-crash: two nodes survive a crash, with an RTT above the detection time' \
	latency_crash
latency_join() {
	link_up 3 && add_delay 3 && DETECT_MS=300 node_config 3 3 &&
		wait_for 40 all_in_view 3 1 2 3
}
check 'latency-join: a node is admitted, with an RTT above the detection time' latency_join
check 'the high-latency nodes can be removed' nodes_down

# ---- four nodes ----

group=four
split_2_2() {
	local i
	nodes_up 4 && members four 1 2 3 4 && both_directions block '1 2' '3 4' ||
		return
	for i in 1 2 3 4; do wait_for 10 state "$i" suspended || return; done
	holds_for 2 states suspended 1 2 3 4 && both_directions unblock '1 2' '3 4' ||
		return
	for i in 1 2 3 4; do wait_for 60 log_has "$i" '^resumed' || return; done
	message_arrives 1 1 2 3 4
}
check 'split-2-2: both halves of four nodes are suspended until they merge' split_2_2
kill_bg m1 m2 m3 m4
check 'all four nodes can be removed' nodes_down

# ---- three nodes that are all suspended, and two that resume ----

group=three
# gave_up NODE: succeed if NODE has given up its epoch, and not merely lost its lease.
gave_up() { in_node "$1" gsockctl node show | grep -q '^state *suspended: no quorum'; }
# resume KIND: disconnect all nodes, reconnect nodes 1 and 2, and expect a resume event
# of this KIND. Only one link is restored, so there is no race between links.
resume() {
	local i
	link_cut 1 2 3
	for i in 1 2; do
		wait_for 10 any_suspended "$i" && wait_for 10 gave_up "$i" || return
	done
	link_heal 1 2
	for i in 1 2; do wait_for 20 log_has "$i" "^resumed ($1)" || return; done
	wait_for 10 in_view 2 1 2 && message_arrives 1 1 2 && wait_for 10 in_view 2 1 2
}
three_up() { nodes_up 3 && members three 1 2 3; }
check 'three nodes form a cluster, with a member on each' three_up
check 'members resume with "next view": nothing missed, and a view follows' \
	resume 'next view'
check 'members resume with "same view"' resume 'same view'
kill_bg m1 m2 m3
check 'the three nodes can be removed' nodes_down

# ---- two nodes ----

group=two
split_1_1() {
	nodes_up 2 && members two 1 2 || return
	link_cut 2
	wait_for 6 in_view 1 1 && wait_for 10 state 2 suspended &&
		quorum 1 yes && wait_for 10 quorum 2 no && message_arrives 1 1 || return
	link_heal 2 && wait_for 20 in_view 2 1 2 && log_has 2 '^resumed'
}
check 'split-1-1: of two nodes the senior continues, and the junior is suspended' split_1_1
senior_restart() {
	local n
	n=$(log_count 2 '^resumed')
	kill_bg m1
	reboot 1 2 || return
	wait_for 20 all_in_view 2 1 2 || return
	member 1 m1 two
	wait_for 10 in_view 2 1 2 && [ "$(log_count 2 '^resumed')" -gt "$n" ] &&
		message_arrives 1 1 2
}
check 'senior-restart: two nodes form a new cluster after the senior restarts' \
	senior_restart
kill_bg m1 m2
check 'both nodes can be removed' nodes_down
rm -rf "$dir"
finish
