#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh COMMAND...: runs COMMAND in a guest of `make check-all T=k[ac]san/`, unloads the
# module, and runs kmemleak if the kernel has it. Prints TAP. A scan takes a minute,
# and one at the end suffices, because leaked memory stays leaked.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4
leaks=/sys/kernel/debug/kmemleak
status=0

# Print the error if the module still cannot be unloaded after 10 s.
unload() { wait_for 10 rmmod gsock || rmmod gsock; }

# kmemleak reports only memory that is older than 5 s, and that two scans have
# found.
no_leak() {
	sleep 6
	echo scan >"$leaks" && echo scan >"$leaks"
	cat "$leaks"
	[ -z "$(cat "$leaks")" ]
}

# A virtual CPU may wait long for the host; do not report that as an RCU stall.
echo 300 >/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
[ ! -e /root/nolockdep.ko ] || insmod /root/nolockdep.ko
"$@" || status=1
! grep -q '^gsock ' /proc/modules || check 'the module can be unloaded' unload
[ -e /root/nolockdep.ko ] || check 'lockdep is still on' grep 'debug_locks: *1' /proc/lockdep_stats
[ ! -e $leaks ] || check 'kmemleak finds no leak' no_leak
[ $status = 0 ] || check "$*" false
finish
