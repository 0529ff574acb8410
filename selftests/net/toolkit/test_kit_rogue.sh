#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended
# Hostile users of a store: a reader and a client who send any message, and a container and
# a user who pose as replicas to the commands of root.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)

explain() { tail -n 5 "$dir"/*.log; }
in_host() { /bin/nsenter -n/run/netns/n1 "$@"; }
store_field() { in_host gsock store status conf -j | grep -m 1 "\"$1\""; }

# The group of root may write, and all others may read.
store_up() {
	local i
	bridge_up && link_up 1 || return
	for i in 1 2 3; do
		launch "r$i" "$dir/r$i.log" /bin/nsenter -n/run/netns/n1 \
			gsock store serve conf "$dir/r$i" --name "r$i" --mode 664
	done
	in_host gsock store init conf r1,r2,r3 && in_host gsock kv put conf key value
}

# harmless GID FIELD...: the calls of a user in that group change none of these fields.
harmless() {
	local field before='' after=''
	pause 2
	for field in "${@:2}"; do before+=$(store_field "$field"); done
	gives 0 'ok [1-9][0-9]* denied [1-9]' in_host /usr/bin/setpriv --reuid 65534 --regid "$1" \
		--clear-groups kit_rogue caller conf 1500 || return

	for field in "${@:2}"; do after+=$(store_field "$field"); done
	[ "$before" = "$after" ] && gives 0 '3 of 3 replicas serve' in_host gsock status &&
		gives 0 value in_host gsock kv get conf key
}

check 'a store serves' store_up
check 'a reader changes neither the log nor the term' harmless 65534 id term index quota_bytes
check 'a client changes neither the term nor the quota' harmless 0 id term quota_bytes
kill_bg r1 r2 r3

rogue_up() {
	ip netns add guest &&
		launch idle /dev/null /bin/nsenter -n/run/netns/guest sleep 1000 && pause 1 &&
		in_host gsockctl container attach guest pid "${pid[idle]}" member store:app || return
	launch rogue "$dir/rogue.log" /bin/nsenter -n/run/netns/guest kit_rogue replica app
	wait_for 10 grep joined "$dir/rogue.log"
}

# escapes ARGUMENT...: gsock prints a text of the rogue, but none of its control characters.
escapes() {
	in_host timeout 15 gsock "$@" >"$dir/output" 2>&1
	cat -v "$dir/output"
	grep -q rogue "$dir/output" && ! grep -q $'[\033\007]' "$dir/output"
}

check 'a container poses as a replica' rogue_up
check 'gsock status escapes its texts' escapes status
check 'so does gsock store status' escapes store status app
check 'and the JSON of that' escapes store status app -j
check 'and a command that waits for the store' escapes kv watch app key

# squatted NAME PATTERN: a user takes that name, and the advice to root matches PATTERN.
squatted() {
	launch squatter "$dir/squatter.log" /bin/nsenter -n/run/netns/n1 \
		/usr/bin/setpriv --reuid 65534 kit_rogue replica "$1"
	wait_for 10 grep joined "$dir/squatter.log" && gives 3 "$2" in_host gsock status
	set -- $?
	kill_bg squatter
	return "$1"
}

kill_bg rogue
check 'root is told how to take the name of a store' squatted db-1 "'gsockctl group del store:db-1'"
check 'but no command of a user is part of that advice' squatted 'db;reboot' "'gsockctl group del GROUP'"

kill_bg idle
ip netns del guest
nodes_down
rm -r "$dir"
finish
