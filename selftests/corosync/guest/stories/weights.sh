# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The callbacks with a node that outvotes the two others, and with several groups
# and processes on a node.
node_1='quorum_votes: 3'
expect cluster_up 3
for i in 1 2 3; do expect client $i; done
expect client 3 second
expect client 1 other 'another group'
expect client 3 other 'another group'

step '2 1 2' split 3
step '1 1 3' power_off 2
step '2 1 3' heal 3
step '2 1' signal KILL probesecond3
step '1 1 3' split 1
step '2 1 3' heal 1
callbacks 1 3 second3 other1 other3
