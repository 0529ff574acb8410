#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A slow replica or client delays only itself, and "gsock store status" names it. The
# replicas are on nodes 1 to 3, a writer is on node 4, and a watcher on node 5.
# `make bench PARTS=faults` has more faults, at higher rates.
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs cgroups, and measures time'
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"
# shellcheck source=selftests/net/lib/slow.sh
. "$(dirname "$0")/../lib/slow.sh"

wrap_disk=1 retain=10000

now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }
store() { on 4 gsock store "$1" conf "${@:2}"; }
kv() { on 4 gsock kv "$1" conf "${@:2}"; }

setup() {
	local i
	DETECT_MS=1200 nodes_up 5 || return
	for i in 1 2 3; do mkdir "$dir/disk$i" && start_replica "$i"; done
	create_store && wait_for 30 serving 1 2 3 && start_writer 4 bench_kv gsock conf 25 64
}

nothing_named() {
	local status
	status=$(store status) && [[ $status != *' has been slow '* ]] && serving 1 2 3
}

# Undo the faults, and set $sequencer and $follower to nodes.
recovers() {
	end_slowness
	wait_for 30 nothing_named && all_in_view 5 4 && sequencer=$(sequencer_host 4) &&
		follower=$((sequencer % 3 + 1))
}

# unnoticed FAULT...: the writer keeps its pace from the start of the fault.
unnoticed() { read_writer && "$@" && pause 2 && writer_kept_pace; }

# named REPLICA CAUSE PATTERN: the text, the JSON and the metrics name it, and no other.
named() {
	local text
	text=$(store status) && echo "$text" || return
	[[ $text =~ r$1\ has\ been\ slow\ for\ [0-9]+\ s:\ $3 ]] &&
		[ "$(grep -c ' has been slow ' <<<"$text")" = 1 ] &&
		shows "\"slow\": *\"$2\"" store status -j &&
		shows "^gsock_store_replica_slow_seconds\{.*replica=\"r$1\",cause=\"$2\"\} [1-9]" \
			store metrics
}

client_named() {
	shows "process ${pid[watcher]} of node n5 has been slow for [0-9]+ s: .* [0-9]{3} ms" \
		store status &&
		shows "\"pid\": *${pid[watcher]}" store status -j &&
		shows '^gsock_store_client_response_seconds\{.*node="n5".*\} 0\.[1-9]' store metrics
}

# gsock-kv(1) allows a second more. The rest is for starting the commands.
lease_ends_on_time() {
	local began
	began=$(now_ms)
	kv put --ttl 2s /leased 1 || return
	poll=0.2 wait_for 30 eval '! kv get /leased' || return
	echo "it has ended after $(($(now_ms) - began)) ms"
	(($(now_ms) - began < 3500))
}

# Each value is the time at which its command was started.
events_are_prompt() {
	local i began
	kv watch -c 5 /event | while read -r _ _ _ began; do
		echo $(($(now_ms) - began))
	done >"$dir/delays" &
	pause 1
	for i in {1..5}; do kv put /event "$(now_ms)" && pause 0.3; done
	wait_for 10 gone $! && cat "$dir/delays" &&
		awk '$1 > 100 { late = 1 } END { exit late || NR != 5 }' "$dir/delays"
}

replaced() {
	read_writer && pause 2 && read_writer || return
	echo "longest pause: $pause_ms ms"
	[ "$(sequencer_host 4)" != "$sequencer" ] && ((pause_ms <= 1500))
}

# A new client begins with a probe, to which only the sequencer replies at once.
distant_followers() {
	local i
	for i in 1 2 3; do ((i == sequencer)) || slow_link "$i" delay 160ms || return; done
	on "$sequencer" gsock kv put conf /distant 1
}

check 'a store serves a writer' setup
check 'without faults, status names nobody' recovers

slow_disk "$sequencer" 1000
check_timing 'a sequencer with a slow disk is replaced within one pause' replaced
check_timing '... and then the writer keeps its pace' unnoticed :
check_timing '... a lease ends on time' lease_ends_on_time
check_timing '... a watch is prompt' events_are_prompt
check_timing '... and status names the disk' \
	wait_for 20 named "$sequencer" disk 'a commit to its disk takes [0-9]{4} ms'
check '... until it is fast again' recovers

check_timing 'a slow link goes unnoticed' unnoticed slow_link "$follower" delay 100ms
check_timing '... and is named' wait_for 20 named "$follower" unknown '.* takes 1[0-9][0-9] ms'
check_timing '... also on its own host' \
	wait_for 20 shows "r$follower has been slow .* unknown" on "$follower" gsock store status conf
check '... until it is fast again' recovers

check_timing 'a slow processor goes unnoticed' unnoticed slow_processor "${pid[replica$follower]}"
check_timing '... and is named' wait_for 20 named "$follower" processor '.* [0-9]+ % of the time'
check '... until it is fast again' recovers

check_timing 'a process that is often blocked goes unnoticed' \
	unnoticed slow_reader "${pid[replica$follower]}"
check_timing '... and is named' wait_for 20 named "$follower" process 'its process is often blocked'
check '... until it is fast again' recovers

check_timing 'a stopped replica goes unnoticed' unnoticed stop_process "${pid[replica$follower]}"
check_timing '... and is named' wait_for 20 named "$follower" silent 'it has not responded'
check '... until it continues' recovers

/bin/nsenter -n/run/netns/n5 gsock kv watch conf /bench/ >/dev/null &
pid[watcher]=$!
check_timing 'a watcher on a slow link goes unnoticed' unnoticed slow_link 5 delay 200ms
check_timing '... and is named' wait_for 20 client_named
check_timing 'the death of its host goes unnoticed' unnoticed unplug 5

sequencer=$(sequencer_host 4)
check 'a new client can write although all followers are distant' distant_followers

end_slowness
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
