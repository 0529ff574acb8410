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

# is_refused MESSAGE SETTING...: "node set" fails, and changes neither the node nor a file.
stored() { grep -r . "$dir/2/lib/gsock" | sort; }
is_refused() {
	local before
	before=$(on 2 gsockctl save && stored)
	says 1 "$1" on 2 gsockctl node set "${@:2}" &&
		[ "$(on 2 gsockctl save && stored)" = "$before" ]
}
check 'a time that the kernel refuses is not stored' is_refused '3 heartbeats' detect 20s heartbeat 10s

on 2 mount -o remount,bind,ro /var/lib
check 'a time that cannot be stored is refused' \
	is_refused 'detection-time: Read-only.*writable' detect 20s

first_bearer_refused() {
	on 2 gsockctl restore /dev/null && on 2 gsockctl node set detect 20s &&
		says 1 'detection-time: Read-only' on 2 gsockctl bearer add 10.0.0.2
}
check 'a node does not start with such a time' first_bearer_refused

damaged() {
	echo garbage >"$dir/2/lib/gsock/detection-time" && start_programs 2 &&
		grep 'detection-time: contains no time' "$dir/restore2.log" &&
		grep 'starts after up to 53 s' "$dir/restore2.log"
}
check 'a damaged file counts as the longest time' damaged

power_off 1 2 3
rm -r "$dir"
nodes_down
finish
