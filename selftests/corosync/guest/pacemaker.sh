#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Debian's Pacemaker on three nodes, with fencing.
# shellcheck source=selftests/corosync/guest/pacemaker_lib.sh
. "${0%/*}/pacemaker_lib.sh"

cluster_up 3
check 'Pacemaker starts' pacemaker_up 1 2 3
check 'the resource runs on n1' moves_to 1

kill -STOP "${pid[daemon1]}" && pause 12 && kill -CONT "${pid[daemon1]}" && pause 5
check 'a daemon that stops for 12 s is not fenced' test ! -s "$tmp/requests"

split 1
check 'n1 is cut off, and n2 takes over' moves_to 2
boot 1 && start_pacemaker 1
check 'n1 returns, and gets the resource' moves_to 1
poll=3 check 'three nodes are online' wait_for 120 monitor_shows 3 'Online: . n1 n2 n3 .$'

kill_bg daemon1
check 'the daemon of n1 is killed, and n2 takes over' moves_to 2
check 'only n1 was fenced, twice' test "$fenced" = 11
check 'the resource was never seen on two nodes' no $ran_twice
cluster_down
finish
