#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The holder of a lock is cut off, and the other hosts restart, so that they forget it. Whatever
# the operator has changed before, the next holder must wait until the first has stopped.
# check: extended VMFILES=tools/packaging
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/operator.sh
. "$(dirname "$0")/../lib/operator.sh"

longest=(--tolerance 10s --stop-time 30s)

# db3 knows of the holder on db1, and keeps running, but the formation discards that knowledge.
db2_restarts() {
	apart 1 && wait_for 20 all_in_view 2 2 3 && on 2 systemctl restart gsock && takes_over 3
}

longest_times() {
	cluster_up 1 2 3 && says 2 max-tolerance on 2 gsockctl node set max-tolerance 1s &&
		hold 1 "${longest[@]}" && db2_restarts
}
scene 'no host can shorten the wait for a holder with the longest times' longest_times

new_hosts_wait() {
	cluster_up 1 && says 71 'at most 10 s' on 1 gsock lock --tolerance 90s k -- true &&
		hold 1 "${longest[@]}" || return
	append $'peer add db2\npeer add db3' 1 && reload 1 && new_hosts 2 3 && copy_files 1 2 3 &&
		start 2 3 && on 1 gsockctl cluster add db2 && on 1 gsockctl cluster add db3 &&
		still_held && db2_restarts
}
scene 'hosts that were added later wait for that holder too' new_hosts_wait

stopped_service() { cluster_up 1 2 3 && hold 1 "${longest[@]}" && on 1 systemctl stop gsock && takes_over 2; }
scene 'the host of the holder stops its node' stopped_service

# The files have the default time, with which the others would exclude db1 within its lease.
lowered_detect() {
	cluster_up 1 2 3 && change_detect_time 30000 && hold 1 && apart 1 || return
	reload 2 3 && says 1 'cluster set' on 2 gsockctl node set detect 1200ms && takes_over 3
}
scene 'the detection time is not lowered while the holder is cut off' lowered_detect

listed_without_vote() {
	cluster_up 1 2 3 && on 2 gsockctl cluster set db1 votes 0 && hold 1 "${longest[@]}" &&
		apart 1 && reboot 2 3 && takes_over 3
}
scene 'the holder has no vote, and all voters reboot' listed_without_vote

# db1 is all of its record, and db2 has joined by discovery.
unlisted_worker() {
	configure_hosts 1 2 && edit '/^peer add/d; s/^bearer add self/bearer add eth0 discover on/' 1 2 &&
		append 'node set cluster office detect 10s bootstrap-expect 1' 1 &&
		append 'node set cluster office detect 10s bootstrap-expect 2' 2 || return
	start 1 && wait_for 60 any_quorate 1 && start 2 && wait_for 60 all_in_view 2 1 2 &&
		has_votes 1 1 2 && hold 2 "${longest[@]}" || return
	apart 2 && on 1 systemctl restart gsock && takes_over 1
}
scene 'the holder is not listed, and the only voter restarts' unlisted_worker

removed_holder() {
	cluster_up 1 2 3 && hold 3 "${longest[@]}" && apart 3 && wait_for 20 all_in_view 2 1 2 &&
		on 1 gsockctl cluster remove db3 && edit '/^peer add db3/d' 1 2 &&
		reboot 1 2 && takes_over 1
}
scene 'the host of the holder is removed, and all remaining hosts reboot' removed_holder

# After the reboot, no host knows of db3. So the removal itself must have waited for the holder.
volatile_removal() {
	configure_hosts 1 2 3 && append 'node set volatile on' 1 2 3 && start 1 2 3 &&
		wait_for 30 all_in_view 3 1 2 3 && hold 3 "${longest[@]}" || return
	apart 3 && wait_for 20 all_in_view 2 1 2 && on 1 gsockctl cluster remove db3 &&
		edit '/^peer add db3/d' 1 2 && reboot 1 2 && takes_over 1 &&
		says 1 'cannot remove itself' on 2 gsockctl cluster remove db2
}
scene 'likewise if the hosts are volatile' volatile_removal

# db3 does not know that it has been removed, and would be a majority of three with db2.
removed_host_returns() {
	cluster_up 1 2 3 && power_off 3 && wait_for 20 all_in_view 2 1 2 &&
		on 1 gsockctl cluster remove db3 || return
	power_off 2 && boot_apart 2 3 && get_no_quorum 2 3
}
scene 'a removed host gives no quorum to a remaining one' removed_host_returns

rm -r "$dir"
finish
