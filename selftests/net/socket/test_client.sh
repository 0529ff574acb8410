#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Clients (sockets that are connected to a group without being members), on nodes with
# and without members, during node failures.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

check 'five nodes form a cluster' nodes_up 5
api_tests() { in_node 1 api_client; }
check 'connect() and its errors' api_tests

tc -n n2 qdisc add dev eth0 root tbf rate 8mbit burst 70k latency 20ms
check "multicasts in flight do not evict a node's first member" api_first_member
tc -n n2 qdisc del dev eth0 root

has_members() { group_has 1 "$1" "$2"; }
man_example() {
	ip netns exec n1 man_echo &
	pid[echo]=$!
	wait_for 10 has_members chat 1 || return
	[ "$(in_node 4 man_client 'is anybody there?')" = 'is anybody there?' ]
}
check 'man 7 group: a client gets a reply' man_example
check 'man 7 group: a message is sent to a subset of the members' in_node 2 man_subset
kill_bg echo

has_clients() {
	in_node 1 gsockctl member show "$1" >"$logs/show"
	[ "$(grep -c '^ *client' "$logs/show")" = "$2" ]
}
has_more_lines() { [ "$(wc -l <"$logs/$1")" -gt "$2" ]; }
client_rejoins() {
	local lines
	ip netns exec n1 map_member serve away >"$logs/server" 2>&1 &
	pid[server]=$!
	wait_for 10 has_members away 1 || return
	ip netns exec n5 map_member use away 300 >"$logs/away" 2>"$logs/away.err" &
	pid[away]=$!
	wait_for 10 has_more_lines away 5 || return
	link_cut 5
	wait_for 15 view_is 1 4 || return
	link_heal 5
	wait_for 30 view_is 1 5 || return
	lines=$(wc -l <"$logs/away")
	wait_for 20 has_more_lines away "$((lines + 5))" && grep -q retrying "$logs/away.err"
}
check 'a client is notified when its node rejoins, and retries its request' client_rejoins
kill_bg away server
start_servers() {
	local i
	for i in 1 2 3; do
		ip netns exec "n$i" map_member serve map >"$logs/serve$i" 2>&1 &
		pid[serve$i]=$!
	done
	wait_for 10 has_members map 3
}
check 'three members replicate a map' start_servers

# start_client NODE NAME: start a client that reads and writes the map for 12 seconds,
# or for 5 with a reduced volume.
start_client() {
	local seconds=12
	[ "$volume_div" = 1 ] || seconds=5
	ip netns exec "n$1" map_member use map $((seconds * scale)) \
		>"$logs/$2" 2>"$logs/$2.err" &
	pid[$2]=$!
}
view_id() { ctl 1 -j group show map | grep -E '"(epoch|seq)"'; }
clients_cause_no_view() {
	local view_before
	view_before=$(view_id) || return
	start_client 4 a
	start_client 4 b
	start_client 5 c
	start_client 1 d
	wait_for 10 has_more_lines a 5 && wait_for 10 has_more_lines c 5 && has_clients map 4 &&
		[ "$(view_id)" = "$view_before" ]
}
check 'clients on nodes with and without members cause no view change' clients_cause_no_view
# survives_node_failure NODE SIZE: disconnect NODE, wait for a view of SIZE nodes, and
# check that a client makes progress. The most senior node is the sequencer.
survives_node_failure() {
	local lines
	link_cut "$1"
	wait_for 15 view_is 4 "$2" || return
	lines=$(wc -l <"$logs/a")
	wait_for 10 has_more_lines a "$((lines + 5))"
}
check 'clients make progress after the node of a member fails' survives_node_failure 2 4
clients_succeed() {
	local name
	for name in a b c d; do
		wait "${pid[$name]:-none}" || return
	done
}
check 'all clients get a reply to every request' clients_succeed
# Test the linearizability checker with a read that returns an overwritten value.
stale_read_detected() {
	printf '%s\n' '1 2 w 0 5' '3 4 w 0 6' '5 6 r 0 5' >"$logs/stale"
	! linearizable "$logs/stale"
}
check 'reads and writes are linearizable' linearizable "$logs"/[abcd]
check 'the linearizability check detects a stale read' stale_read_detected

connection_reset() {
	ip netns exec n5 map_member use map 100 >"$logs/e" 2>"$logs/e.err" &
	pid[e]=$!
	wait_for 10 has_more_lines e 5 || return
	kill_bg serve1 serve3
	! wait "${pid[e]}" && grep 'reset by peer' "$logs/e.err"
}
check 'a client gets ECONNRESET when the last members die' connection_reset
check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
