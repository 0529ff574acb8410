#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Replace the key ROTATIONS times (2), while all nodes
# send, state transfers follow each other, and 5 % of all packets are lost. No view may
# change, and no message may be lost.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
rotations=${ROTATIONS:-2}
state_bytes=1000000

explain() { tail -n 3 "$dir"/{err,state,donor}; }
nap() { read -rt "$1" _ <>/tmp/sleep.fifo || true; }
epochs() {
	for i in 1 2 3; do in_node $i gsockctl -j node show; done | grep '"epoch"'
}

# feed N: print short, long and fragmented messages at a steady rate, until the file
# "stop" exists. Store their number in the file fedN.
feed() {
	local n=0 size
	until [ -e "$dir/stop" ]; do
		for size in 20 20 20 20 20 20 900 4000; do printf "%${size}d\n" $((++n)); done
		nap 0.2
	done
	echo "$n" >"$dir/fed$1"
}

# Let a new member on node 2 receive the state from node 1, again and again.
transfer() {
	local member
	until [ -e "$dir/stop" ]; do
		: >"$dir/state"
		/bin/nsenter -n/run/netns/n2 state_member copy "$state_bytes" 0 >"$dir/state" 2>&1 &
		member=$!
		wait_for 60 grep -q 'received\|aborted' "$dir/state"
		kill "$member"
		wait "$member"
		tail -n 1 "$dir/state" >>"$dir/transfers"
	done
}

start_load() {
	local i
	change_detect_time 1200 || return
	for i in 1 2 3; do
		# The rate stretches each transfer over several steps.
		tc qdisc add dev "v$i" root netem loss 5% rate 4mbit || return
		{ wait_for 20 test -e "$dir/begin" && feed "$i"; } |
			in_node "$i" member -g load -l "$dir/log$i" -s -f /proc/self/fd/0 \
				-b "$dir/begin" 2>>"$dir/err" &
		wait_for 20 last_view "$dir/log$i" "$i" || return
	done
	in_node 1 state_member copy "$state_bytes" 0 >"$dir/donor" 2>&1 &
	wait_for 20 grep -q initialized "$dir/donor" && touch "$dir/begin" || return
	transfer 2>/dev/null &
	pid[transfer]=$!
	wait_for 20 grep -q receiving "$dir/state"
}

# switch OLD NEW: replace a key on all nodes, each time in another order.
steps=0
switch() {
	local step i
	for step in "add $2" "use $2" "del $1"; do
		steps=$((steps + 1))
		for i in 0 1 2; do
			# shellcheck disable=SC2086
			in_node $(((steps / 2 + i) % 3 + 1)) gsockctl key $step || return
		done
	done
	rm -f "/etc/gsock/keys/$1.key"
	# The only key of all three nodes.
	in_node 1 gsockctl key show | grep -E "^$2 +used +(n. +){5}n.\$"
}

key=$(test_key)
next_key() {
	local old=$key
	key=$(gsockctl key generate) && switch "$old" "$key"
}
rotate() {
	local n
	for n in $(seq "$rotations"); do next_key || return; done
}

messages() { grep '^message' "$dir/log$1"; }
delivered() {
	local i sent
	sent=$(awk '{ n += $1 } END { print n }' "$dir"/fed{1,2,3}) || return
	for i in 1 2 3; do [ "$(messages "$i" | wc -l)" = "$sent" ] || return; done
}
same_messages() {
	wait_for 60 delivered && cmp <(messages 1) <(messages 2) && cmp <(messages 1) <(messages 3)
}
one_view() {
	[ "$(epochs)" = "$before" ] && [ "$(grep -vc '^message' "$dir/log3")" = 1 ] &&
		! grep suspended "$dir"/log?
}
transfers_complete() {
	[ -s "$dir/transfers" ] && ! grep -v "^received $state_bytes\$" "$dir/transfers"
}
# Retransmissions would hide such drops from the other checks.
nothing_dropped() {
	for i in 1 2 3; do
		! in_node "$i" gsockctl counters show | grep -E 'drop_(key|plain|tag)' || return
	done
}

check 'three nodes form a cluster' nodes_up 3
check 'messages and a state transfer are under way' start_load
before=$(epochs)
check "the key is replaced $rotations times" rotate
touch "$dir/stop"
wait "${pid[transfer]}"
check 'all members have read all messages, in the same order' same_messages
check 'no view has changed, and no member was suspended' one_view
check 'each state transfer was completed at the first attempt' transfers_complete
check 'no packet was dropped because of its key' nothing_dropped
echo "# $(messages 1 | wc -l) messages, $(wc -l <"$dir/transfers") transfers"
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
