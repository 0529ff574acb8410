#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# All memory that a user can pin counts towards that user's limit, and no user
# monopolizes a node. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
limit=/proc/sys/net/group/max_user_kbytes
old=$(cat $limit)

check 'two nodes form a cluster' nodes_up 2
echo 12288 >$limit
group_quota
ok 'no user pins more memory than its limit' $?
echo "$old" >$limit
group_starve
ok 'no user starves the others of a node' $?
check 'all nodes can be removed' nodes_down
finish
