#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# test_random.sh [SEED ROUNDS MS]: fuzz the system call interface; see
# helpers/fuzz_syscalls.c.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it fuzzes the kernel, and unloads the module'
userns_sockets 1

# By default inject no allocation failures, because a shared guest treats every call
# trace as a failure.
[ $# -gt 0 ] || export RANDOM_NO_FAULTS=1
# A round's seed modulo 12 selects its setup. The remainders 2 and 3 cover root and a user
# namespace, without and with a key.
first=$((12 * ((VMSEED - 1) & 0xffffff) + 2))
subtest 'random system calls, as root and in a user namespace, with rmmod under traffic' \
	fuzz_syscalls "${1:-$first}" "${2:-2}" $((${3:-300} * scale)) /lib/gsock.ko
check 'the kernel log is clean' kernel_log_clean
finish
