#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Generic socket system calls and options on group sockets; see api/syscalls.c.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

check 'recvmmsg, io_uring and timestamps work as on other sockets' api_syscalls
finish
