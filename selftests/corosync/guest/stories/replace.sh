# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# With two_node, each node in turn is lost for good, and the other gets a new partner.
# shellcheck source=selftests/corosync/guest/operator_lib.sh
. "$here/operator_lib.sh"

quorum='two_node: 1' expect cluster_up 2
lose 1
one_ring 2
reload 2 2
quorum='two_node: 1' reload 2 2 3
expect boot 3
one_ring 2 3

lose 2
one_ring 3
quorum='two_node: 1' reload 3 3 4
expect boot 4
one_ring 3 4
