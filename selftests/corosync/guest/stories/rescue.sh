# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Two of four nodes are lost, and the others are told to go on. That ends when all are back.
# shellcheck source=selftests/corosync/guest/operator_lib.sh
. "$here/operator_lib.sh"

expect cluster_up 4
lose 1 2
await_minority 3 4
operate 3 corosync-quorumtool -e 2
one_ring 3 4

expect boot 1 2
one_ring 1 2 3 4
lose 3 4
await_minority 1 2
quorum_of 1 2
kernel_quorum false 1 2

# This time, the operator removes the lost nodes from the file.
reload 1 1 2
reload 2 1 2
one_ring 1 2
