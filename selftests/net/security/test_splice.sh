#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A local sender modifies the pages of a spliced datagram after sending it; see
# api/splice.c.
# check: VMICOUNT= VMSMP=2
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs bearers in user namespaces'
userns_sockets 1

subtest 'a local sender cannot change what the module has received' api_splice
finish
