# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# The part of test_run.sh that runs in the lab, on four nodes. Prints TAP.
# shellcheck source=selftests/lib/tap.sh
. "$(dirname "$0")/../lib/tap.sh"

sees_edit() {
	grep old edited && touch please-edit &&
		timeout 60 sh -c 'until grep new edited; do sleep 0.2; done'
}

# Even root in the guest cannot lift the restriction, because the host enforces it.
host_is_read_only() {
	mount -o remount,rw /
	# The source tree may lie below /tmp, which the lab covers with a writable layer.
	says 1 'Read-only' touch /usr/intruder
}

partition() {
	gsock-lab cut n1,n2 && gsock-lab expect all suspended &&
		gsock-lab heal n2 && gsock-lab expect n2,n3,n4 '3 members' &&
		gsock-lab heal && gsock-lab expect all '4 members'
}

slow_link() {
	gsock-lab slow n2 100ms && says 0 'n2 .* slow by 100ms' gsock-lab status &&
		says 0 '"rtt_ns": *[0-9]{9}' gsock-lab on n1 gsockctl -j ping n2 -c 1 && gsock-lab heal
}

crash() {
	gsock-lab on n3 touch /var/lib/mine && gsock-lab on n3 gsock-lab crash n3 &&
		gsock-lab expect n1 'left n3/1 \(node down\)' && says 125 'n3 is down' gsock-lab on n3 true
}

types() { gsock-lab type "$1" "$2" && gsock-lab expect n1 "^$1/[0-9]+: $2\$"; }

types_into_latest() {
	gsock-lab start n1,n2 sed -u 's/^/latest: /' && gsock-lab type n1,n2 two words &&
		gsock-lab expect n1,n2 '^latest: two words$'
}

# The node n2 has a command of "start" with a pipeline, and a command of "on".
start_counters() {
	# shellcheck disable=SC2016
	local count='n=0; while :; do echo $((n += 1)); sleep 0.3; done'

	gsock-lab start n2 sh -c "($count) | sed -u 's/^/count /' | tee -a /tmp/started >/dev/null"
	gsock-lab on n2 sh -c "$count" >/tmp/other &
	other=$!
	grows /tmp/started && grows /tmp/other
}

# grows FILE [SECONDS]: wait for a further line.
grows() {
	local deadline=$((SECONDS + ${2:-30})) lines
	touch "$1" && lines=$(wc -l <"$1")
	while [ "$(wc -l <"$1")" = "$lines" ]; do
		((SECONDS < deadline)) || return
		sleep 0.3
	done
}

pauses() {
	gsock-lab pause n2 && ! grows /tmp/started 2 && ! grows /tmp/other 2 &&
		says 0 'n2 .* programs paused' gsock-lab status
}

# unpauses COMMAND...
unpauses() { "$@" && grows /tmp/started && grows /tmp/other; }
has_counted_twice() { grows /tmp/started && [ "$(grep -cx 'count 1' /tmp/started)" = 2 ]; }

respawns() {
	gsock-lab pause n2 && says 0 'not restarted on n2: sh' gsock-lab respawn n2 &&
		gsock-lab expect n1 'left n2/1 .killed' && gsock-lab expect n1 'joined n2/' &&
		has_counted_twice
}

# The command of "type" is the latest, and keeps its input.
respawns_failed() {
	gsock-lab start n4 sh -c 'echo failing; exit 3' && gsock-lab expect n4 'ended with status 3' &&
		gsock-lab start n4 sed -u 's/^/still /' && gsock-lab respawn --failed all &&
		gsock-lab expect n4 'ended with status 3' && gsock-lab type n4 here &&
		gsock-lab expect n4 'still here' && has_counted_twice
}

restart() { gsock-lab restart n3 && gsock-lab expect all '4 members'; }
own_disk() { gsock-lab on n3 test -e /var/lib/mine && gsock-lab on n1 test ! -e /var/lib/mine; }

check 'arguments and variables arrive' test "$1 $GREETING" = "it's one word hello"
check 'an edit on the host needs no reboot' sees_edit
check "the host's other files are read-only" host_is_read_only
check 'the cluster is healthy' says 0 'healthy: 4 of 4' gsock-lab on n4 gsockctl status
check 'it has a key' says 0 '^key use [0-9a-f]{8}' gsock-lab on n4 gsockctl save
check '"on" returns the status' gives 7 '^n2$' gsock-lab on n2 sh -c 'uname -n; exit 7'
check 'a missing program gives 127' says 127 'is not found' gsock-lab on n2 missing
check 'an unknown node is refused' says 125 'no node "n5"' gsock-lab cut n5

gsock-lab start all gsockctl cat --keep chat
check '"start" runs a program on each node' gsock-lab expect all '4 members'
check '"expect" finds a line only once' says 1 'within 2 s' gsock-lab expect n1 '4 members' .02m
check '"expect" refuses an invalid pattern' says 125 'invalid pattern' gsock-lab expect n1 '(node'
check '"type" gives the program a line' types n2 'hello  there'
check 'nodes are cut off, and return' partition
check 'a slow link delays packets' slow_link
check 'a node crashes without notice, also from its own prompt' crash
check 'a restart brings its program back' restart
check 'that program has input again' types n3 back
check 'the node has kept its own /var/lib' own_disk
check 'programs count on a node' start_counters
check '"pause" freezes them, however they were started' pauses
check 'a new command still runs there' says 0 'of 4 votes' gsock-lab on n2 gsockctl node show
check '"unpause" lets them continue' unpauses gsock-lab unpause
check '"respawn" restarts the commands of "start", and names the others' respawns
check '"calm" unpauses those others' unpauses gsock-lab calm
check 'they have not been restarted' test "$(grep -cx 1 /tmp/other)" = 1
kill "$other"
check '"respawn --failed" runs only the commands that have failed' respawns_failed
gsock-lab stop n4
check '"stop" ends the program, and not its node' gsock-lab expect n1 'left n4/1 .killed'
check '"type" then fails' says 125 'no program reads input on n4' gsock-lab type n4 hello
check 'of several programs, the latest gets the input' types_into_latest
finish
