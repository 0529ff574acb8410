#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The tracepoints group:*, read through tracefs while known things happen.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it traces the kernel'

tracing=/tmp/tracing
mkdir -p $tracing
mount -t tracefs none $tracing
explain() { tail -n 20 $tracing/trace; }

# trace EVENT...: empty the buffer, and record only these events from now on.
trace() {
	printf 'group:group_%s\n' "$@" >"$tracing/set_event"
	echo >"$tracing/trace"
}
traced() { grep -qE " group_$1" "$tracing/trace"; }
count() { grep -cE " group_$1" "$tracing/trace"; }

# start NAME NODE COMMAND...
# The output is emptied first, because the child may do so only after the caller has read it.
start() {
	: >"/tmp/$1.out"
	ip netns exec "n$2" "${@:3}" >"/tmp/$1.out" 2>&1 &
	pid[$1]=$!
}
printed() { grep -q "$2" "/tmp/$1.out"; }

formation() {
	trace ballot
	nodes_up 3 && traced 'ballot: node=[123] ballot=[1-9][0-9]* epoch=0$'
}
check 'ballot: a cluster forms' formation

# ids PATTERN: print what follows the node in the matching events.
ids() { sed -nE "s/.* group_$1 //p" "$tracing/trace"; }
all_delivered() { [ "$(ids 'send: node=1')" = "$(ids "deliver: node=$1")" ]; }
# messages ORDER: send with this order, in a group of the same name.
messages() {
	trace send deliver view
	start reader 2 paced_member read "$1"
	in_node 1 paced_member send "$1" 2 "$1" 100 20 500 &&
		traced "send: node=1 group=$1 sender_node=1 .* dst_port=0 len=100 order=$1 " &&
		wait_for 5 all_delivered 1 && wait_for 5 all_delivered 2 &&
		[ "$(ids 'send: node=1' | sort -u | wc -l)" = "$(count send)" ] &&
		wait_for 5 traced "view: node=2 group=$1 .* members=1 joined=0 left=1\$" &&
		traced "view: node=[12] group=$1 .* members=2 joined=[12] left=0\$" &&
		kill_bg reader
}
check 'send, deliver, view: a message has the same identity on all nodes' messages total
check 'send, deliver, view: so has a best-effort message' messages lossy

retransmitted() {
	awk -v n=$(($(counter 1 tx_retransmits) - $1)) -F 'items=' \
		'/ node=1 to=2 origin=1 / { sum += $2 } END { print sum, n; exit !n || sum != n }' \
		"$tracing/trace"
}
retransmit() {
	local before
	start reader 2 paced_member read loss
	before=$(counter 1 tx_retransmits)
	trace retransmit
	tc qdisc add dev v2 root netem loss 10% &&
		in_node 1 paced_member send loss 2 fifo 1000 200 1000 &&
		tc qdisc del dev v2 root && wait_for 5 retransmitted "$before" && kill_bg reader
}
check 'retransmit: the items add up to the counter' retransmit

stalled() { [ "$(count stall_begin)" = $(($(count stall_end) + $1)) ]; }
# stall NODE: a member on NODE does not read, until it is killed.
stall() {
	trace stall_begin stall_end backpressure
	start idle "$1" idle_member "stall$1"
	start reader 3 paced_member read "stall$1"
	start sender 1 paced_member send "stall$1" 3 total 60000 100 100000
	wait_for 10 traced \
		"backpressure: node=$1 group=stall$1 sender_node=1 .* pid=${pid[idle]} comm=idle_member unread=[1-9]" &&
		wait_for 5 stalled 1 &&
		ids stall_begin: | tail -n 1 | grep "reason=credit blocker=$1\$" || return
	kill_bg idle
	wait_for 5 stalled 0 && kill_bg sender reader
}
check 'stall, backpressure: name the remote node, and the process there' stall 2
check 'stall, backpressure: name a local process' stall 1

transfer() {
	trace transfer
	start donor 1 state_member state 100000 0
	wait_for 10 printed donor initialized || return
	start recipient 2 state_member state 100000 0
	wait_for 10 printed recipient 'received 100000' &&
		[ "$(count 'transfer: node=[12] group=state .* bytes=0 state=accepted')" = 2 ] &&
		wait_for 5 traced 'transfer: node=1 .* donor=1 peer_node=2 bytes=100016 state=confirmed' &&
		wait_for 5 traced 'transfer: node=2 .* donor=0 peer_node=1 bytes=100016 state=confirmed' &&
		kill_bg donor recipient
}
check 'transfer: both ends report the size of the state' transfer

# The send buffer is small, so that it is full before the credit is used up.
silent_node() {
	local wmem=/proc/sys/net/core/wmem_default saved
	saved=$(cat "$wmem")
	echo 8192 >"$wmem"
	start reader 2 paced_member read cut
	start far 3 paced_member read cut
	start sender 1 paced_member send cut 3 total 1000 100 100000
	wait_for 10 printed sender ready
	echo "$saved" >"$wmem"
	trace stall_begin suspect ballot view
	link_cut 3
	wait_for 20 traced 'view: node=1 group=cut .* left=1$' &&
		traced 'stall_begin: node=1 group=cut .* reason=sndbuf blocker=3$' &&
		traced 'suspect: node=[12] suspect=3 reason=timeout silent_ms=[1-9]' &&
		! traced 'suspect: node=[12] suspect=[12]' && traced 'ballot: node=[12] .* epoch=[1-9]'
}
check 'stall, suspect: name the node that has gone silent' silent_node

echo >$tracing/set_event
umount $tracing
finish
