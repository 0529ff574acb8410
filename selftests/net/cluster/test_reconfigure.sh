#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Changing the hosts of a volatile cluster: the recipes for a lost majority and for a
# replacement, and what happens if a step is omitted.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"

explain() { in_node 1 gsockctl; in_node 2 gsockctl; }
# start N PEERS [LINE...]: configure node N as gsock.service does. PEERS lists nodes.
start() {
	# shellcheck disable=SC2086
	{
		printf '%s\n' "node set id $1 cluster test $(detect_settings)" \
			"bearer add 10.0.0.$1" "${@:3}"
		echo "key use $(cluster_key)"
		printf 'peer add 10.0.0.%s\n' $2
	} | on_host "$1" gsockctl restore -
}
new_node() { link_up "$1" && start "$@"; }
serve() {
	/bin/nsenter "-n/run/netns/n$1" map atlas >/dev/null 2>&1 &
	pid[map$1]=$!
}
synced() { [ "$(on 1 gsockctl member show atlas | grep -c 'synced donor')" = "$1" ]; }
set_value() { [ "$(on "$1" map atlas set key "$2")" = 'done' ]; }
value_is() { [ "$(on "$1" map atlas get key)" = "$2" ]; }
refused() { says 1 quorum ctl 2 cluster "$@"; }

# ---- three of five nodes are lost, and node 1 has missed an update ----

majority_lost() {
	local i
	bridge_up
	for i in 1 2 3 4 5; do new_node "$i" '1 2 3 4 5' || return; done
	wait_for 20 all_in_view 5 1 2 3 4 5 && serve 1 && serve 2 && wait_for 10 synced 2 &&
		set_value 1 old && link_cut 1 && wait_for 10 view_is 2 4 && set_value 2 new &&
		power_off 3 4 5 && link_heal 1
}
check 'three of five nodes are lost' majority_lost
check 'status gives the recipe' wait_for 10 prints 'never run again.* cluster force n[12] n[12]' 2
check 'a suspended node refuses to remove a host' refused remove n5
check 'it refuses other votes' refused set n2 votes 7
short_files() { start 1 '1 2' && start 2 '1 2' && ! wait_for 6 view_is 2 2; }
check 'files without the lost nodes give no quorum' short_files
recover() { ctl 2 cluster force n1 n2 --yes && wait_for 30 synced 2 && value_is 1 new; }
check 'the recipe resumes the newest state' recover

stopped_members() {
	kill -STOP "${pid[map1]}"
	set_value 2 newer &&
		wait_for 10 prints "note: group atlas: process $(host_pid "${pid[map1]}") .map. here has unread" 1
}
check 'status notes a member that does not read' stopped_members
kill -CONT "${pid[map1]}"

# ---- node 4 has replaced node 3, but the files of nodes 2 and 3 are outdated ----

outdated_files() {
	start 1 '1 2 4' && start 2 '1 2 4' && new_node 4 '1 2 4' &&
		ctl 1 cluster add n4 && new_node 3 '1 2 3' && power_off 2 &&
		wait_for 10 view_is 1 2 && new_node 2 '1 2 3'
}
check 'two nodes boot with outdated files' outdated_files
check 'the node that hears the cluster says why it waits' \
	wait_for 10 prints 'node n1 .*is in a view with a quorum, so this node forms no other' 2
stays_out() { ! wait_for 6 view_is 2 2; }
check 'the two form no second cluster' stays_out
ip -n n1 route add blackhole 10.0.0.2
check 'nor do they while the link is down' stays_out
second_cluster() {
	power_off 2 3 && new_node 2 '2 3' && new_node 3 '2 3' && wait_for 20 all_in_view 2 2 3 &&
		ip -n n1 route del 10.0.0.2 && ip -n n1 neigh flush all && start 2 '1 2 3' &&
		wait_for 20 prints 'split brain: node n1 .*belongs to another cluster' 2 &&
		all_in_view 2 1 2 3 4
}
check 'if they list only each other, status names the split brain' second_cluster
corrected() { power_off 2 3 && new_node 2 '1 2 4' && wait_for 40 all_in_view 3 1 2 4; }
check 'the node is admitted with the right file' corrected

# ---- ids ----

five='1 2 4 5 6'
new_id() {
	local i
	for i in 1 2 4; do start "$i" "$five" || return; done
	new_node 5 "$five" && new_node 6 "$five" && ctl 1 cluster add n5 && ctl 1 cluster add n6 &&
		wait_for 40 all_in_view 5 1 2 4 5 6 &&
		wait_for 20 synced 1 && power_off 6 && wait_for 10 view_is 2 4 &&
		power_off 1 && wait_for 10 view_is 2 3 && new_node 1 "$five" 'node set id 11' &&
		serve 2 && wait_for 20 prints 'node 1, .* no peer has that id now.* all 5 hosts' 2 &&
		wait_for 10 view_is 2 4
}
check 'status says what a group waits for if a machine returns with a new id' new_id
# Node 2 has seen both machines. Node 1 has seen only node 5.
cloned_id() {
	power_off 5 && wait_for 10 prints 'n5 .*silent' 2 && new_node 6 "$five" 'node set id 5' &&
		wait_for 20 prints '10.0.0.5 is down, .* used at 10.0.0.6: .* give it an id of its own' 2 &&
		wait_for 20 prints '10.0.0.5 is down, and its node id 5 is now used at 10.0.0.6' 1
}
check 'status reports the id of an absent node on another machine' cloned_id

# ---- one node remains ----

single() {
	power_off 1 4 6
	wait_for 20 prints 'cluster force n2\.' 2 && ctl 2 cluster force n2 --yes &&
		start 2 2 && wait_for 20 prints '^healthy: 1 of 1' 2
}
check 'a cluster that is forced to one host is healthy' single
check 'all nodes can be removed' nodes_down
finish
