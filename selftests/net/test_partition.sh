#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Partitions, bad cables, and nodes that flap or restart. Checks which nodes go
# on and which are suspended, and that all are in one view again soon. The name
# of each check begins with that of its scenario in the simulator
# (selftests/sim/scenarios/basic.c). Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
dir=$(mktemp -d)

# member NODE NAME GROUP OPTIONS...: starts a member in the background. Its log
# is $dir/NAME.
member() {
	local node=$1 name=$2 group=$3
	shift 3
	rm -f "$dir/$name" "$dir/$name".*
	ip netns exec "n$node" member -g "$group" -n "$name" -l "$dir/$name" \
		-t "$dir/$name.time" -s "$@" 2>"$dir/$name.err" &
	pid[$name]=$!
}

# members GROUP NODE...: starts member m1 on node 1 and so on, and waits until
# all are in one view.
members() {
	local group=$1 i
	shift
	for i in "$@"; do member "$i" "m$i" "$group"; done
	wait_for 20 in_view $# "$@"
}

# views HOW_MANY NODE...: the last view of the member on each of these nodes has
# so many members.
in_view() {
	local n=$1 i
	shift
	for i in "$@"; do last_view "$dir/m$i" "$n" || return; done
}
log_has() { grep -q "$2" "$dir/m$1"; }
log_count() { grep -c "$2" "$dir/m$1"; }
# outs NODE...: how often the members on these nodes were suspended.
suspensions() {
	local i
	for i in "$@"; do cat "$dir/m$i"; done | grep -c '^suspended'
}
# away NODE...: a member on one of these nodes is suspended, and not resumed since.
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
epoch() { in_node "$1" gsockctl -d node show | awk '$1 == "epoch" { print $2 }'; }
ballots() {
	local i sum=0
	for i in "$@"; do
		sum=$((sum + $(in_node "$i" gsockctl -j node show |
			sed -n 's/.*"ballots": *\([0-9]*\).*/\1/p')))
	done
	echo "$sum"
}

# stays SECONDS COMMAND...: the command succeeds all that time.
holds_for() {
	local t=$1
	shift
	! wait_for "$t" negate "$@"
}
negate() { ! "$@"; }

# flows FROM NODE...: a new member on node FROM sends a message, and the members
# on all these nodes get it.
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

# lose FROM 'TO...' ...: packets from node FROM to these nodes get lost.
# keep FROM 'TO...' ...: they arrive again.
# All pairs change in one step, so that no node is left out since only half of
# it is done. The bridge drops the packets: as with a bad cable, no node gets an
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

# both_ways lose|keep 'NODE...' 'NODE...' ...: the same for each node of the
# first list and each of the second, in both directions.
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

# scenario NAME COMMAND...: a check. If it fails all links are repaired for the
# next one.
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

# ---- five nodes: links ----

group=five
check 'five nodes form a cluster' nodes_up 5
check 'the members on them are in one view' members five 1 2 3 4 5

others() {
	local i
	for i in 1 2 3 4 5; do [ "$i" = "$1" ] || echo "$i"; done
}

# left_out NODE WAS: this node is suspended; the others form a view and stay in
# it. They have begun at most six ballots more than WAS.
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

bad_cable() {
	local was
	was=$(ballots 1 2 3 5)
	both_directions block 2 4 && excluded 4 "$was" && message_arrives 1 1 2 3 5 &&
		both_directions unblock 2 4 && all_recovered
}
scenario 'bad-cable: of two that do not reach each other the junior is left out' \
	bad_cable

asymmetric() {
	local was
	was=$(ballots 1 2 4 5)
	block 2 3 && excluded 3 "$was" && unblock 2 3 && all_recovered
}
scenario 'asymmetric: the junior is left out, too, when one direction is lost' \
	asymmetric

# Node 1 is the most senior one, and does not reach nodes 2 and 3. It is left
# out, and not those two.
bad_senior() {
	local was
	was=$(ballots 2 3 4 5)
	both_directions block 1 '2 3' && excluded 1 "$was" &&
		both_directions unblock 1 '2 3' && all_recovered
}
scenario 'bad-senior: a senior node that does not hear two others is left out' \
	bad_senior

# Of each two neighbours in a ring one does not hear the other, so no three
# nodes hear each other. No node goes on, all members are told, and there are no
# ballots without end. (A node may have been left out before the last link was
# bad: it is joining.)
p3_one_way() {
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
scenario 'p3-one-way: no node goes on where no three hear each other' p3_one_way

# Only node 1 hears node 5. Node 5 is left out, and no other one.
p7_drop() {
	local was out
	was=$(ballots 1 2 3 4)
	out=$(suspensions 1 2 3 4)
	block 5 '2 3 4' && excluded 5 "$was" && [ "$(suspensions 1 2 3 4)" = "$out" ] &&
		unblock 5 '2 3 4' && all_recovered
}
scenario 'p7-drop: only the node that three others do not hear is left out' p7_drop

# Node 5 comes and goes until it takes more than 4 s to let it in, since it has
# to wait longer each time. Without that rule it takes about a second, and more
# in a slow guest.
flapping() {
	local out start elapsed=0 round=0
	out=$(suspensions 1 2 3 4)
	kill_bg m5
	while [ $elapsed -lt $((4000 * scale)) ]; do
		round=$((round + 1))
		[ $round -le 6 ] || return
		link_cut 5
		wait_for 6 all_in_view 4 1 2 3 4 || return
		link_heal 5
		start=${EPOCHREALTIME/./}
		wait_for 60 all_in_view 5 1 2 3 4 5 || return
		elapsed=$(((${EPOCHREALTIME/./} - start) / 1000))
		echo "# back after $elapsed ms"
	done
	message_arrives 2 2 3 4 && [ "$(suspensions 1 2 3 4)" = "$out" ]
}
scenario 'flapping: a node that comes and goes has to wait, the others do not' \
	flapping

# ---- five nodes: parts ----

restart_members() {
	local i
	for i in 1 2 3 4 5; do kill_bg "m$i"; done
	group=$1
	members "$1" 1 2 3 4 5
}

# The members on all these nodes have the same last view, with the same list.
one_last_view() {
	local i
	[ "$(for i in "$@"; do grep '^view' "$dir/m$i" | tail -n 1; done |
		sed 's/ joined.*//; s/ left.*//' | sort -u | wc -l)" = 1 ]
}

p5_merge() {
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
scenario 'p5-merge: two of five are suspended, and come back together' p5_merge

p14_merge() {
	local i
	restart_members parts || return
	both_directions block '1 4' '2 5' 3 '1 2 4 5' || return
	for i in 1 2 3 4 5; do wait_for 10 log_has "$i" '^suspended' || return; done
	both_directions unblock '1 4' '2 5' 3 '1 2 4 5' && all_recovered ||
		return
	for i in 1 2 3 4 5; do log_has "$i" '^resumed' || return; done
	message_arrives 2 1 2 3 4 5
}
scenario 'p14-merge: three parts without a quorum form one view again' p14_merge

all_apart() {
	local i
	link_cut 1 2 3 4 5
	for i in 1 2 3 4 5; do wait_for 10 state "$i" suspended || return; done
	link_heal 1 2 3 4 5
	all_recovered && message_arrives 3 1 2 3 4 5
}
scenario 'all-apart: five single nodes are suspended, and form one view again' \
	all_apart

# ---- five nodes: each part goes on by itself ----

set_policy() {
	local i
	for i in 1 2 3 4 5; do
		in_node "$i" gsockctl node set partition "$1" || return
	done
	for i in 1 2 3 4 5; do wait_for 10 quorum "$i" "$2" || return; done
	all_recovered
}
check 'policy none: no quorum is needed' set_policy none none

none_split() {
	restart_members split && both_directions block '1 2 3' '4 5' || return
	wait_for 10 all_in_view 3 1 2 3 && wait_for 10 all_in_view 2 4 5 &&
		wait_for 10 in_view 3 1 2 3 && wait_for 10 in_view 2 4 5 &&
		[ "$(epoch 1)" != "$(epoch 4)" ] && message_arrives 1 1 2 3 &&
		message_arrives 4 4 5 && log_has 4 ' left .*1/[0-9]* (node down)' &&
		log_has 5 ' left .*1/[0-9]* (node down)' &&
		log_has 1 ' left .*5/[0-9]* (node down)'
}
scenario 'none-split: both parts go on, each by itself' none_split

# Only nodes 1 and 4 hear each other, one of each part. Neither part can take in
# the node of the other.
none_bridge() {
	local a b
	both_directions unblock 1 4 || return
	a=$(epoch 1)
	b=$(epoch 4)
	holds_for 3 states normal 1 2 3 4 5 &&
		[ "$(epoch 1)" = "$a" ] && [ "$(epoch 4)" = "$b" ]
}
scenario 'none-bridge: parts do not merge when one node of each hears the other' \
	none_bridge
none_merge() {
	local out
	out=$(suspensions 1 2 3)
	both_directions unblock 1 5 '2 3' '4 5' && all_recovered &&
		[ "$(suspensions 1 2 3)" = "$out" ] && message_arrives 4 1 2 3 4 5
}
scenario 'none-split: the smaller part joins the larger one' none_merge
check 'policy primary: a quorum is needed again' set_policy primary yes
for i in 1 2 3 4 5; do kill_bg "m$i"; done

# ---- five nodes: crashes ----

# crash NODE...: these nodes go without a goodbye.
# boot NODE HOW_MANY: starts a node, as a new incarnation.
# reboot NODE HOW_MANY: both.
crash() {
	local i
	link_cut "$@" && for i in "$@"; do ip netns del "n$i" || return; done
}
boot() { link_up "$1" && node_config "$1" "$2"; }
reboot() { crash "$1" && boot "$1" "$2"; }

p4_reform() {
	local i
	group=reform
	members reform 1 2 3 || return
	for i in 1 2 3 4 5; do
		tc -n "n$i" qdisc add dev eth0 root netem loss 5% || return
	done
	crash 4 5 && wait_for 6 all_in_view 3 1 2 3 &&
		! log_has 1 '^suspended' && message_arrives 1 1 2 3 || return
	for i in 1 2 3; do tc -n "n$i" qdisc del dev eth0 root || return; done
	boot 4 5 && boot 5 5 && wait_for 60 all_in_view 5 1 2 3 4 5
}
scenario 'p4-reform: three go on when two die at once, though packets are lost' \
	p4_reform

# tries BALLOTS NODE...: these nodes have begun more than BALLOTS. The next
# ballot is to let the newcomer in, and then it dies: while it joins, or just
# after.
more_ballots() {
	local n=$1
	shift
	[ "$(ballots "$@")" -gt "$n" ]
}
p6_join_crash() {
	local i n rest
	for i in 5 4; do
		rest=$(others "$i")
		crash "$i" || return
		# shellcheck disable=SC2086
		wait_for 6 all_in_view 4 $rest && n=$(ballots $rest) || return
		echo "node $i is to be let in"
		# shellcheck disable=SC2086
		boot "$i" 5 && wait_for 40 more_ballots "$n" $rest && crash "$i" ||
			return
		echo "it died"
		# shellcheck disable=SC2086
		wait_for 6 all_in_view 4 $rest && ! log_has 1 '^suspended' ||
			return
		echo "it is to come back"
		boot "$i" 5 && wait_for 60 all_in_view 5 1 2 3 4 5 || return
	done
	message_arrives 1 1 2 3
}
scenario 'p6-join-crash: the others go on when a newcomer dies' p6_join_crash

total_failure() {
	local i
	for i in 1 2 3; do kill_bg "m$i"; done
	crash 1 2 3 4 5 || return
	for i in 1 2; do boot "$i" 5 || return; done
	wait_for 10 states joining 1 2 && holds_for 3 states joining 1 2 || return
	for i in 3 4 5; do boot "$i" 5 || return; done
	wait_for 20 all_in_view 5 1 2 3 4 5
}
check 'total-failure: when all have died two of five form no cluster, five do' \
	total_failure
check 'all five nodes can be removed' nodes_down

# ---- three nodes ----

group=three
p7_restarts() {
	nodes_up 3 && members three 2 3 || return
	for _ in 1 2 3; do
		reboot 1 3 || return
		holds_for 1 states '\(normal\|changing\)' 2 3 || return
		message_arrives 3 2 3 || return
		wait_for 40 all_in_view 3 1 2 3 || return
	done
	! log_has 2 '^suspended' && ! log_has 3 '^suspended'
}
check 'p7-restarts: two of three go on while the third restarts several times' \
	p7_restarts
kill_bg m2 m3
check 'all three nodes can be removed' nodes_down

# Nodes 1 and 2 are in a view. Node 2 restarts, and forms a cluster with node 3.
# Node 1 must not go on besides.
two_primaries() {
	local i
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
check 'two-primaries: half of a view does not go on beside a new cluster' \
	two_primaries
check 'these three can be removed, too' nodes_down

# An answer takes 700 ms, longer than the detection time of 300 ms.
add_delay() {
	local i
	for i in "$@"; do
		tc -n "n$i" qdisc add dev eth0 root netem limit 10000 \
			delay $((350 * scale))ms || return
	done
}
rtt_reported() {
	in_node 1 gsockctl node show |
		grep -q "^state *normal: the round-trip time exceeds the detection timeout of $((300 * scale)) ms: [0-9]* ms to node [23] "
}
slow_death() {
	nodes_up 3 && add_delay 1 2 3 && set_detect_time 1 300 && set_detect_time 2 300 &&
		wait_for 20 rtt_reported && crash 3 && wait_for 20 all_in_view 2 1 2
}
check 'slow-death: two go on when one dies, though packets take long' slow_death
slow_join() {
	link_up 3 && add_delay 3 && node_config 3 3 && set_detect_time 3 300 &&
		wait_for 40 all_in_view 3 1 2 3
}
check 'slow-join: a newcomer is let in though packets take long' slow_join
check 'nodes far away can be removed' nodes_down

# ---- four nodes ----

group=four
halved() {
	local i
	nodes_up 4 && members four 1 2 3 4 && both_directions block '1 2' '3 4' ||
		return
	for i in 1 2 3 4; do wait_for 10 state "$i" suspended || return; done
	holds_for 2 states suspended 1 2 3 4 && both_directions unblock '1 2' '3 4' ||
		return
	for i in 1 2 3 4; do wait_for 60 log_has "$i" '^resumed' || return; done
	message_arrives 1 1 2 3 4
}
check 'four-halved: of four nodes neither half goes on; together they do' halved
kill_bg m1 m2 m3 m4
check 'all four nodes can be removed' nodes_down

# ---- three nodes that all stop, and two that go on ----

group=three
# resume HOW: all nodes are cut off, then nodes 1 and 2 meet again. So there is only one
# link that comes back, and no race between several.
resume() {
	local i
	link_cut 1 2 3
	for i in 1 2; do wait_for 10 any_suspended "$i" || return; done
	link_heal 1 2
	for i in 1 2; do wait_for 20 log_has "$i" "^resumed ($1)" || return; done
	wait_for 10 in_view 2 1 2 && message_arrives 1 1 2 && wait_for 10 in_view 2 1 2
}
three_up() { nodes_up 3 && members three 1 2 3; }
check 'three nodes form a cluster, with a member on each' three_up
check 'members are told that they missed nothing, and that a view follows' \
	resume 'next view'
check 'members are told that they go on in the same view' resume 'same view'
kill_bg m1 m2 m3
check 'the three nodes can be removed' nodes_down

# ---- two nodes ----

group=two
two_tie() {
	nodes_up 2 && members two 1 2 || return
	link_cut 2
	wait_for 6 in_view 1 1 && wait_for 10 state 2 suspended &&
		quorum 1 yes && quorum 2 no && message_arrives 1 1 || return
	link_heal 2 && wait_for 20 in_view 2 1 2 && log_has 2 '^resumed'
}
check 'two-tie: of two nodes the senior goes on, the junior is suspended' \
	two_tie
senior_reboots() {
	local n
	n=$(log_count 2 '^resumed')
	kill_bg m1
	reboot 1 2 || return
	wait_for 20 all_in_view 2 1 2 || return
	member 1 m1 two
	wait_for 10 in_view 2 1 2 && [ "$(log_count 2 '^resumed')" -gt "$n" ] &&
		message_arrives 1 1 2
}
check 'senior-reboots: both form a new cluster when the senior has restarted' \
	senior_reboots
kill_bg m1 m2
check 'both nodes can be removed' nodes_down
rm -rf "$dir"
finish
