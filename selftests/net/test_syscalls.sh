#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Calls and options that programs know from other sockets. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

check 'recvmmsg, io_uring and time stamps work as for other sockets' api_syscalls
finish
