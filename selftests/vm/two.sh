#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The test of `make two-guests`: two guests with different kernels on one
# network. One of them stands still for 10 s, first because QEMU is stopped
# (SIGSTOP), then because the machine is suspended to memory. The nodes of the
# other guest have to go on. The node that stood still may deliver nothing of
# the epoch that is over, and has to come back. The checker reads what all members
# saw. Guest a has nodes 1 and 2, guest b has node 3. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
tmp=$(mktemp -d)
declare -A in=() out=()
began=$SECONDS tests=0 fails=0

# The network is a pair of UDP sockets, on an address of the loopback that no
# other run on this machine uses. Datagrams are lost when a guest that stands
# still has no room for them, as on a real network.
net=127.$(($$ >> 16)).$(($$ >> 8 & 255)).$(($$ & 255))

# boot a|b KERNEL FROM TO NODE...: starts a guest that has these nodes, sends
# from port FROM and to port TO. The guest answers when it is ready, and once
# more when it ends.
boot() {
	local g=$1 kernel=$2 from=$3 to=$4 fd
	shift 4
	mkfifo "$tmp/$g.in" "$tmp/$g.out"
	exec {fd}<>"$tmp/$g.in"
	in[$g]=$fd
	exec {fd}<>"$tmp/$g.out"
	out[$g]=$fd
	{
		RUN="bash /root/two_guest.sh $*" VMFILES=selftests/vm/two_guest.sh \
			VMKERNEL=$kernel VMNAME="two-$g" VMMEM=1G VMSMP=1 VMTIMEOUT=480 \
			VMIN="$tmp/$g.in" VMPID="$tmp/$g.pid" \
			VMNET="socket,localaddr=$net:$from,udp=$net:$to,model=virtio-net-pci,mac=52:54:00:00:${from::2}:${from:2}" \
			selftests/vm/vmrun.sh 2>&1
		echo "= $?" >"$tmp/$g.end"
		cat "$tmp/$g.end"
	} >"$tmp/$g.out" &
}

# tell a|b COMMAND...: lets the guest run a command.
# answer a|b: prints the output of the command, and has its status.
# at: both of these. both: the same in both guests, at the same time.
tell() {
	local g=$1
	shift
	echo "$*" >&"${in[$g]}"
}
answer() {
	local line patience=150
	[ ! -e "$tmp/$1.end" ] || patience=1
	while IFS= read -rt $patience -u "${out[$1]}" line; do
		[[ $line = '= '* ]] && return "${line#= }"
		echo "$line"
	done
	echo "guest $1 does not answer"
	return 1
}
at() {
	tell "$@"
	answer "$1"
}
both() {
	tell a "$@"
	tell b "$@"
	answer a
	local status=$?
	answer b && return $status
}

check() {
	local name=$1 status=ok
	shift
	"$@" >"$tmp/said" 2>&1 || {
		fails=$((fails + 1))
		status='not ok'
	}
	sed 's/^/# /' "$tmp/said"
	tests=$((tests + 1))
	echo "$status $tests - $name ($((SECONDS - began)) s)"
}

end() {
	local g
	for g in a b; do
		# A process that is stopped reacts to no other signal.
		[ ! -s "$tmp/$g.pid" ] || kill -9 "$(cat "$tmp/$g.pid")"
	done
	wait
	rm -rf "$tmp"
}
trap end EXIT

# ---- the tests ----

cluster() {
	answer a && answer b && both nodes_here && both together
}

talk() {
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
run_on() { kill -CONT "$(cat "$tmp/b.pid")"; }

# stop_HOW: stops guest b with node 3. $after is a time on the clock of guest a
# after that.
# go_HOW: lets guest b run again.
stop_signal() { halt && after=$(at a clock); }
go_signal() {
	local left=$((since + 11 - SECONDS))
	[ $left -le 0 ] || sleep $left
	run_on
}
# When the guest sleeps QEMU is stopped as well. On a slow host the guest's
# alarm could wake it before the other nodes have been checked.
stop_suspend() {
	tell b suspend 12
	after=$(at a 'wait_for 10 silent && clock') && halt
}
go_suspend() { run_on && answer b; }

# still HOW: stops node 3 and checks that the others go on. Adds a line to
# $tmp/stills (late.py): the epoch that is over, the clock of guest a after the
# stop, that of guest b before it.
still() {
	local epoch before after
	both together || return
	doubts=$(at b counter 3 revalidations)
	epoch=$(at b epoch 3)
	before=$(at b clock)
	"stop_$1" || return
	echo "$epoch $after $before" >>"$tmp/stills"
	at a goes_on "$epoch"
}

# back HOW: lets node 3 run again. It has to notice that it stood still, and to
# come back into the view of all.
back() {
	local now before more
	"go_$1" && now=$(at b clock) && more=$(at b counter 3 revalidations) || return
	read -r _ _ before < <(tail -n 1 "$tmp/stills")
	echo "its clock ran on by $((now - before)) ms"
	[ $((now - before)) -ge 10000 ] || return
	echo "doubts: $doubts before, $more now"
	[ "$more" -gt "$doubts" ] && both together
}

rest() {
	both rest calm calm && both rest fence 'done' && both rest end ended &&
		both hand_over || return
	gzip -dc build/vm/two-a.out build/vm/two-b.out >"$tmp/history"
}

late() { python3 selftests/vm/late.py "$tmp/history" "$tmp/stills"; }

over() {
	both exit 0
}

boot a 6.1 7001 7002 1 2
boot b 6.12 7002 7001 3
check 'three nodes on two kernels form a cluster' cluster
check 'members on all three nodes get messages of the others' talk
for how in signal suspend; do
	check "$how: the other nodes go on without node 3" still $how
	check "$how: node 3 notices its pause, and comes back" back $how
done
check 'the last message of each member reaches all others' rest
check 'node 3 delivered nothing of an epoch that was over' late
check 'the checker finds nothing wrong' build/checker "$tmp/history"
check 'both guests end, and their kernels report no trouble' over
echo "1..$tests"
[ $fails = 0 ]
