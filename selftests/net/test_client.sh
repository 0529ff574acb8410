#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Clients of a group: on a node without members, while nodes of members die. Prints
# TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

check 'five nodes form a cluster' nodes_up 5
calls() { in_node 1 api_client; }
check 'connect and its errors' calls

present() { in_node 1 grep -qx "$2" "/sys/class/group/$1/members"; }
manual() {
	ip netns exec n1 man_echo &
	pid[echo]=$!
	wait_for 10 present chat 1 || return
	[ "$(in_node 4 man_client 'is anybody there?')" = 'is anybody there?' ]
}
check 'man 7 group: a client is answered' manual
check 'man 7 group: some members are sent a message' in_node 2 man_subset
end echo

listed() {
	in_node 1 gsockctl member show "$1" >"$logs/show"
	[ "$(grep -c '^ *client' "$logs/show")" = "$2" ]
}
busy() { [ "$(wc -l <"$logs/$1")" -gt "$2" ]; }
away() {
	local had
	ip netns exec n1 map_member serve away >"$logs/there" 2>&1 &
	pid[there]=$!
	wait_for 10 present away 1 || return
	ip netns exec n5 map_member use away 300 >"$logs/away" 2>"$logs/away.err" &
	pid[away]=$!
	wait_for 10 busy away 5 || return
	link_cut 5
	wait_for 15 view_is 1 4 || return
	link_heal 5
	wait_for 30 view_is 1 5 || return
	had=$(wc -l <"$logs/away")
	wait_for 20 busy away "$((had + 5))" && grep -q again "$logs/away.err"
}
check 'a client whose node was cut off is told, and asks again' away
end away there
serve() {
	local i
	for i in 1 2 3; do
		ip netns exec "n$i" map_member serve map >"$logs/serve$i" 2>&1 &
		pid[serve$i]=$!
	done
	wait_for 10 present map 3
}
check 'three members keep a map' serve

# use NODE NAME: a client that works for 12 seconds.
use() {
	ip netns exec "n$1" map_member use map $((12 * scale)) \
		>"$logs/$2" 2>"$logs/$2.err" &
	pid[$2]=$!
}
views() { in_node 1 cat /sys/class/group/map/view_id; }
work() {
	local was
	was=$(views) || return
	use 4 a
	use 4 b
	use 5 c
	use 1 d
	wait_for 10 busy a 5 && wait_for 10 busy c 5 && listed map 4 &&
		[ "$(views)" = "$was" ]
}
check 'clients on nodes with and without members make no view' work
# The most senior node orders all messages.
dies() {
	local had
	link_cut "$1"
	wait_for 15 view_is 4 "$2" || return
	had=$(wc -l <"$logs/a")
	wait_for 10 busy a "$((had + 5))"
}
check 'a node of a member dies, and the clients go on' dies 2 4
done_all() {
	local name
	for name in a b c d; do
		wait "${pid[$name]:-none}" || return
	done
}
check 'all clients are answered to the end' done_all
linear() { python3 /selftests/net/helpers/linearizable.py "$@"; }
# A read that returns what another write has replaced before.
old() {
	printf '%s\n' '1 2 w 0 5' '3 4 w 0 6' '5 6 r 0 5' >"$logs/old"
	! linear "$logs/old"
}
# Not every guest has Python.
if command -v python3 >/dev/null; then
	check 'reads and writes are linearizable' linear "$logs"/[abcd]
	check 'an old value would be noticed' old
fi

reset() {
	ip netns exec n5 map_member use map 100 >"$logs/e" 2>"$logs/e.err" &
	pid[e]=$!
	wait_for 10 busy e 5 || return
	end serve1 serve3
	! wait "${pid[e]}" && grep 'reset by peer' "$logs/e.err"
}
check 'the last members die: ECONNRESET' reset
check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
