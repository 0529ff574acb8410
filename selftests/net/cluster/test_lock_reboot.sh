#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The maxima for locks are raised but not saved. A holder with a long tolerance is cut off, and
# the other hosts reboot with the low maxima of their files. They must still wait for that holder.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
explain() { tail "$dir"/*.log; }

start_programs() {
	printf '%s\n' "node set detect $((600 * scale))ms max-tolerance 1s max-stop-time 1s" \
		"key use $(test_key)" "bearer add 10.0.0.$1" 'peer add 10.0.0.'{1,2,3} >"$dir/$1.conf"
	on "$1" gsockctl restore "$dir/$1.conf" 2>"$dir/restore$1.log"
}

reboot_others() { power_off 2 3 && boot 2 3 && wait_for 60 all_in_view 2 2 3; }
has_maxima() { on 2 gsockctl save | grep -x "node set max-tolerance $1 max-stop-time $2"; }
stored() { grep -r . "$dir/2/lib/gsock" | sort; }

# The holders lock a local file too, so the second one fails if the first is still running.
tolerance=$((20 * scale))s
setup() {
	local i
	boot 1 2 3 && wait_for 30 all_in_view 3 1 2 3 || return
	for i in 1 2 3; do on "$i" gsockctl node set max-tolerance "$tolerance" || return; done
	exec_on 1 gsock lock --tolerance "$tolerance" k -- \
		flock "$dir/resource" sh -c 'echo holds; exec sleep 99999' >"$dir/first.log" 2>&1 &
	wait_for 20 grep holds "$dir/first.log"
}
check 'host 1 holds a lock, with a raised tolerance' setup

one_holder() {
	link_cut 1 && reboot_others &&
		on 2 gsock lock -w $((60 * scale)) k -- flock -n "$dir/resource" true
}
check 'a rebooted host gets the lock only after the holder has stopped' one_holder
check 'restore says how to lower the maximum' \
	grep 'stays at .*node set max-tolerance 1000ms' "$dir/restore2.log"

reloaded() { start_programs 2 && has_maxima $((20000 * scale))ms 1000ms; }
check 'a reload does not lower it either' reloaded

# is_refused MESSAGE SETTING...: "node set" fails, and changes neither the node nor a file.
is_refused() {
	local before
	before=$(on 2 gsockctl save && stored)
	says 1 "$1" on 2 gsockctl node set "${@:2}" &&
		[ "$(on 2 gsockctl save && stored)" = "$before" ]
}
check 'a maximum is not lowered while a host is absent' is_refused 'absent.*--force' max-tolerance 1s

restart_service() { on 2 gsockctl restore /dev/null && start_programs 2; }
lowered() {
	on 2 gsockctl node set --force max-tolerance 1s && restart_service &&
		has_maxima 1000ms 1000ms && reboot_others && has_maxima 1000ms 1000ms
}
check 'a maximum that is lowered on a running node stays low' lowered

check 'settings that the kernel refuses are not stored' \
	is_refused '3 heartbeats' max-stop-time 5m detect 20s heartbeat 10s

on 2 mount -o remount,bind,ro /var/lib
check 'a detection time that cannot be stored is refused' \
	is_refused 'detection-time: Read-only.*writable' detect 20s
check 'and so is a maximum' is_refused 'max-stop-time: Read-only.*writable' max-stop-time 5m
check 'a value that cannot be lowered on disk causes a warning' \
	says 0 'keeps the higher value' on 2 gsockctl node set --force max-stop-time 500ms
check 'the stored settings need no writable disk' restart_service

first_bearer_refused() {
	on 2 gsockctl restore /dev/null && on 2 gsockctl node set detect 20s &&
		says 1 'detection-time: Read-only' on 2 gsockctl bearer add 10.0.0.2
}
check 'a node does not start with a setting that cannot be stored' first_bearer_refused

damaged() {
	echo garbage >"$dir/2/lib/gsock/max-stop-time" && reboot_others &&
		grep 'max-stop-time: contains no time' "$dir/restore2.log" &&
		has_maxima 1000ms 1800000ms && on 2 gsockctl node set --force max-stop-time 1s &&
		grep -x 1000 "$dir/2/lib/gsock/max-stop-time"
}
check 'a damaged file counts as the highest value, until the maximum is set' damaged

# Host 2 starts with the defaults on an empty disk, and then gets its file with the low maxima.
defaults_kept() {
	rm "$dir"/2/lib/gsock/max-* && on 2 gsockctl restore /dev/null &&
		grep -v '^node set' "$dir/2.conf" | on 2 gsockctl restore - &&
		reboot_others && grep 'max-stop-time stays at 30000ms' "$dir/restore2.log"
}
check 'a new file and a reboot do not lower the defaults either' defaults_kept

power_off 1 2 3
rm -r "$dir"
nodes_down
finish
