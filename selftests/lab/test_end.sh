#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# However gsock-lab ends, it leaves no process behind. Prints TAP.
set -u
# shellcheck source=selftests/lab/common.sh
. "$(dirname "$0")/common.sh"

# The processes of the lab are recognized by this variable.
mark=LAB_TEST=$$
processes() { grep -lsxzF "$mark" /proc/[0-9]*/environ | sed 's/environ$/comm/' | xargs -r cat; }
has_process() { processes | grep "$1"; }

# interrupt SIGNAL: send it to the lab's process group, as a terminal does.
interrupt() {
	setsid env --default-signal "$mark" gsock-lab --emulate run sleep 1000 &
	eventually has_process qemu && kill "-$1" -- -$! && wait $!
}

check 'Ctrl-C ends the lab' exits 130 interrupt INT
check 'no process remains' no has_process .
check 'SIGKILL ends the lab' exits 137 interrupt KILL
check 'its processes follow' eventually no has_process .
check 'a command that hangs times out, on a single node' says 124 'not ended within 2 s' \
	env "$mark" gsock-lab --emulate --nodes 1 --timeout 2 run sleep 1000
check 'no process remains after that' no has_process .
finish
