#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# `make check-all T=two-guests`: a cluster of two guests with different kernels. Guest a has nodes
# 1 and 2, guest b has node 3. Guest b is paused for 10 s, first by SIGSTOP to QEMU,
# then by suspend to RAM. Nodes 1 and 2 must continue. Node 3 must deliver nothing from
# the epoch that has ended, and must rejoin. Finally the checker reads the histories of
# all members. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
script=two
# shellcheck source=selftests/vm/pair.sh
. selftests/vm/pair.sh

cluster() {
	reply a && reply b && both nodes_here && both together
}

traffic() {
	both members_here && at a wait_for 30 heard '\"from\":\"3:' 20 &&
		at b wait_for 30 heard '\"from\":\"[12]:' 20
}

halt() {
	local pid
	since=$SECONDS
	pid=$(cat "$tmp/b.pid") && kill -STOP "$pid" || return
	until grep -q '^State:.*T' "/proc/$pid/status"; do
		[ $((SECONDS - since)) -lt 10 ] || return
	done
}
resume() { kill -CONT "$(cat "$tmp/b.pid")"; }

# stop_HOW: pause guest b, then set $after to the time in guest a.
# resume_HOW: resume guest b.
stop_signal() { halt && after=$(at a clock); }
resume_signal() {
	local left=$((since + 11 - SECONDS))
	[ "$left" -le 0 ] || sleep "$left"
	resume
}
# Also stop QEMU once the guest is suspended. On a slow host, the guest's alarm could
# otherwise wake it before the other nodes have been checked.
stop_suspend() {
	request b suspend 12
	after=$(at a 'wait_for 10 silent && clock') && halt
}
resume_suspend() { resume && reply b; }

# pause_node HOW: pause node 3 and check that the others continue. Append a line for
# late.py to $tmp/pauses.
pause_node() {
	local epoch before after
	both together || return
	leases_lost=$(at b counter 3 leases_lost)
	epoch=$(at b epoch 3)
	before=$(at b clock)
	"stop_$1" || return
	echo "$epoch $after $before" >>"$tmp/pauses"
	at a continues_without_3 "$epoch"
}

# resume_node HOW: resume node 3, which must detect the pause and rejoin.
resume_node() {
	local now before more
	"resume_$1" && now=$(at b clock) && more=$(at b counter 3 leases_lost) || return
	read -r _ _ before < <(tail -n 1 "$tmp/pauses")
	echo "its clock advanced by $((now - before)) ms"
	[ $((now - before)) -ge 10000 ] || return
	echo "leases lost: $leases_lost before, $more now"
	[ "$more" -gt "$leases_lost" ] && both together
}

late() { python3 selftests/vm/late.py "$tmp/history" "$tmp/pauses"; }

shut_down() {
	both exit 0
}

start_guest a 6.1 7001 7002 1 2
start_guest b 6.12 7002 7001 3
check 'three nodes on two kernels form a cluster' cluster
check 'members on all three nodes receive from the other nodes' traffic
for how in signal suspend; do
	check "$how: the other nodes continue without node 3" pause_node $how
	check "$how: node 3 detects its pause and rejoins" verbosely resume_node $how
done
check 'the last message of each member reaches all others' collect_history
check 'node 3 delivered nothing from an epoch that had ended' verbosely late
check 'the checker finds no violation' verbosely build/checker "$tmp/history"
check 'both guests exit, and their kernel logs have no errors' shut_down
finish
