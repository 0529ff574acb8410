#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The tolerance and the stop time of locks in the kernel: holders that use all their time
# never overlap, and nobody waits for more than that. Also stopped waiters and long queues.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
preempt_fully
dir=$(mktemp -d)
cd "$dir" || exit
explain() {
	tail -n 5 ./*.out
	uniq -c spans | tail
}
try() { ! [[ $2 =~ ${ONLY-} ]] || check "$@"; }
now_ms() { now=$((${EPOCHREALTIME/./} / 1000)); }
: >notes
note() { echo "# $*" >>notes; }

lock() { /bin/nsenter "-n/run/netns/n$1" gsock lock "${@:2}"; }
# start NAME NODE TOLERANCE_MS STOP_MS [LOCK]: contend for the lock k in the background.
start() {
	launch "$1" "$1.out" /bin/nsenter "-n/run/netns/n$2" \
		kit_lock_user hold "${5-k}" "$3" "$4" "spans${5-}"
}
holds() { grep -q held "$1.out"; }
lost() { grep -q lost "$1.out"; }
queue() { [ "$(lock "$1" show k | awk '{ printf "%s ", $1 }')" = "$2 " ]; }
# The checker: the tokens in the file never fall, so the lines of each holder are contiguous.
passed_to() { wait_for "${2-15}" holds "$1" && sleep 0.3 && sort -c spans && [ "$(uniq spans | wc -l)" = 2 ]; }
clear() {
	local name
	for name in "${!pid[@]}"; do
		kill "${pid[$name]}" 2>/dev/null
		wait "${pid[$name]}"
		unset "pid[$name]"
	done
	rm -f ./*.out spans*
}
heal() { link_heal "$1" && wait_for 40 all_in_view 3 1 2 3; }
# holder TOLERANCE_MS STOP_MS: "a" holds the lock on node 1.
holder() { clear && start a 1 "$@" && wait_for 10 holds a; }
# two_in_line TOLERANCE_MS STOP_MS: also, "b" waits on node 2, with the default times.
two_in_line() { holder "$@" && start b 2 0 0 && wait_for 5 queue 2 'holds waits'; }
excluded() { link_cut 1 && wait_for 10 all_in_view 2 2 3; }

# With supplied records, two nodes form a cluster even if one of them has rebooted.
SUPPLIED=1
DETECT_MS=1200 check 'three nodes form a cluster' nodes_up 3

# With the default detection time, the lease ends after 0.8 s at most. The silence, which is
# up to a heartbeat longer than the outage, has to stay below 1.2 s: flap damping would keep
# an excluded node out for longer than the tolerance. The link keeps its carrier, so that the
# outage does not last until an ARP request is repeated.
short_outage() {
	two_in_line 0 0 && ip link set v1 nomaster && sleep 0.9 && ip link set v1 master br0 &&
		wait_for 40 all_in_view 3 1 2 3 && sleep 1.5 && ! lost a && ! holds b
}
try 'by default, a holder rides through an outage that suspends its node' short_outage
check 'the detection time can be lowered' change_detect_time 600

restart_node() { link_cut "$1" && ip netns del "n$1" && link_up "$1" && node_config "$1" 3; }
reboot_node() { restart_node "$1" && wait_for 40 all_in_view 3 1 2 3; }
others_reboot() {
	clear && start a 3 0 0 && wait_for 10 holds a && reboot_node 1 && reboot_node 2 &&
		wait_for 10 queue 1 holds && ! lost a
}
try 'it also outlasts a crash and a reboot of each other host' others_reboot

# The pause outlasts the 12.6 s for which "b" would await "a", had "a" stayed absent.
ride_through() {
	two_in_line 8000 2000 && excluded && queue 2 'holds waits' &&
		lock 3 -n --verbose k -- true 2>&1 | grep 'held by' && heal 1 &&
		wait_for 5 queue 1 'holds waits' && lock 3 show | grep '^k  n1 .* waiters 1' &&
		sleep 13 && ! lost a && ! holds b && kill "${pid[a]}" && wait_for 2 holds b && passed_to b
}
try 'an excluded holder keeps the lock if it is back within its tolerance' ride_through

cut() {
	two_in_line 2000 1500 && link_cut 1 && passed_to b && grep 'out of touch' a.out && heal 1
}
try 'a waiter with shorter times waits for those of the holder' cut

cut_longer() {
	holder 0 0 && start b 2 2000 1500 && wait_for 5 queue 2 'holds waits' && link_cut 1 &&
		wait_for 4 holds b && passed_to b && heal 1
}
try 'and one with longer times does not wait for its own' cut_longer

newcomer() {
	holder 6000 2000 && excluded && queue 2 holds && ! lock 2 show &&
		restart_node 3 && start b 3 0 0 && passed_to b 60 && heal 1
}
try 'a cluster that cannot know of the holder waits for the maxima' newcomer

# The lock k gets a waiter, and the lock "idle" has no group.
missing_host() {
	local name
	clear && excluded && restart_node 3 &&
		wait_for 10 all_in_view 2 2 3 && start b 2 0 0 || return
	for name in k idle; do
		/bin/nsenter -n/run/netns/n3 gsock lock show -w "$name" >"$name.out" &
		pid[$name]=$!
	done
	ctl 3 access add lock:idle reader user 1000 || return
	/bin/nsenter -n/run/netns/n3 -S 1000 -G 1000 gsock lock show -w idle >reader.out 2>&1 &
	pid[reader]=$!
	says 71 'may be held.*--force NAME.* switched off' lock 3 -n -E 0 other -- true &&
		says 1 'may hold locks.*show NAME' lock 3 show &&
		says 1 'may be held' lock 3 break other &&
		wait_for 3 grep unknown k.out && wait_for 3 grep unknown idle.out &&
		wait_for 3 grep unknown reader.out &&
		! grep -E 'holds|free' k.out idle.out reader.out && ! holds b &&
		lock 3 break --force other && says 0 free lock 3 show other && wait_for 60 holds b &&
		wait_for 3 grep holds k.out && wait_for 3 grep free idle.out &&
		wait_for 3 grep free reader.out && heal 1
}
try 'meanwhile no command says that a lock is free, or names a holder' missing_host

unrelated() {
	holder 6000 2000 && excluded && lock 3 -w 1 other -- true &&
		lock 3 -n --verbose k -- true 2>&1 | grep 'out of touch.*--force' &&
		start b 3 0 0 && passed_to b && heal 1
}
try 'the loss of a holder delays no other lock, and a request says what it waits for' unrelated

killed() {
	holder 0 1500 && kill -9 "${pid[a]}" && start b 2 0 0 && passed_to b
}
try 'after kill -9 of the only member, a newcomer waits for the stop time' killed

broken() {
	two_in_line 0 1500 && kill -STOP "${pid[a]}" && lock 3 break k && passed_to b &&
		kill -CONT "${pid[a]}" && wait_for 5 lost a
}
try 'break waits for the stop time of a holder that hangs' broken

# withdrawn COMMAND...: after COMMAND, "b" waits until "a", which is stopped, must have ended.
withdrawn() {
	wait_for 10 holds a && start b 2 0 0 && wait_for 5 queue 2 'holds waits' &&
		kill -STOP "${pid[a]}" && "$@" && passed_to b && kill -CONT "${pid[a]}" && wait_for 5 lost a
}
rule_deleted() {
	clear && ctl 1 access add lock:k member user 1000 && ctl 2 access add lock:k &&
		chmod 777 . || return
	/bin/nsenter -n/run/netns/n1 -S 1000 -G 1000 kit_lock_user hold k 2000 1500 spans >a.out &
	pid[a]=$!
	withdrawn ctl 1 access del lock:k && ctl 2 access del lock:k
}
try 'so does a holder whose access is withdrawn' rule_deleted

detached() {
	clear && ip netns add nbox && ctl 1 container attach box netns /run/netns/nbox member lock:k &&
		start a box 2000 1500 && withdrawn ctl 1 container detach box
}
try '... or whose container is detached' detached

# as_process_1 COMMAND...: COMMAND holds the lock as process 1 of a container, and writes to
# "spans" until it is killed. In a guest, the container also has a CPU limit.
limited=/tmp/cg2/limited
as_process_1() {
	local status
	clear && ip netns add ninit &&
		ctl 1 container attach init netns /run/netns/ninit member lock:k || return
	launch a a.out /bin/nsenter -n/run/netns/ninit \
		/usr/bin/unshare --pid --kill-child --mount-proc "$@"

	wait_for 60 test -s spans && limit_cpu && start b 2 0 0 &&
		wait_for 5 queue 2 'holds waits' && link_cut 1 && passed_to b && wait_for 5 exited a
	status=$?

	kill_bg a
	[ ! -d "$limited" ] || wait_for 5 rmdir "$limited"
	ctl 1 container detach init && ip netns del ninit && heal 1 && return "$status"
}
limit_cpu() {
	local process
	in_guest || return 0
	cgroup_up "$limited" || return
	grep -qw cpu /tmp/cg2/cgroup.controllers || return 0
	echo +cpu >/tmp/cg2/cgroup.subtree_control || return
	[ ! -e "$limited/cpu.max" ] || echo 5000 20000 >"$limited/cpu.max" || return
	for process in $(ip netns pids ninit); do echo "$process" >"$limited/cgroup.procs"; done
}

# shellcheck disable=SC2016 # The command under the lock has the token.
command_in_container() {
	as_process_1 gsock lock k -- bash -c 'trap "" TERM
		while :; do echo "$GSOCK_TOKEN" >>spans; read -rt 0.02 <>/tmp/sleep.fifo; done'
}
# shellcheck disable=SC2016
without_cap_kill() {
	as_process_1 /usr/bin/setpriv --bounding-set=-kill gsock lock k -- \
		bash -c 'exec /usr/bin/setpriv --reuid 1000 bash -c "$0" >>spans <>/tmp/sleep.fifo' \
		'while :; do echo "$GSOCK_TOKEN"; read -rt 0.02; done' &&
		grep 'ending the container' a.out
}
python_in_container() {
	as_process_1 python3 -c 'if True:
		import gsock, os, signal, sys, time
		assert os.getpid() == 1
		signal.signal(signal.SIGTERM, getattr(signal, sys.argv[1]))
		with gsock.lock("k") as held:
			spans = open("spans", "ab", buffering=0)
			while True:
				spans.write(f"{held.token}\n".encode())
				time.sleep(0.02)' "$1"
}
try 'gsock lock stops its command in time as process 1 of a container' command_in_container
try '... even if it may not signal the command' without_cap_kill
if command -v python3 >/dev/null; then
	try 'a Python program is stopped as process 1' python_in_container SIG_DFL
	try '... even if it ignores SIGTERM' python_in_container SIG_IGN
else
	skip 'a Python program is stopped as process 1' 'needs Python'
fi

forced() {
	two_in_line 6000 2000 && excluded && exits 1 lock 3 break k && lock 3 break --force k &&
		wait_for 2 holds b && heal 1 && wait_for 3 lost a && ! lost b
}
try 'break --force ends the wait, and the holder that returns is not confirmed' forced

# The advice to force is followed after the wait has ended, so it meets a holder that is in touch.
forced_late() {
	two_in_line 0 1500 && says 0 'in touch keeps the lock' lock 3 break --force k &&
		sleep 2 && ! lost a && ! holds b &&
		says 1 'run as root' /bin/nsenter -n/run/netns/n2 -S 1000 -G 1000 \
			gsock lock break --force mine
}
try 'it leaves the lock to a holder that is in touch, and needs root' forced_late

maxima() {
	clear && start a 2 0 30001 && wait_for 5 grep 'stop time of a lock is at most 30 s' a.out &&
		start b 1 10001 0 && wait_for 5 grep 'tolerance of a lock is at most 10 s' b.out &&
		start c 1 10000 30000 && wait_for 5 holds c
}
try 'a request above a maximum is refused' maxima

without_votes() {
	clear && ctl 2 cluster set n1 votes 0 && holder 10000 30000 &&
		ctl 2 cluster set n1 votes 1 && ! lost a
}
try 'a node without votes permits the same times' without_votes

stopped_waiter() {
	two_in_line 0 0 && kill -STOP "${pid[b]}" && kill "${pid[a]}" &&
		lock 3 -w $((4 * scale)) k -- true && kill -CONT "${pid[b]}" && passed_to b
}
try 'a stopped waiter loses its turn, and queues again' stopped_waiter

# The costs below are those of the default preemption. A debug kernel gets smaller volumes.
restore_preempt

listed() { lock 1 show | grep -q "^k .* waiters $1\$"; }
# pass_on N: set "cost" to the microseconds for which each of N waiters has the lock.
pass_on() {
	local i begin
	holder 0 0 || return
	for i in 1 2 3; do
		/bin/nsenter "-n/run/netns/n$i" kit_lock_user queue k $(($1 / 3)) inside &
		pid[$i]=$!
	done
	wait_for 60 listed "$1" && sleep 1 && now_ms && begin=$now && kill "${pid[a]}" &&
		wait "${pid[1]}" && wait "${pid[2]}" && wait "${pid[3]}" && now_ms || return
	cost=$(((now - begin) * 1000 / $1))
	note "$1 waiters: $cost us each"
}
many_waiters() {
	local few
	pass_on 30 && few=$cost && pass_on $((300 / scale)) && [ "$cost" -le $((2 * few)) ]
}
try 'passing the lock on costs at most twice as much with 300 waiters as with 30' many_waiters

many_locks() { clear && (ulimit -n 8192 && on 1 kit_lock_user many $((2000 / scale ** 2))); }
try 'a process holds 2,000 locks at once' many_locks

no_locks() { local list && list=$(lock 1 show) && [ -z "$list" ]; }
services() {
	clear && wait_for 20 no_locks || return
	/bin/nsenter -n/run/netns/n1 gsock service add web -- sleep 1000 &
	pid[web]=$!
	wait_for 5 eval 'in_node 2 gsock service show | grep -x "web  instances 1"' &&
		in_node 2 gsock service show -j | json_check && link_cut 3 &&
		wait_for 10 eval '! in_node 3 gsock service show' && ! lock 3 show && heal 3
}
try 'service show; without a quorum, the lists fail' services

clear
cat notes
cd / && rm -r "$dir"
nodes_down
finish
