#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# static_keys.sh [SECONDS]: tests int3/stale_int3.c in a guest with two CPUs. One CPU
# toggles the static keys of the kmem tracepoints while the other executes that code,
# until QEMU keeps a stale translation. Without the workaround, the kernel then dies
# with "Oops: int3". Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4
name='the kernel survives a stale translation'
mount -t tracefs tracefs /sys/kernel/tracing || exit
cd /sys/kernel/tracing && echo 0 >tracing_on || exit
taskset -c 1 bash -c 'while :; do (:); done' &
taskset -p 1 $$ >/dev/null || exit
for ((n = 1; SECONDS < ${1:-120}; n++)); do
	echo $((n % 2)) >events/kmem/enable || exit
	dmesg | grep 'stale translation' || continue
	# The other processor has to get past that instruction, and end the loop.
	kill $!
	check "$name" wait
	finish
done
kill $!
skip "$name" "none has occurred in $n rounds"
finish
