# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The last of three nodes is told to go on, and then forgets the others.
# shellcheck source=selftests/corosync/guest/operator_lib.sh
. "$here/operator_lib.sh"

expect cluster_up 3
lose 1 2
await_minority 3
operate 3 corosync-quorumtool -e 1
reload 3 3
one_ring 3
kernel_quorum true 3
