#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gfs2.sh corosync|gsock-corosync: Debian's dlm_controld and GFS2 in two guests that share a
# disk. This script is also their fence device. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
stack=$1 script=gfs2 script_dir=selftests/corosync lifetime=2400 reply_limit=600
# shellcheck source=selftests/vm/pair.sh
. selftests/vm/pair.sh

truncate -s 256M "$tmp/disk"
export VMDISKS=$tmp/disk,file.locking=off VMMODULES='configfs crc32c_generic dlm gfs2' \
	VMPROGRAMS='gsock-corosync gsockctl'
VMFILES=$(echo selftests/corosync/guest build/corosync/debian build/corosync/guest/corosync-*)

# Guest b is to survive. When as many nodes merge on each side, dlm_controld lets the lowest
# node id kill the other side, whatever their votes are.
boot_a() { start_guest a 6.12-generic 7001 7002 "$stack" 2; }
boot_b() { start_guest b 6.12-generic 7002 7001 "$stack" 1; }

explain() {
	for g in a b; do [ ! -e "$tmp/$g.pid" ] || at $g explain | sed "s/^/$g: /"; done
}

# start_cluster two_node|weighted
start_cluster() { both start_stack "$1" && both start_dlm && at a mount_disk && at b mount_disk; }

# The writer of guest a sends the number of each record that it has synced to the host.
synced() { tail -n 2 build/vm/gfs2-a.out | head -n 1; }
write() { both start_writer && both has_written 20; }

# Until it knows that a is off, b must not touch what a had locked.
waits_for_fencing() { at b wants_to_fence 2 && at b reader_is_blocked; }
recovers() {
	echo "guest a had synced $(synced) records"
	at b confirm_fencing && at b reads_records "$(synced)" && at b has_replayed_journal &&
		at b has_written 20
}

# ---- a writer dies ----

boot_a && boot_b
booted() { reply a && reply b && at a make_file_system; }
check 'two guests boot, and share a disk' booted || finish
check 'both mount GFS2, with two_node' start_cluster two_node || finish
check 'both append records, and sync each' write || finish
check 'guest a loses its power' kill_guest a || finish
check 'b asks to fence it, and waits for that' waits_for_fencing || finish
check 'then b recovers, and has all that a had synced' verbosely recovers || finish
check 'fsck finds no fault' at b unmount_and_check || finish

# ---- a merge of two nodes that have state ----

# With two_node, dlm_controld would leave such a merge to the race of the fence agents.
restart() { at b stop_stack && boot_a && reply a && start_cluster weighted && write; }
check 'both mount it again, with more votes for b' restart || finish

cut() { at a link down && at a has_lost_quorum && at b wants_to_fence 2; }
check 'a is cut off, and b asks to fence it' cut || finish
merge() { at a link up && at b sees_stateful_merge && at a daemon_is_killed; }
check 'a returns before that: dlm_controld on b kills its daemon' merge || finish
check 'guest a is fenced' kill_guest a || finish
check 'b recovers, and has all that a had synced' verbosely recovers || finish
check 'fsck finds no fault' at b unmount_and_check || finish

shut_down() { at b stop_stack && at b exit 0; }
check 'b exits, and its kernel log has no errors' shut_down || finish
finish
