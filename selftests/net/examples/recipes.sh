#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The recipes of group-examples(7) keep their guarantees, and the variants of recipe_mutants.txt do
# not. A scenario takes the program as its argument. It returns VIOLATED if a guarantee does not
# hold, and 1 for any other failure, which therefore cannot pass for the failure of a variant.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
PATH+=:/root/recipe-mutants
cd "$tmp" || exit

readonly VIOLATED=3
readonly DELAY=250ms
# The slow link needs the module's default.
DETECT_MS=1200

explain() { tail -v -n 8 ./*.out; }

# start NODE COMMAND...: run COMMAND in place of the node's earlier one, with an open input.
start() {
	kill_bg "$1"
	rm -f "$1.in" && mkfifo "$1.in" || return
	{ /bin/nsenter "-n/run/netns/n$1" "${@:2}" <&0 & } <>"$1.in" >>"$1.out" 2>&1
	pid[$1]=$!
}

signal() { kill "-$1" "${pid[$2]}"; }
is_stopped() { [[ $(<"/proc/${pid[$1]}/stat") == *') T '* ]]; }
members() { poll=0.2 wait_for 30 group_has "${2:-1}" "$group" "$1"; }
slow() { tc qdisc replace dev "v$1" root netem delay "$DELAY" limit 100000; }
fast() { tc qdisc del dev "v$1" root 2>/dev/null; }
heal() { link_heal 1 2 3 && poll=0.5 wait_for 60 all_in_view 3 1 2 3; }

# scenario FUNCTION PROGRAM: run it with a new group and a whole cluster.
scenario() {
	local node

	kill_bg 1 2 3
	for node in 1 2 3; do fast "$node"; done
	rm -f ./*.out database
	group=recipe$tests program=$2
	heal && "$1"
}

# compare TEXT FUNCTION RECIPE VARIANT
compare() {
	check "$1" verbosely scenario "$2" "$3"
	check "... unlike $4" verbosely exits "$VIOLATED" scenario "$2" "$4"
}

# ---- dividing work ----

worker() { start "$1" "$program" "$group" "$period_ms"; }
workers() { worker 1 && members 1 && worker 2 && members 2 && worker 3 && members 3; }

# works NODE: wait for a further job.
works() {
	local before now
	mapfile before <"$1.out"
	wait_for 30 has_run_more "$1"
}
has_run_more() { mapfile now <"$1.out" && ((${#now[@]} > ${#before[@]})); }

# The current time within the period.
phase_ms() { echo $((${EPOCHREALTIME/./} / 1000 % period_ms)); }
pause_until_phase() {
	local ms=$((($1 - $(phase_ms) + period_ms) % period_ms))
	pause "$((ms / 1000)).$(printf %03d $((ms % 1000)))"
}

no_job_twice() {
	local twice
	twice=$(grep -h '^period' ./*.out | sort | uniq -d | wc -l)
	echo "$(cat ./*.out | grep -c '^period') runs, $twice jobs twice"
	[ "$twice" = 0 ] || return "$VIOLATED"
}

# Each node is slow in its turn, while the workers on the other two are restarted.
restarts() {
	local period_ms=100 late node

	workers && works 3 || return
	for late in 1 2 3; do
		slow "$late" || return
		for node in 1 2 3; do
			[ "$node" = "$late" ] || { worker "$node" && works "$node" && pause 1; } || return
		done
		fast "$late"
	done
	no_job_twice
}

# The announcer wakes up after the others have replaced it, and its node has returned.
paused_announcer() {
	local period_ms=100

	workers && works 3 && signal STOP 1 && link_cut 1 && members 2 2 && works 2 && heal &&
		signal CONT 1 && members 3 && works 1 && pause 1 && no_job_twice
}

paused_worker() {
	local period_ms=100 last counts

	workers && works 3 && signal STOP 3 && pause 3 && signal CONT 3 && pause 1 || return
	# The workers go on meanwhile, so the last periods may be incomplete.
	last=$(tail -n 1 3.out | cut -d ' ' -f 2)
	counts=$(cat ./*.out | awk -v last="$last" '$2 < last - 5 { n[$2]++ }
		END { for (period in n) print n[period] }')
	[ "$(sort -u <<<"$counts")" = 12 ] && no_job_twice
}

# The announcer is cut off just before a period, and replaced within that period. It runs on the
# sequencer's node, which needs no other for a total order.
isolated_announcer() {
	local period_ms=5000 sequencer other

	sequencer=$(node_at 0) other=$(node_at 1)
	worker "$sequencer" && members 1 && worker "$other" && works "$other" &&
		pause_until_phase 4700 && link_cut "$sequencer" && works "$other" && no_job_twice
}

restart_of_all() {
	local period_ms=5000

	workers && works 3 && pause_until_phase 500 && kill_bg 1 2 3 && workers && works 3 &&
		no_job_twice
}

# ---- invalidating a cache ----

max_age_ms=600000

enter() { echo "$2" 1<>"$1.in"; }

# has NODE PATTERN: match a line of the output. Polling with grep would take most of the test's time.
has() {
	local line
	while IFS= read -r line; do [[ ! $line =~ ^$2$ ]] || return 0; done <"$1.out"
	return 1
}

# instance NODE [PROGRAM]
instance() {
	: >"$1.out"
	start "$1" "${2:-$program}" "$group" database "$max_age_ms" && wait_for 30 has "$1" connected
}

# request NODE TEXT, answered NODE KEY: the output keeps only what follows the last request.
request() { : >"$1.out" && enter "$@"; }
answered() { wait_for 30 has "$1" "$2 is .*"; }
ask() { request "$1" "get $2" && answered "$1" "$2"; }
writes() { request "$1" "set $2 $3" && wait_for 30 has "$1" "$2 is set to $3"; }

# caches NODE KEY VALUE: the node answers from its cache, unless a view has just emptied it.
is_cached() { ask "$1" "$2" && has "$1" "$2 is $3 \(cached\)"; }
caches() { wait_for 30 is_cached "$@"; }

# is_fresh NODE KEY VALUE: judge the answer to the last request.
is_fresh() {
	answered "$1" "$2" || return
	has "$1" "$2 is $3( \(cached\))?" || { echo "stale: $(<"$1.out")" && return "$VIOLATED"; }
}
reads() { request "$1" "get $2" && is_fresh "$@"; }

# The writer is on node 1, and the reader on node 2.
writer_and_reader() { instance 1 cache-stopping && instance 2; }

# Each node is slow in its turn. Another is restarted, and then each node writes once.
cache_restarts() {
	local late writer node value=0

	instance 1 && instance 2 && instance 3 || return
	for late in 1 2 3; do
		slow "$late" && instance $((late % 3 + 1)) || return
		for writer in "$late" $((late % 3 + 1)) $(((late + 1) % 3 + 1)); do
			for node in 1 2 3; do caches "$node" 0 "$value" || return; done
			writes "$writer" 0 $((++value)) || return
			for node in $late 1 2 3; do reads "$node" 0 "$value" || return; done
		done
		fast "$late"
	done

	kill_bg 1 2 3
	instance 1 && reads 1 0 "$value"
}

# The writer's link is slow, so it writes before it has read the view with the new reader.
new_reader() {
	instance 3 && instance 1 && slow 1 && instance 2 && ask 2 0 && writes 1 0 7 && reads 2 0 7
}

# stops_writing KEY: the writer stops in the middle of a write, while the reader has the old value.
stops_writing() {
	writer_and_reader && caches 2 "$1" 0 && request 1 "set $1 7" && wait_for 30 is_stopped 1
}
killed_writer() { stops_writing 1 && kill_bg 1 && members 1 2 && reads 2 1 7; }
isolated_writer() { stops_writing 1 && link_cut 1 && members 1 2 && reads 2 1 7; }

# The write follows the view that reports its author's departure, and that author never returns.
late_write() {
	local max_age_ms=5000

	stops_writing 2 && link_cut 1 && members 1 2 && caches 2 2 0 && signal CONT 1 &&
		wait_for 30 test -s database && kill_bg 1 && pause 5 && reads 2 2 7
}

# The writer is cut off before it can send the invalidation, and completes the write on its return.
returning_writer() {
	stops_writing 2 && link_cut 1 && members 1 2 && caches 2 2 0 && signal CONT 1 && pause 1 &&
		! has 1 '2 is set .*' && heal && wait_for 30 has 1 '2 is set to 7' && reads 2 2 7
}

# The write ends only when the entry of the paused reader has expired.
paused_reader() {
	local max_age_ms=5000

	writer_and_reader && caches 2 0 0 && signal STOP 2 && writes 1 0 7 && request 2 'get 0' &&
		signal CONT 2 && is_fresh 2 0 7
}

# The reader wakes up with a request in its input, and the suspension in its socket.
paused_isolated_reader() {
	writer_and_reader && caches 2 0 0 && signal STOP 2 && link_cut 2 && writes 1 0 7 &&
		request 2 'get 0' && signal CONT 2 && is_fresh 2 0 7 || return
	writes 1 0 8 && reads 2 0 8 && request 2 'set 0 9' && wait_for 30 has 2 '0 is not set.*'
}

# The reader has read the old value from the database, and not yet stored it, when the
# invalidation arrives.
racing_read() {
	writer_and_reader && request 2 'get 3' && wait_for 30 is_stopped 2 && request 1 'set 3 7' &&
		pause 1 && signal CONT 2 && wait_for 30 has 1 '3 is set to 7' && answered 2 3 &&
		reads 2 3 7
}

check 'three nodes form a cluster' nodes_up 3 || finish

compare 'no job runs twice if the announcer is cut off' isolated_announcer \
	scheduler scheduler-unsafe
compare 'nor at restarts beside a slow link' restarts scheduler scheduler-by-view
compare 'nor when all members restart' restart_of_all scheduler scheduler-forgetful
check 'nor when a paused announcer is replaced' scenario paused_announcer scheduler
check 'a paused worker runs its jobs late, and loses none' scenario paused_worker scheduler

compare 'no read is stale at restarts beside a slow link' cache_restarts cache cache-hasty
check 'nor at a member that has just joined' scenario new_reader cache
compare 'nor after a writer is killed before its invalidation' killed_writer cache cache-trusting
compare 'nor after it is cut off there' isolated_writer cache cache-trusting
check 'nor after it has returned' scenario returning_writer cache
check 'nor at a paused reader' scenario paused_reader cache
compare 'nor if that reader is also cut off' paused_isolated_reader cache cache-inattentive
compare 'nor after a read that races with an invalidation' racing_read cache-stopping cache-racing
compare 'an entry that nobody invalidates expires' late_write cache cache-immortal
finish
