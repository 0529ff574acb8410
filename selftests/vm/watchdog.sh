#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tells a stalled emulator from a stalled kernel: watchdog.sh CPU runs in the guest, on
# that processor, and wakes twice a second. If it is a second late, it looks at the
# processor's timer interrupts. They go on while the kernel keeps the processor, also
# with softirqs off. So if there were hardly any, the host has not run the processor.
# That is written to the kernel's log, for vmrun.sh.
#
# A kernel that spins with interrupts off looks the same. Guests in counted time have
# no watchdog, and report that, too.
cpu=$1

# look: sets $now, in hundredths of a second, and $ticks. Starts no process, since
# tests use up all memory.
look() {
	local text
	local -a counts
	read -r now _ </proc/uptime
	now=$((10#${now/./}))
	read -rd '' text </proc/interrupts
	read -ra counts <<<"${text#*LOC:}"
	ticks=${counts[cpu]}
}

exec 9<> <(:)
look
while :; do
	was=$now had=$ticks
	read -rt 0.5 -u 9
	look
	# The slowest tick of a kernel is 100 Hz; allow a quarter of that.
	if ((now - was > 150 && ticks - had < (now - was) / 4)); then
		echo "vm: processor $cpu stood still for $(((now - was) / 100 + 1)) s" \
			>/dev/kmsg
	fi
done
