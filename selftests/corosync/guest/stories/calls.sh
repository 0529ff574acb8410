# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The results of all functions of the five libraries.
expect cluster_up 3
expect wait_for 20 shows 'Total votes: +3' on 1 corosync-quorumtool -s
# libcpg reports its retries there.
on 1 cs_calls 2>/dev/null
