#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The scripts of tools/bpftrace, run by the host's bpftrace, must find a known delay and
# a known stall.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it traces the kernel'

report=/tmp/bpftrace.out
# start NAME NODE COMMAND...
start() {
	ip netns exec "n$2" "${@:3}" >/dev/null 2>&1 &
	pid[$1]=$!
}
# bpftrace runs BEGIN before it attaches the other probes, but prints its output after.
attach() {
	bpftrace "/root/$1" >"$report" 2>&1 &
	pid[bpftrace]=$!
	wait_for 300 grep -E '^Tracing|ERROR' "$report"
	! grep ERROR "$report"
}
detach() {
	kill -TERM "${pid[bpftrace]}"
	wait "${pid[bpftrace]}"
}
show() { sed 's/^/# /' $report; }

check 'three nodes form a cluster' nodes_up 3

# buckets GROUP: print the lower bound and the count of each bucket that is not empty.
buckets() {
	sed -n "/^@usecs\[$1\]/,/^\$/p" "$report" | tr -d '[,)' | awk '/\|/ && $3 { print $1, $3 }'
}
# Everything that node 2 receives is 20 ms late, which only safe messages wait for.
latency() {
	local safe
	start safe 2 paced_member read safe
	start fifo 2 paced_member read fifo
	attach latency.bt && tc qdisc add dev v2 root netem delay 20ms &&
		safe=$(in_node 1 paced_member send safe 2 safe 100 10 3000) &&
		in_node 1 paced_member send fifo 2 fifo 100 10 3000 &&
		tc qdisc del dev v2 root && detach || return
	[[ $safe =~ sent\ ([0-9]+) ]] && [ "$(buckets safe)" = "16K ${BASH_REMATCH[1]}" ] &&
		[ -n "$(buckets fifo)" ] && ! buckets fifo | grep '[KM]'
}
check 'latency.bt: a delay of 20 ms shows in safe messages, and not in FIFO ones' latency
show

# A member on node 2 does not read. It is killed three seconds after it is first named.
stalls() {
	local line us
	attach stalls.bt || return
	start idle 2 idle_member jobs
	start reader 3 paced_member read jobs
	start sender 1 paced_member send jobs 3 total 60000 100 100000
	line="jobs: idle_member (pid ${pid[idle]}) on node 2 has [0-9]* bytes unread, and blocks node 1"
	wait_for 20 grep "$line" "$report" || return
	sleep 3
	kill_bg idle
	wait_for 10 eval '! in_node 1 gsockctl member show jobs | grep -w n2' &&
		kill_bg sender && detach || return
	us=$(sed -n 's/^@stalled_us\[jobs, credit, 2\]: //p' "$report")
	[ "${us:-0}" -ge 3000000 ] && [ "$us" -lt 6000000 ] &&
		! grep -E '^@stalled_us\[.*, [13]\]: [0-9]{7}' "$report"
}
check 'stalls.bt: names the process that does not read, its node, and the time' stalls
show
finish
