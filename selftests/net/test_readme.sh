#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the programs that README.md shows; selftests/lib/extract_examples.sh has taken them
# from there.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

c_program() { [ "$(readme)" = '5 bytes' ]; }
check 'the C program of the README works' c_program
python_program() {
	[ "$(python3 /root/readme.py)" = 'hello from python' ]
}
if [ -e /root/readme.py ]; then
	check 'the Python program of the README works' python_program
else
	ok 'the Python program of the README # SKIP this guest has no Python' 0
fi
finish
