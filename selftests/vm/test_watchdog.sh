#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that vmrun.sh excuses a stall of the emulator, and no other one. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
kmsg=build/vm/watchdog.kmsg

# First the guest keeps a processor busy while the host stops the emulator, until the
# kernel has reported a soft lockup. When the excuse for that is over, a real-time task
# keeps the watchdog from its processor. Its timer interrupts go on, so a report from
# that time has no excuse.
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
# The watchdog has checked that time when it has gone to sleep twice since.
naps() { awk '/^voluntary/ { print $2 }' "/proc/$watchdog/status"; }
for p in /proc/[0-9]*; do
	[ "$(tr '\0' ' ' <"$p/cmdline")" != 'bash /watchdog.sh 1 ' ] || watchdog=${p#/proc/}
done 2>/dev/null
had=$(naps) || exit
until (($(naps) >= had + 2)); do sleep 0.2; done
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

grep -q 'BUG: soft lockup' $kmsg
result $? 'the kernel takes a stopped emulator for a lockup'
grep -q 'stood still' "$tmp/out" && ! grep -q 'soft lockup\|Call Trace' "$tmp/out"
result $? 'that is told as a pause of the emulator, and not as trouble'
[ $status = 92 ] && grep -q 'a stall of our own' "$tmp/out"
result $? 'a stall of a processor that runs is trouble'
finish
