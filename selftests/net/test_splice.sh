#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Datagrams whose pages a local sender changes after it has sent them. Prints TAP.
# check: VMICOUNT= VMSMP=2
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

api_splice
ok 'a local sender cannot change what the module has received' $?
finish
