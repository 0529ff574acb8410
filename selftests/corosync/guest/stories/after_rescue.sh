# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# A node that was once told to go on with fewer votes must not stand in the way of a majority.
# shellcheck source=selftests/corosync/guest/operator_lib.sh
. "$here/operator_lib.sh"

configure 5
expect boot 1 2
await_minority 1 2
operate 1 corosync-quorumtool -e 2
one_ring 1 2

# The remaining node makes a majority of the file with two nodes that have just started.
lose 1
await_minority 2
expect boot 3 4
one_ring 2 3 4

# It also joins a majority in which no node knows of the command.
split 2
lose 3 4
expect boot 3 4 5
one_ring 3 4 5
heal 2
one_ring 2 3 4 5
