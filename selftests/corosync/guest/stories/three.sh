# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The callbacks on three nodes, when clients, links, daemons and hosts fail.
visit() { spawn visitor "$1" cs_probe 'a group' && settle && kill_bg visitor; }

expect cluster_up 3
for i in 1 2 3; do expect client $i; done
step '3 1' signal TERM probe3
step '3 1' client 3
step '3 1' signal KILL probe3
step '3 1' client 3
step '2 2 3' split 1
step '1 1' visit 1
step '3 1 2 3' heal 1
step '2 1 3' signal KILL daemon2
step '3 1 2 3' start_daemon 2
step '3 1' client 2
step '2 1 2' on 1 corosync-cfgtool -k 3
step '1 1' power_off 2
step '1 1' on 1 corosync-quorumtool -e 1
step '1 1' signal TERM probe1
callbacks 1 2 3
