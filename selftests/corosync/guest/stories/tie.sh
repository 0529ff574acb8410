# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The callbacks with auto_tie_breaker, which favours the node that starts last.
quorum=$'auto_tie_breaker: 1\nauto_tie_breaker_node: highest' configure 2
expect boot 1
expect wait_for 20 is_serving 1
expect client 1
step '1 2' boot_apart 2
step '1 2' client 2
step '2 1 2' heal 2
step '1 1 2' split 2
step '2 1 2' heal 2
callbacks 1 2
on 1 corosync-quorumtool -s | grep ^Flags
