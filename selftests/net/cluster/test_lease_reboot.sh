#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The detection time is raised but not saved. The leader is cut off with a long lease, and the
# other hosts reboot with the short time of their files. They must still wait for that lease.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
explain() { tail "$dir"/*.log; }

start_programs() {
	printf '%s\n' "node set detect $((600 * scale))ms" "key use $(test_key)" \
		"bearer add 10.0.0.$1" 'peer add 10.0.0.'{1,2,3} >"$dir/$1.conf"
	on "$1" gsockctl restore "$dir/$1.conf" 2>"$dir/restore$1.log"
}

# The candidates share a log, which so shows the order of their lines.
start_candidate() { exec_on "$1" leader lead "$2" "$dir/disk" >>"$dir/leader.log" 2>&1 & }
leads() { wait_for 20 grep "$1 leads" "$dir/leader.log"; }

setup() {
	local i
	boot 1 2 3 && wait_for 30 all_in_view 3 1 2 3 || return
	for i in 1 2 3; do on "$i" gsockctl node set detect 20s || return; done
	start_candidate 1 ann && leads ann || return
	# The length of the lease is not visible. Ten heartbeats suffice to get the long one.
	pause "$scale"
}
check 'host 1 leads, with a detection time of 20 s' setup

reboot_others() { power_off 2 3 && boot 2 3 && wait_for 60 all_in_view 2 2 3; }
one_leader() {
	: >"$dir/leader.log"
	link_cut 1 && reboot_others && start_candidate 2 bob && leads bob &&
		[ "$(uniq "$dir/leader.log" | xargs)" = 'ann follows bob leads' ]
}
check 'the old leader follows before a rebooted host leads' one_leader
check 'restore explains the wait' grep 'starts after up to 18 s' "$dir/restore2.log"
check 'the node has the time of its file' prints "detect $((600 * scale))ms" 2 save

file_deleted() {
	rm "$dir"/[23]/lib/gsock/detection-time && reboot_others &&
		! grep 'starts after' "$dir/restore2.log"
}
check 'the note ends when the stored time is deleted' file_deleted

power_off 1 2 3
rm -r "$dir"
nodes_down
finish
