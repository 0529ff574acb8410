#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=0
# The attacks of api/hostile.c by a local user, on eleven nodes. One check bounds a delay by
# the rate of a link, so the guest's processor must be fast enough to encrypt at that rate.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it exhausts the limits of a user'

cluster_up() {
	local i
	bridge_up
	for i in {1..11}; do link_up "$i" || return; done
	for i in {1..11}; do
		in_node "$i" gsockctl restore - <<-END || return
			node set id $i cluster test bootstrap-expect 11
			node set heartbeat $((100 * scale))ms detect $((1200 * scale))ms
			key use $(cluster_key)
			bearer add $(addr "$i") discover on
		END
	done
	wait_for 30 view_is 1 11
}

check 'eleven nodes form a cluster' cluster_up
views=$(counter 1 view_changes)
subtest "no user disturbs another's messages" api_hostile
check 'the node view has never changed' test "$(counter 1 view_changes)" = "$views"
check 'all nodes can be removed' nodes_down
finish
