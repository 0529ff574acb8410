#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Virtual synchrony on three nodes: the views and messages that members receive in
# normal operation, and when processes, links and nodes fail.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
sizes='0 1 100 1399 1400 20000 1048576 64 65536'

# member NODE NAME GROUP OPTIONS...: start helpers/member.c in the background, logging
# to $dir/NAME.
member() {
	local node=$1 name=$2 group=$3
	shift 3
	# Remove the log of an earlier member with the same name.
	rm -f "$dir/$name" "$dir/$name".*
	ip netns exec "n$node" member -g "$group" -n "$name" \
		-l "$dir/$name" -t "$dir/$name.time" "$@" 2>"$dir/$name.err" &
	pid[$name]=$!
}

# in_view COUNT NAME...: succeed if the last view of each member has COUNT members.
in_view() {
	local n=$1 name
	shift
	for name in "$@"; do last_view "$dir/$name" "$n" || return 1; done
}

# received NAME COUNT: succeed if the member has received at least COUNT messages.
received() { [ "$(grep -c '^message' "$dir/$1")" -ge "$2" ]; }
log_has() { grep -q "$2" "$dir/$1"; }

# logs_match A B: succeed if the log of B, which joined later, equals the log of A from
# B's first view up to the end of the shorter log.
logs_match() {
	local a=$dir/$1 b=$dir/$2 at n
	at=$(grep -nxF "$(head -n 1 "$b")" "$a" | head -n 1 | cut -d: -f1)
	[ -n "$at" ] || return 1
	tail -n +"$at" "$a" >"$dir/tail"
	n=$(($(wc -l <"$dir/tail") < $(wc -l <"$b") ?
		$(wc -l <"$dir/tail") : $(wc -l <"$b")))
	cmp <(head -n "$n" "$dir/tail") <(head -n "$n" "$b")
}

# same_fifo_order A B: succeed if both members received the messages of each sender in
# the same order. The interleaving of different senders may differ.
same_fifo_order() {
	cmp <(grep '^message' "$dir/$1" | sed 's/^message [^ ]* [0-9]*//' |
		sort -s -k 2,2) \
		<(grep '^message' "$dir/$2" | sed 's/^message [^ ]* [0-9]*//' |
			sort -s -k 2,2)
}

explain() {
	local f i
	for i in 1 2 3; do
		[ -e "/run/netns/n$i" ] && in_node "$i" grep -H -v '^0$' -r \
			"/sys/class/group/node/counters" |
			sed 's,.*/,,' | grep -E 'sus|leases_lost|ballots|nomem|limit' |
			tr '\n' ' ' | sed "s/^/node $i: /;s/\$/\n/"
	done
	for f in "$dir"/*; do
		case $f in *.time | *.err | */tail) continue ;; esac
		echo "${f##*/}: $(wc -l <"$f") lines; $(cat "$f.err" 2>/dev/null)"
		tail -n 2 "$f" | cut -c 1-150
	done
}

# ---- normal operation ----

standalone_node() {
	bridge_up
	link_up 9
	member 9 alone solo -z '10 10' -s
	wait_for 5 received alone 2
}
check 'a node without a bearer forms a single-node cluster immediately' standalone_node
kill_bg alone
ip netns del n9

check 'three nodes form a cluster' nodes_up 3

three_join() { # three_join GROUP OPTIONS...: a, b and c on nodes 1 to 3
	local group=$1
	shift
	member 1 a "$group" "$@"
	wait_for 20 in_view 1 a || return
	member 2 b "$group" "$@"
	wait_for 20 in_view 2 a b || return
	member 3 c "$group" "$@"
	wait_for 20 in_view 3 a b c
}

# all_logs_match COUNT: wait until member a, which joined first, has COUNT messages,
# then compare the logs of a, b and c.
all_logs_match() {
	wait_for 60 received a "$1" && wait_for 20 same_last_line a b c &&
		logs_match a b && logs_match a c && logs_match b c
}
same_last_line() {
	local name first=$1
	for name in "$@"; do
		[ "$(tail -n 1 "$dir/$name")" = "$(tail -n 1 "$dir/$first")" ] ||
			return 1
	done
}

# join_then_send GROUP OPTIONS...: start members a, b and c, which begin to send
# simultaneously after all have joined.
join_then_send() {
	rm -f "$dir/go"
	three_join "$@" -b "$dir/go" && touch "$dir/go"
}
all_received() {
	local name n=$1
	shift
	for name in "$@"; do wait_for 60 received "$name" "$n" || return; done
}
mixed="10 11 12 13 14 $sizes 15 16 17 18 19"

total_order() {
	join_then_send total -s -z "$mixed" -r 4 && all_received 228 a b c &&
		logs_match a b && logs_match a c && logs_match b c
}
check 'total: messages of 0 B to 1 MiB arrive in one order, in the same views' \
	total_order
kill_bg a b c

fifo_order() {
	join_then_send fifo -s -o fifo -z "$mixed" -r 4 && all_received 228 a b c &&
		same_fifo_order a b && same_fifo_order a c
}
check 'fifo: the messages of each sender arrive in the order sent' fifo_order
kill_bg a b c

member_killed() {
	three_join killed -s
	kill_bg b
	wait_for 5 in_view 2 a c && logs_match a c &&
		log_has a 'left 2/[0-9]* (killed by signal 9)'
}
check 'a killed member is removed from the view' member_killed

member_churn() {
	local i n=$((2000 / scale))
	member 2 s churn -s -z '500 1000' -r "$n"
	wait_for 5 received s 10 || return
	for i in 1 2 3 4 5 6; do
		member $((i % 3 + 1)) "j$i" churn -s
		wait_for 10 log_has "j$i" '^view' || return
		[ $((i % 2)) = 0 ] || kill_bg "j$i"
	done
	wait_for 60 received s $((2 * n)) || return
	wait_for 20 same_last_line s j2 j4 j6 || return
	for i in 2 4 6; do logs_match s "j$i" || return; done
	for i in 1 3 5; do logs_match s "j$i" || return; done
}
check 'messages stay in order while other members join and leave' member_churn
kill_bg s j2 j4 j6
kill_bg a c

# ---- flow control ----

slow_consumer() {
	three_join slow -s
	kill -STOP "${pid[b]}"
	member 1 s slow -s -z 100000 -r 40
	# The receive buffer of b holds about 1 MiB, so s runs out of credit.
	wait_for 20 received c 1 || return
	wait_for 5 sender_blocked || return
	member 3 d slow -s
	# A slow consumer must not delay view changes.
	wait_for 10 in_view 5 a c d || return
	kill -CONT "${pid[b]}"
	wait_for 30 received b 40 && wait_for 30 received a 40 && logs_match a b && logs_match a c
}
sender_blocked() {
	[ "$(counter 1 blocked_credit)" -gt 0 ] &&
		[ "$(grep -c '^message' "$dir/a")" -lt 40 ]
}
check 'a slow consumer blocks senders, but not view changes' slow_consumer
kill_bg a b c s d

killed_blocked() {
	three_join blocked -s
	kill -STOP "${pid[b]}"
	member 3 s blocked -s -w -z 100000 -r 100
	wait_for 10 in_view 4 a c || return
	wait_for 10 in_sendmsg s || return
	kill_bg s
	wait_for 5 in_view 3 a c
}
# Succeed if the process is blocked in a send system call.
in_sendmsg() { grep -q 'gsk_send\|sendmsg' "/proc/${pid[$1]}/stack"; }
check 'SIGKILL interrupts a blocked send' killed_blocked
kill -CONT "${pid[b]}"
kill_bg a b c

# ---- link failures ----

cut_off() {
	three_join cut -s
	member 3 d cut -s
	# Member f sends one message when $dir/mark exists, and exits on receiving it.
	member 3 f cut -s -e late -m "$dir/mark"
	wait_for 5 in_view 5 a b c d f || return
	link_cut 3
	wait_for 10 in_view 2 a b || return
	log_has a 'left\( 3/[0-9]* (node down)\)\{3\}$' || return
	wait_for 10 log_has c '^suspended' && wait_for 10 log_has d '^suspended' &&
		wait_for 10 log_has f '^suspended' &&
		in_view 5 c d f && wait_for 10 no ctl 3 group show cut
}
check 'a disconnected node is excluded, and its members are suspended' cut_off
suspended_send() {
	member 3 e cut -s -z 10
	touch "$dir/mark"
	wait_for 5 log_has f.time 'cannot send (EAGAIN)' || return
	# Without a quorum, e cannot join and no message is delivered.
	wait_for 10 eval 'in_node 3 gsockctl node show | grep -q "quorum *no"' &&
		! received e 1 && ! received c 1 && ! received f 1 &&
		in_node 3 gsockctl node show | grep -q 'suspended'
}
check 'without a quorum, send fails with EAGAIN and node show reports the suspension' \
	suspended_send
link_restored() {
	link_heal 3
	wait_for 20 all_in_view 3 1 2 3 || return
	wait "${pid[f]}" || return
	wait_for 10 in_view 5 a b c d e || return
	log_has c '^resumed' && log_has d '^resumed' && log_has f '^resumed' &&
		wait_for 5 received a 2 && logs_match a b &&
		[ "$(grep -c ' 4 bytes ' "$dir/a")" = 1 ]
}
check 'when the link is restored, members resume and pending messages are sent' \
	link_restored
kill_bg a b c d e

rx_dropped() { # asymmetric link: node 3 can send, but not receive
	three_join rxdrop -s
	tc qdisc add dev v3 root netem loss 100%
	wait_for 10 in_view 2 a b || return
	tc qdisc del dev v3 root
	wait_for 30 all_in_view 3 1 2 3 && wait_for 10 in_view 3 a b c && logs_match a b
}
check 'a node that cannot receive is excluded, and rejoins' rx_dropped
tx_dropped() {
	in_node 3 tc qdisc add dev eth0 root netem loss 100%
	wait_for 10 in_view 2 a b || return
	in_node 3 tc qdisc del dev eth0 root
	wait_for 30 all_in_view 3 1 2 3 && wait_for 10 in_view 3 a b c && logs_match a b
}
check 'a node that cannot send is excluded, and rejoins' tx_dropped
kill_bg a b c

# ---- clock jumps, CPU starvation and packet loss ----

clock_jump() {
	local was now
	was=$(epoch 1)
	now=$(date +%s)
	three_join clock -s -z 10 -r 20
	date -s "@$((now + 86400))" && date -s "@$((now - 86400))" || return
	all_logs_match 60 && [ "$(epoch 1)" = "$was" ] && date -s "@$now"
}
check_in_guest 'jumps of the wall clock have no effect' clock_jump
kill_bg a b c
realtime_hogs() { # the module's worker runs only during real-time throttling
	local h n=$((2000 / scale / volume_div))
	three_join hogs -s
	member 2 s hogs -s -z '100 1000' -r "$n"
	# Under PREEMPT_RT the hogs also starve the kernel's timer and RCU threads, so this
	# shell may not wake up: they must end by themselves.
	for h in 1 2; do
		chrt -f 50 sh -c 'ulimit -t 8; while :; do :; done' &
		pid[hog$h]=$!
	done
	wait_for 30 received b $((n / 2))
	kill_bg hog1 hog2
	wait_for 30 all_in_view 3 1 2 3 && wait_for 60 received a $((2 * n)) &&
		wait_for 20 same_last_line a b c s && logs_match a b && logs_match a c
}
check_in_guest 'real-time processes on all CPUs do not affect the delivery order' \
	realtime_hogs
kill_bg a b c s

# netem_on ARGS...: apply these netem options to every link, in both directions.
netem_on() {
	local i
	for i in 1 2 3; do
		tc qdisc replace dev "v$i" root netem "$@" limit 100000
		in_node "$i" tc qdisc replace dev eth0 root netem "$@" \
			limit 100000
	done
}
netem_off() {
	local i
	for i in 1 2 3; do
		tc qdisc del dev "v$i" root
		in_node "$i" tc qdisc del dev eth0 root
	done
}
logs_match_with_loss() {
	three_join "$1" -s -z "$sizes" -r 2 && all_logs_match 54
}
# The host may pause an emulated guest for longer than a heartbeat interval, which combined
# with packet loss could cause a false suspicion. The loss tests are about retransmission, not
# failure detection, so they use a longer time.
check 'the detection time can be raised' change_detect_time 2000
netem_on loss 10%
check 'members agree with 10 % loss of GSO packets' logs_match_with_loss loss
kill_bg a b c
for i in 1 2 3; do
	ip link set "v$i" gso_max_segs 1
	ip -n "n$i" link set eth0 gso_max_segs 1
done
netem_on loss 10% duplicate 5% delay 1ms reorder 10%
check 'members agree with datagram loss, duplication and reordering' \
	logs_match_with_loss single
netem_off
check 'and lowered again' change_detect_time 600
kill_bg a b c

# ---- nodes that leave and join ----

goodbye() {
	three_join bye -s
	in_node 3 gsockctl bearer del "$(addr 3)" || return
	wait_for 10 in_view 2 a b && log_has a 'left 3/[0-9]* (node left)' && logs_match a b
}
check 'a node leaves cleanly when its last bearer is deleted' goodbye
bearer_restored() {
	in_node 3 gsockctl bearer add "$(addr 3)" &&
		wait_for 20 all_in_view 3 1 2 3 && wait_for 10 in_view 3 a b c
}
check 'the node rejoins when a bearer is added' bearer_restored
# Node 3 leaves and rejoins twice while member c is stopped. Afterwards c must still
# receive the messages that were queued before.
unread_survives_rejoins() {
	local i
	kill -STOP "${pid[c]}"
	member 1 s bye -s -z 100 -r 5
	wait_for 10 in_view 4 a b s && wait_for 10 received a 5 || return
	for i in 1 2; do
		in_node 3 gsockctl bearer del "$(addr 3)" || return
		wait_for 20 in_view 3 a b s || return
		in_node 3 gsockctl bearer add "$(addr 3)" || return
		wait_for 90 in_view 4 a b s || return
	done
	kill -CONT "${pid[c]}"
	wait_for 10 received c 5 && wait_for 10 in_view 4 c || return
	[ "$(grep -c '^suspended' "$dir/c")" = 3 ] &&
		[ "$(grep -c '^resumed' "$dir/c")" = 3 ]
}
check 'unread messages survive two rejoins of their node' unread_survives_rejoins
kill_bg s

netns_deleted() {
	ip netns del n3
	# The socket of c holds a reference to the namespace.
	wait_for 5 in_view 3 a b || return
	kill_bg c
	wait_for 10 in_view 2 a b && wait_for 20 all_in_view 2 1 2
}
check 'an open socket keeps a deleted namespace in the cluster' netns_deleted
link_up 3
check 'a replacement node is configured' node_config 3 3
check 'the replacement node is admitted' wait_for 60 all_in_view 3 1 2 3
kill_bg a b

duplicate_node_id() {
	link_up 4 && use_key 4 || return
	in_node 4 gsockctl node set id 2 cluster test bootstrap-expect 3 || return
	in_node 4 gsockctl peer add "$(addr 1)" || return
	in_node 1 gsockctl peer add "$(addr 4)" || return
	in_node 4 gsockctl bearer add "$(addr 4)" || return
	wait_for 10 id_refused && all_in_view 3 1 2 3 &&
		[ "$(counter 1 drop_dup_id)" -gt 0 ]
}
id_refused() { in_node 4 gsockctl node show | grep -q "another node has this node's id"; }
member 1 a dup -s
wait_for 5 log_has a '^view'
check 'a node with a duplicate ID is refused, and reports the reason' duplicate_node_id
other_cluster() {
	local before
	before=$(counter 1 drop_cluster)
	in_node 4 gsockctl node set id 4 cluster other || return
	wait_for 10 counter_exceeds "$before" drop_cluster && all_in_view 3 1 2 3
}
counter_exceeds() { [ "$(counter 1 "$2")" -gt "$1" ]; }
check 'packets of another cluster are dropped and counted' other_cluster
ip netns del n4
in_node 1 gsockctl peer del "$(addr 4)"
kill_bg a
check 'all nodes can be removed' nodes_down

# ---- IPv6, and a small MTU ----

export IPV=6
check 'three nodes form a cluster over IPv6, with an MTU of 1280' nodes_up 3 1280
small_mtu() { three_join six -s -z "$sizes" -r 2 && all_logs_match 54; }
check 'all members receive messages of 0 B to 1 MiB in one order' small_mtu
kill_bg a b c
check 'the IPv6 nodes can be removed' nodes_down
rm -rf "$dir"
finish
