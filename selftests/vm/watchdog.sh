#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# watchdog.sh CPU: distinguishes a paused emulator from a stalled kernel. It runs in
# the guest on CPU, and wakes twice a second. If it wakes a second late, it checks the
# CPU's timer interrupts, which continue during a kernel stall, even with softirqs
# disabled. If there were hardly any, the host did not run the virtual CPU; that is
# logged for vmrun.sh.
#
# A kernel that spins with interrupts disabled looks the same. Guests in virtual time
# run no watchdog, and so detect that case too.
cpu=$1

# The timer's line in /proc/interrupts, which has a count for each CPU.
timer_line='LOC:([ 0-9]+)'
[ "$HOSTTYPE" != aarch64 ] || timer_line=':([ 0-9]+)[^:]*arch_timer'

# Set $now, in hundredths of a second, and $ticks. Do not fork: some tests exhaust
# memory.
sample() {
	local text
	local -a counts
	read -r now _ </proc/uptime
	now=$((10#${now/./}))
	read -rd '' text </proc/interrupts
	[[ $text =~ $timer_line ]] || exit
	read -ra counts <<<"${BASH_REMATCH[1]}"
	ticks=${counts[cpu]}
}

exec 9<> <(:)
sample
while :; do
	prev_time=$now prev_ticks=$ticks
	read -rt 0.5 -u 9
	sample
	# The slowest tick of a kernel is 100 Hz; allow a quarter of that.
	if ((now - prev_time > 150 && ticks - prev_ticks < (now - prev_time) / 4)); then
		echo "vm: CPU $cpu was paused for $(((now - prev_time) / 100 + 1)) s" \
			>/dev/kmsg
	fi
done
