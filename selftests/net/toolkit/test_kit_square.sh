#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended
# gsock register with SQUARE: the zones follow the load, the history is linearizable under
# kills, joins and cuts, and a memory that has lost a column returns no value.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit
explain() {
	tail -n 4 ./*.out
	register 5 status flags
}

register() { /bin/nsenter "-n/run/netns/n$1" gsock register "${@:2}"; }
serve() {
	: >"server$1.out"
	/bin/nsenter "-n/run/netns/n$1" gsock register serve --quorums square --capacity 2 \
		flags >"server$1.out" 2>&1 &
	pid[server$1]=$!
}
# reap NAME: return the exit status of a process that has been told to stop.
reap() {
	local p=${pid[$1]}
	wait_for 10 gone "$p" && unset "pid[$1]" && wait "$p"
}
stop() { kill "${pid[$1]}" && reap "$1"; }
# reports PATTERN NODE...: succeed if this is the last state that these servers have logged.
reports() {
	local n lines
	for n in "${@:2}"; do
		mapfile -t lines <"server$n.out"
		[ ${#lines[@]} != 0 ] && [[ ${lines[-1]} =~ $1 ]] || return
	done
}
zones() { reports ", $1 in all\$" "${@:2}"; }
# owners: set "own" to the nodes that have a zone.
owners() {
	local n
	own=()
	for n in 1 2 3 4; do
		! reports 'a zone of' "$n" || own+=("$n")
	done
}
load() {
	/bin/nsenter "-n/run/netns/n$1" kit_registers flags "$1" 20 >"history$1" 2>"client$1.out" &
	pid[client$1]=$!
}
intact() { gives 0 '^on$' register 5 get flags checkout; }

growth() {
	nodes_up 5 && serve 1 && serve 2 && serve 3 && serve 4 &&
		wait_for 10 reports 'register init' 1 2 3 4 && register 5 init flags &&
		wait_for 10 zones 2 1 2 3 4 && register 5 put flags checkout off &&
		register 5 put flags checkout on && load 1 && load 5 &&
		wait_for 20 zones 4 1 2 3 4 && intact && register 5 status flags
}
check 'the memory of the manual grows with its load' growth

faults() {
	kill_bg server1 && wait_for 10 zones 3 2 3 4 && intact &&
		serve 1 && wait_for 10 zones 4 1 2 3 4 &&
		link_cut 1 && wait_for 10 zones 3 2 3 4 && intact &&
		link_heal 1 && wait_for 40 view_is 1 5 && wait_for 20 zones 4 1 2 3 4 &&
		stop server2 && serve 2 && wait_for 10 zones 4 1 2 3 4 && intact
}
check 'zones are taken over after a kill, a cut and a stop, and new servers get one' faults

history_holds() {
	stop client1 && stop client5 && linearizable history* >count &&
		[ "$(cat history* | wc -l)" -gt 100 ]
}
check 'the history is linearizable' history_holds
echo "# $(<count)"

shrinks() { wait_for 30 zones 2 1 2 3 4 && intact; }
check 'without load, two zones remain' shrinks

column_cut() {
	owners && link_cut "${own[@]}" && wait_for 10 view_is 5 3 &&
		gives 1 'no quorum' register 5 get -t 0.5 flags checkout &&
		gives 1 'a column has no server' register 5 status flags &&
		link_heal "${own[@]}" && wait_for 40 all_in_view 5 1 2 3 4 5 &&
		wait_for 10 zones '[23]' 1 2 3 4 && intact
}
check 'operations fail while a column is cut off, and its servers bring it back' column_cut

column_dies() {
	wait_for 20 zones 2 1 2 3 4 && owners && kill -STOP "${pid[server${own[1]}]}" &&
		gives 0 "pid $(host_pid "${pid[server${own[1]}]}")  does not reply" register 5 status flags &&
		kill_bg "server${own[0]}" "server${own[1]}" &&
		gives 1 'no quorum' register 5 get -t 0.5 flags checkout &&
		gives 1 'is initialized' register 5 init flags && register 5 init --force flags &&
		register 5 put flags checkout on && intact
}
check 'a memory whose column has died fails until it is forced' column_dies

cd / && rm -r "$dir"
nodes_down
finish
