#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A node that has only clients receives no multicasts. When it is slow or dies, members
# and other clients go on, until and including the node view that excludes it.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

# result PROGRAM NAME
result() { sed -n "s/.*\\b$2 \\([0-9]*\\).*/\\1/p" "$logs/$1"; }

# start NAME NODE ARGUMENTS...: run paced_member in the background.
start() { launch "$1" "$logs/$1" ip netns exec "n$2" paced_member "${@:3}"; }
ready() { wait_for 10 grep -q ready "$logs/$1"; }

# form CLIENT SENDER READER OTHER: the arguments are places in the node view.
form() {
	DETECT_MS=1200 nodes_up 4 || return
	client=$(node_at "$1") sender=$(node_at "$2") reader=$(node_at "$3") other=$(node_at "$4")
	rm -f "$logs"/*
	start reader "$reader" read g
	wait_for 10 group_has "$reader" g 1
}

link_bytes() { ip -s link show "v$1" | awk '/TX:/ { getline; print $1 }'; }

# Only heartbeats, and the log entries of the sender's join and leave, reach the client.
hears_nothing() {
	local items bytes
	form 3 1 2 0 && start idle "$client" connect g && ready idle || return
	items=$(counter "$client" rx_items) bytes=$(link_bytes "$client")
	start sender "$sender" send g 2 safe 10000 $((200 / scale)) $((1000 * scale))
	wait "${pid[sender]}" || return
	items=$(($(counter "$client" rx_items) - items)) bytes=$(($(link_bytes "$client") - bytes))
	echo "items $items bytes $bytes" >"$logs/received"
	[ "$(result sender delivered)" -ge 190 ] && [ "$items" -le 2 ] &&
		[ "$bytes" -lt $((50000 * scale)) ]
}

slow_down() { tc qdisc add dev "v$1" root netem delay 100ms rate 500kbit; }

# no_pause FAULT PLACES...: the failing client keeps connecting and sending safe messages.
no_pause() {
	local programs=(sender) program
	form "${@:2}" && start failing "$client" visit g 100000 && ready failing || return
	start sender "$sender" send g 2 safe 1000 $((200 / scale)) $((3000 * scale))
	ready sender || return

	# Nobody can connect while the coordinator is dead.
	if [ "$2" != 0 ]; then
		start visitor "$other" visit g $((3000 * scale))
		ready visitor || return
		programs+=(visitor)
	fi

	"$1" "$client" || return
	for program in "${programs[@]}"; do
		wait "${pid[$program]}" && [ "$(result "$program" max_ms)" -le $((50 * scale)) ] ||
			return
	done
	[ "$(result sender delivered)" -ge 590 ] && { [ "$1" != link_cut ] || view_is "$sender" 3; }
}

# run_case CHECK DESCRIPTION COMMAND...: CHECK is check, or check_timing for a latency.
run_case() {
	"$@"
	grep -h 'max_ms\|^items' "$logs"/* | sed 's/^/# /'
	nodes_down
}

run_case check "a client's node receives nothing of 2 MB of multicasts" hears_nothing
run_case check_timing "it dies: no safe message and no other client takes over 50 ms" \
	no_pause link_cut 3 1 2 0
run_case check_timing "it is slow: likewise" no_pause slow_down 1 0 2 3
run_case check_timing "it is the senior node, and dies: no safe message takes over 50 ms" \
	no_pause link_cut 0 2 1 3

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
