#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Eviction by the owner of a group, the event for clients that have left, and the errors that
# report an outage.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

log=$(mktemp)
explain() { cat "$log"; }

check 'three nodes form a cluster' nodes_up 3

# as UID ARGUMENT...: run gsockctl on node 3 as UID.
as() { in_node 3 setpriv --reuid "$1" --regid "$1" --clear-groups gsockctl "${@:2}" 2>&1; }
ip netns exec n2 setpriv --reuid 1001 --regid 1001 --clear-groups \
	gsockctl cat -k -m 666 hung </dev/null >"$log" &
pid[victim]=$!
check 'a member joins' wait_for 20 shows ' n2 ' as 1002 member show hung
port=$(as 1002 member show hung | awk '$3 == "n2" { print $4 }')
kill -STOP "${pid[victim]}"
check 'another user cannot evict it' \
	shows 'belongs to another user' as 1002 member evict hung "2/$port"
check 'an unknown member is reported' shows 'names no member' as 1001 member evict hung "1/$port"
check 'the owner evicts the stopped member from another node' as 1001 member evict hung "n2/$port"
check 'the group has ended' wait_for 10 eval '! as 0 member show hung'
kill -CONT "${pid[victim]}"
check 'the victim learns the reason' wait_for 10 grep -q 'evicted: evicted' "$log"

# The next two programs take a link down for a moment, which must not exclude the node.
check 'the detection time can be raised' tolerate_link_flaps
check 'the port of the toolkit does not block in a partition' in_node 3 api_kit_evict
check 'a nonblocking socket does not block in a partition' api_nonblock
check 'and lowered again' change_detect_time 600
subtest 'no socket overlooks a gap or a suspension' api_outage
check 'all nodes have returned' wait_for 20 all_in_view 3 1 2 3
check 'GROUP_EVICT and GROUP_EV_CLIENT_LEFT' api_departure
check 'all nodes can be removed' nodes_down
rm "$log"
finish
