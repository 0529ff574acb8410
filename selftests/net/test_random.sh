#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# test_random.sh [SEED ROUNDS MS]: random system calls, see fuzz_syscalls.c. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

# Guests that take every call trace for trouble get no failing allocations.
[ $# -gt 0 ] || export RANDOM_NO_FAULTS=1
fuzz_syscalls "${1:-2}" "${2:-2}" $((${3:-300} * scale)) /lib/gsock.ko
ok 'random calls, as root and in a user namespace, with unloading under traffic' $?
kernel_log_clean() { ! dmesg | grep -E 'WARNING:|BUG:|Oops|UBSAN:|refcount_t:'; }
check 'the kernel reports no trouble' kernel_log_clean
finish
