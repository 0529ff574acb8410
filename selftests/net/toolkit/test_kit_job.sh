#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock lock, service add and kv hold supervise their commands alike, also as process 1 of
# a container. test_kit_lock.sh has the cases that need a lock.
# shellcheck disable=SC2016 # The commands expand their own variables.
# shellcheck disable=SC2009 # The guest has no pgrep.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit
explain() { tail -n 5 ./*.out; ps -o pid,ppid,pgid,stat,args | grep -v '\['; }
# ONLY=REGEX selects checks by their functions; see lock_mutants.txt.
try() { ! [[ $2 =~ ${ONLY-} ]] || check "$@"; }

# start NAME COMMAND...: run COMMAND on node 1, in the background. Unlike a background job
# of this script, it does not ignore SIGINT and SIGQUIT.
start() {
	: >"$1.out"
	set -m
	/bin/nsenter -n/run/netns/n1 "${@:2}" >"$1.out" 2>&1 </dev/null &
	pid[$1]=$!
	set +m
}
ends() { wait_for 15 gone "${pid[$1]}" && exits "$2" wait "${pid[$1]}"; }
said() { wait_for 10 grep -q "$2" "$1.out"; }
child() { awk '{ print $1 }' "/proc/$1/task/$1/children"; }

store() {
	nodes_up 1 && start store gsock store serve conf "$dir/store" -n n1 &&
		on 1 gsock store init conf n1
}
check 'a node has a store' store

# The server needs a second to shut down.
cat >server <<'END'
trap 'sleep 1; echo flushed; exit 0' TERM
echo ready
while :; do sleep 1000 & wait; done
END

statuses() {
	exits 0 on 1 gsock "$@" -- true && exits 7 on 1 gsock "$@" -- sh -c 'exit 7' &&
		exits 137 on 1 gsock "$@" -- sh -c 'kill -9 $$' &&
		exits 69 on 1 gsock "$@" -- /missing && exits 2 on 1 gsock "$@" --grace x -- true
}

no_orphans() {
	local signal worker
	for signal in HUP TERM USR1 ALRM KILL; do
		start a gsock "$@" -- sh -c 'setsid sh -c "echo \$\$; exec sleep 1000" & wait'
		said a '^[0-9]' && read -r worker <a.out && kill "-$signal" "${pid[a]}" &&
			ends a $((128 + $(kill -l "$signal"))) && wait_for 5 gone "$worker" || return
	done
}

# The start script dies of SIGTERM at once, and leaves the server behind.
orderly() {
	start a gsock "$@" -- sh -c 'sh server; true'
	said a ready && kill "${pid[a]}" && ends a 143 && grep flushed a.out || return
	start a gsock "$@" --grace 0.2 -- sh -c 'sh -c "trap : TERM; echo ready; while :; do sleep 1; done"; true'
	said a ready && kill "${pid[a]}" && ends a 143
}

# contained NAME ARGUMENT...: run gsock as process 1. stop NAME: like "docker stop".
contained() { start "$1" /usr/bin/unshare --pid --fork --mount-proc gsock "${@:2}"; }
stop() { kill "$(child "${pid[$1]}")" && ends "$1" 143; }
as_init() {
	contained a "$@" -- sh -c 'sh server; true'
	said a ready && stop a && grep flushed a.out
}

for verb in 'lock a' 'service add a' 'kv hold conf /a 1'; do
	read -ra words <<<"$verb"
	try "$verb: exit statuses" statuses "${words[@]}"
	try "$verb: no process is left, whichever signal ends gsock" no_orphans "${words[@]}"
	try "$verb: a server under a start script has time to stop" orderly "${words[@]}"
	try "$verb: the same as process 1" as_init "${words[@]}"
done

unavailable() { exits 71 on 1 gsock kv hold missing --timeout 0.2 /a 1 -- true; }
try 'kv hold fails like the others if it cannot get its key' unavailable

queued() { on 1 gsock lock show a | grep -q "^$1"; }
stand_by() {
	contained a lock --stand-by a -- sh server && said a ready &&
		contained b lock --stand-by a -- sh server && wait_for 5 queued waits && stop b &&
		kill "$(child "${pid[a]}")" && ends a 0 && ! grep ready b.out
}
try 'as process 1, a stand-by ends on SIGTERM, and does not start its command' stand_by

is_waiting() { [ "$(awk '{ print $2 $3 }' "/proc/$(child "${pid[a]}")/stat")" = '(gsock)S' ]; }
waiting_verbs() {
	local verb
	for verb in 'lock show -w a' 'service find -w a' 'kv watch conf /a' \
		'kv hold missing --timeout 0 /a 1 -- true'; do
		read -ra words <<<"$verb"
		contained a "${words[@]}" && wait_for 5 is_waiting && stop a || return
	done
}
try 'so do the other verbs that wait' waiting_verbs

check_killed() {
	local worker
	start a gsock service add --check 'sleep 1000 & echo $!; wait' a -- sleep 1000
	said a '^[0-9]' && read -r worker <a.out && kill_bg a && wait_for 5 gone "$worker"
}
try 'no process of a health check outlives gsock' check_killed

kill_bg store
cd / && rm -r "$dir"
nodes_down
finish
