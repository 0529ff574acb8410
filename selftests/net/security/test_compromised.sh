#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Follows "Removing a compromised node" of kmod/docs/security.rst. Node 1 is compromised:
# it keeps running with the old key, which the outsider has too.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/outsider.sh
. "$(dirname "$0")/../lib/outsider.sh"
old=$(gsockctl key generate) new=$(gsockctl key generate)

on_others() { in_node 2 gsockctl "$@" && in_node 3 gsockctl "$@"; }
changed_view() { [ "$(counter 3 view_changes)" != "$1" ]; }

# A slow operator: the nodes disagree on the key until the view has changed.
switch_keys() {
	local views
	views=$(counter 3 view_changes)
	on_others key add "$new" && in_node 2 gsockctl key use "$new" --force &&
		wait_for 20 changed_view "$views" && in_node 3 gsockctl key use "$new" --force &&
		on_others key del "$old" --force
}

remove_peer() {
	wait_for 30 all_in_view 2 2 3 && ctl 2 cluster remove 1 && on_others peer del "$(addr 1)" &&
		wait_for 10 has_votes 2 3 && in_node 2 gsockctl save >"$dir/2.conf" &&
		! grep "$old" "$dir/2.conf" && delivers
}

# Node 1 restarts, and sends HELLO and heartbeats for five detection times.
stays_out() {
	local views dropped
	views=$(counter 3 view_changes) dropped=$(counter 3 drop_key)
	stop 1 && key=$old start 1 && member 1 && say 1 'from outside' || return
	! wait_for 3 changed_view "$views" && delivers && [ "$(counter 3 drop_key)" -gt "$dropped" ] &&
		! has 3.log 'from outside' && ! has 1.log ping &&
		! in_node 3 gsockctl peer show | grep "^$(addr 1) "
}

reboots() {
	stop 2 && in_node 2 gsockctl restore "$dir/2.conf" && member 2 &&
		wait_for 30 has 2.log ' 2 members' && delivers && all_in_view 2 2 3
}

key=$old own_key=$old
check 'the network is set up' network_up
check 'a cluster with a key forms' cluster_up
check 'whoever has the key can read' works read
check 'the other two nodes change to a new key, and delete the old one' switch_keys
check 'they form a view, and remove the host and the peer' remove_peer
check 'the node with the old key stays out, also after a restart' stays_out
stop 1
key=$new
check 'the old key reads nothing' fails read
check 'a remaining node restarts from its saved configuration' reboots
check 'the old key forges nothing' fails forge
rm -r "$dir"
finish
