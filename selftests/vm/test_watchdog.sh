#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that vmrun.sh ignores stall reports caused by a paused emulator, and no
# others. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
kmsg=build/vm/watchdog.kmsg

# First the guest spins while the host stops QEMU, until the kernel reports a soft
# lockup. After the grace period of that pause, a real-time task starves watchdog.sh.
# Timer interrupts continue meanwhile, so a report from that period must count.
cat >"$tmp/guest.sh" <<'END'
spin() { for ((end = SECONDS + $1; SECONDS < end; )); do :; done; }
echo 1 >/proc/sys/kernel/watchdog_thresh
echo ready
until dmesg | grep -q 'soft lockup'; do spin 1; done
echo seen
read -r _ </dev/ttyS1
echo 10 >/proc/sys/kernel/watchdog_thresh
echo -1 >/proc/sys/kernel/sched_rt_runtime_us
sleep 4
chrt -f 1 taskset -c 1 bash -c "$(declare -f spin); spin 5
	echo 'rcu: INFO: a stall of our own' >/dev/kmsg"
# After two more context switches, watchdog.sh has evaluated that period.
switches() { awk '/^voluntary/ { print $2 }' "/proc/$watchdog/status"; }
for p in /proc/[0-9]*; do
	[ "$(tr '\0' ' ' <"$p/cmdline")" != 'bash /watchdog.sh 1 ' ] || watchdog=${p#/proc/}
done 2>/dev/null
before=$(switches) || exit
until (($(switches) >= before + 2)); do sleep 0.2; done
END
touch "$tmp/out"
mkfifo "$tmp/in"
exec 3<>"$tmp/in"
VMLOAD=0 VMNAME=watchdog VMTIMEOUT=200 VMPID=$tmp/pid VMIN=$tmp/in \
	RUN='bash /root/guest.sh' VMFILES="$tmp/guest.sh $(command -v chrt)" \
	selftests/vm/vmrun.sh >"$tmp/out" 2>&1 &
guest=$!

# VMTIMEOUT is the deadline.
until grep -q '^seen' "$tmp/out" || ! kill -0 $guest; do
	if grep -q '^ready' "$tmp/out"; then
		kill -STOP "$(cat "$tmp/pid")"
		sleep 4
		kill -CONT "$(cat "$tmp/pid")"
	fi
	sleep 2
done
echo >&3
wait $guest
status=$?

explain() { head -n 40 "$tmp/out"; }
check 'the kernel reports a stopped emulator as a lockup' grep -q 'BUG: soft lockup' $kmsg
reports_only_pause() {
	grep -q 'was paused' "$tmp/out" && ! grep -q 'soft lockup\|Call Trace' "$tmp/out"
}
check 'vmrun.sh reports a pause of the emulator, and no error' reports_only_pause
reports_stall() { [ "$status" = 92 ] && grep -q 'a stall of our own' "$tmp/out"; }
check 'a stall of a running CPU is an error' reports_stall
finish
