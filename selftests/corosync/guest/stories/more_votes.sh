# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# A reload gives one node of a pair a second vote, with which it outlives the other.
# shellcheck source=selftests/corosync/guest/operator_lib.sh
. "$here/operator_lib.sh"

expect cluster_up 2
node_2='quorum_votes: 2' reload 1 1 2
one_ring 1 2
lose 1
one_ring 2
kernel_quorum true 2
