#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The detection time of the record is raised, and the files keep the default. The leader is cut
# off with a long lease, and the other hosts reboot. They must still wait for that lease.
# check: VMFILES=tools/packaging
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/operator.sh
. "$(dirname "$0")/../lib/operator.sh"

# The candidates share a log, which so shows the order of their lines.
start_candidate() { exec_on "$1" leader lead "$2" "$dir/disk" >>"$dir/leader.log" 2>&1 & }
leads() { wait_for 60 grep "$1 leads" "$dir/leader.log"; }

setup() {
	cluster_up 1 2 3 && on 1 gsockctl cluster set detect 20s &&
		start_candidate 1 ann && leads ann || return
	# The length of the lease is not visible. Ten heartbeats suffice to get the long one.
	pause "$scale"
}
check 'host 1 leads, with a detection time of 20 s' setup
check 'the time of a single node cannot be changed' \
	says 1 'cluster set' on 2 gsockctl node set detect 2s

one_leader() {
	: >"$dir/leader.log"
	apart 1 && reboot 2 3 && start_candidate 2 bob && leads bob &&
		[ "$(uniq "$dir/leader.log" | xargs)" = 'ann follows bob leads' ]
}
check 'the old leader follows before a rebooted host leads' one_leader
check 'the rebooted host has the time of the record' prints 'detect 20000ms' 2 cluster show

lost_disks() { power_off 2 3 && rm -r "$dir"/[23]/lib/gsock && boot 2 3 && get_no_quorum 2 3; }
check 'two hosts that have lost the record with their disks form no cluster' lost_disks

all_off
rm -r "$dir"
finish
