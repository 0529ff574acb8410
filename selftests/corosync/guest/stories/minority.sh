# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Two of five nodes are switched on. They can get one quorum together, but not one each.
# shellcheck source=selftests/corosync/guest/operator_lib.sh
. "$here/operator_lib.sh"

configure 5
expect boot 1 2
await_minority 1 2
operate 1 corosync-quorumtool -e 1
operate 2 corosync-quorumtool -e 1
pause 5
quorum_of 1 2

operate 2 corosync-quorumtool -e 2
one_ring 1 2

# A node that returns joins those that have the quorum, although its file asks for three.
lose 2
await_minority 1
operate 1 corosync-quorumtool -e 1
one_ring 1
expect boot 3
one_ring 1 3
