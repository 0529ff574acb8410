#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock register with timed quorums: values outlast kills, joins and a cut, and the
# minority of a partition refuses operations.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit
explain() {
	tail -n 3 ./*.out
	register 1 status hints
}

register() { /bin/nsenter "-n/run/netns/n$1" gsock register "${@:2}"; }
# serve I...: start these servers, of which server I runs on node I % 3 + 1.
serve() {
	local i
	for i; do
		: >"s$i.out"
		/bin/nsenter "-n/run/netns/n$((i % 3 + 1))" gsock register serve --quorums timed \
			--miss 1e-6 --refresh 1h hints >"s$i.out" 2>&1 &
		pid[s$i]=$!
	done
}
# ended NAME: wait until a server has exited, and return its status.
ended() {
	local p=${pid[$1]}
	wait_for 10 gone "$p" && unset "pid[$1]" && wait "$p"
}
formed() { [ "$(register 1 status hints | grep -c " in $1 servers")" = "$1" ]; }
reads() { gives 0 "^$2\$" register "$1" get hints mirror; }

first_start() {
	nodes_up 3 && serve 0 1 2 3 4 5 6 7 8 && wait_for 20 formed 9 &&
		register 1 status hints | grep 'quorums of 6 in 9 servers' &&
		gives 3 'no register' register 1 get hints mirror &&
		register 1 put hints mirror old && register 1 put hints mirror new && reads 2 new &&
		head -c 900 /dev/urandom >value && register 2 put hints "$(printf %040d 1)" <value &&
		register 3 get hints "$(printf %040d 1)" | cmp - value
}
check 'servers need no init, and the example of the manual works' first_start

bad_input() {
	gives 2 'between 0 and 1' register 1 serve --quorums timed --miss 1% hints &&
		gives 2 'up to 0.9' register 1 serve --quorums timed --churn 0.95 hints &&
		gives 2 'settings of timed' register 1 serve --miss 0.01 hints &&
		gives 1 'another kind of program' register 1 serve hints
}
check 'bad settings are refused' bad_input

kills() {
	local i
	for i in 0 1 2 3 4 5 6 7 8; do
		kill_bg "s$i" && serve "$i" && wait_for 10 formed 9 || return
	done
	reads 3 new
}
check 'a value outlasts the death of each server, without being read' kills

cut() {
	link_cut 3 && wait_for 10 formed 6 && wait_for 5 grep 'no quorum' s2.out &&
		reads 1 new && register 2 put hints mirror cut &&
		link_heal 3 && wait_for 40 formed 9 && reads 3 cut
}
check 'the majority of a partition goes on, and the minority waits' cut

hand_over() {
	local i
	kill "${pid[s1]}" "${pid[s2]}" "${pid[s3]}" "${pid[s4]}" "${pid[s5]}" "${pid[s6]}" \
		"${pid[s7]}" "${pid[s8]}"
	for i in 1 2 3 4 5 6 7 8; do ended "s$i" || return; done
	kill "${pid[s0]}" && wait_for 5 grep 'start another' s0.out && serve 1 && ended s0 &&
		reads 1 cut
}
check 'servers hand over when they are stopped, and the last waits for a successor' hand_over

cd / && rm -r "$dir"
nodes_down
finish
