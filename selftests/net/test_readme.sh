#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the programs of README.md, which selftests/lib/extract_examples.sh extracts.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

# The standby takes over when the leader is killed. A message is not taken for a view.
c_program() {
	local first second rc
	readme >/tmp/first &
	first=$!
	wait_for 10 grep -qx 'leader of 1' /tmp/first
	readme >/tmp/second &
	second=$!
	wait_for 10 grep -qx 'leader of 2' /tmp/first
	printf '%100s\n\n' x | gsockctl cat web >/dev/null
	wait_for 10 awk '/standby of 2/ { n++ } END { exit n < 2 }' /tmp/second
	kill -9 $first
	wait_for 10 grep -qx 'leader of 1' /tmp/second
	rc=$?
	kill $second
	wait $first $second
	[ $rc = 0 ] && [ "$(cat /tmp/second)" = $'standby of 2\nstandby of 3\nstandby of 2\nleader of 1' ]
}
check 'the C program of the README works' c_program
python_program() {
	gsock store serve conf "$(mktemp -d)" --name only &
	gsock store create conf only || return
	[ "$(python3 /root/readme.py)" = safe ] && [ "$(gsock kv conf get /app/mode)" = safe ]
}
if [ -e /root/readme.py ]; then
	check 'the Python program of the README works' python_program
else
	skip 'the Python program of the README' 'this guest has no Python'
fi
finish
