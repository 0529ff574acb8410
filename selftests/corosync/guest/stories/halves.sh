# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Four nodes are split into halves, neither of which has the quorum, and merge.
expect cluster_up 4
for i in 1 2 3 4; do expect client $i; done

split 3 4
for i in 1 2 3 4; do expect wait_for 60 last_is probe$i quorum 'no .*'; done
pause 5
states 1 2 3 4

step '4 1 2 3 4' heal 3 4
states 1 2 3 4
