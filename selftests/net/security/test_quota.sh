#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Per-user limits: all memory that a user can pin counts towards that user's limit, and
# no user can monopolize a node.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it changes global settings'
limit=/proc/sys/net/group/max_user_kbytes
old=$(cat $limit)

check 'two nodes form a cluster' nodes_up 2
echo 12288 >$limit
userns_sockets 1
subtest 'no user pins more memory than its limit' api_quota

as_user() { in_node 1 setpriv --reuid 1000 --regid 1000 --clear-groups "$@" 2>&1; }
join_refused() {
	echo 1 >"$limit"
	echo line | as_user gsockctl cat small | grep 'net.group.max_user_'
}
check 'gsockctl names the limits when a join is refused' join_refused
echo "$old" >$limit
subtest 'no user starves the others of a node' api_fairness

# Without a quorum, gsockctl cat cannot send its input.
cat_interrupted() {
	link_cut 2 && wait_for 20 eval 'in_node 2 gsockctl status | grep -q suspended' || return
	ip netns exec n2 gsockctl cat late <<<line >/tmp/stopped 2>&1 &
	wait_for 20 grep -q 'still waiting to join' /tmp/stopped && kill $! || return
	! wait $! && grep 'line 1 and later ones are not sent' /tmp/stopped
}
check 'cat fails if it is terminated before it has sent its input' cat_interrupted

# Large groups get views at a limited rate, so the number of views grows with the time that
# the joins take. In virtual time, that does not depend on the load of the host.
check '2,000 members of a killed program leave in few views' mass_exit 2000

check 'all nodes can be removed' nodes_down
finish
