# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Five nodes are split into three and two, and merge.
expect cluster_up 5
for i in 1 2 3 4 5; do expect client $i; done

step '3 1 2 3' split 4 5
callbacks 1 2 3
states 4 5

# The two may return one after the other.
step '5 1 2 3 4 5' heal 4 5
states 1 2 3 4 5
