#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The second part of `make demo`: a member that joins late receives the group's state, and
# serves it after the only other member has died. The program is tools/examples/map.c.
. /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/demo/show.sh
. "$(dirname "$0")/show.sh"

members_with_state() { [ "$(in_node 3 gsockctl member show colours | grep -cw synced)" = "$1" ]; }

# join NODE COUNT: start a member, and wait until COUNT members have the state.
join() {
	echo "n$1\$ map colours &"
	start "$1" map colours
	disown
	wait_for 20 members_with_state "$2" || fail "the member on n$1 has no state"
}

echo 'A late joiner: map keeps its keys only in the memory of its members.'
KEYED=1 nodes_up 3 || fail 'three nodes do not form a cluster'

join 1 1
show 3 map colours set sky blue
join 2 2
show 3 gsockctl member show colours

dies 1
wait_for 20 members_with_state 1 || fail 'n1 is still a member'
show 3 map colours get sky
[ "$(cat /tmp/output)" = blue ] || fail 'the value is lost'
echo
echo 'demo: n2 joined after the write, received the state from n1, and serves it alone'
