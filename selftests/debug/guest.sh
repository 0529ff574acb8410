#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh COMMAND...: runs the tests in a guest of `make check-debug`. After COMMAND the
# module is unloaded; then kmemleak, in a kernel that has it, must find nothing.
# Prints the TAP of the command, and of these two checks. One look at the end is
# enough, though it takes a minute: memory that was lost before is still lost
# then.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
leaks=/sys/kernel/debug/kmemleak
status=0

# Prints the reason if the module still cannot be unloaded after 10 s.
goes() { wait_for 10 rmmod gsock || rmmod gsock; }

# kmemleak reports only memory that is older than 5 s, and that two scans have
# found.
no_leak() {
	sleep 6
	echo scan >$leaks && echo scan >$leaks
	cat $leaks
	[ -z "$(cat $leaks)" ]
}

# An emulated processor may have to wait for the host. That is no stall.
echo 300 >/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
[ ! -e /root/nolockdep.ko ] || insmod /root/nolockdep.ko
"$@" || status=1
! grep -q '^gsock ' /proc/modules || check 'the module can be unloaded' goes
[ ! -e $leaks ] || check 'kmemleak finds no lost memory' no_leak
finish && exit $status
