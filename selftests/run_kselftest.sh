#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run_kselftest.sh TEST...: run each test in a sandbox, for `make -C selftests run_tests`.
# The output has the format of the kernel's runner: one result for each test, preceded by
# the test's own output as comments. Fails if a test fails; a skip is no failure.
set -u
cd "$(dirname "$0")" || exit
# shellcheck source=selftests/lib/tap.sh
. lib/tap.sh
limit=$(sed -n 's/^timeout=//p' settings)

echo 'TAP version 13'
for test; do
	name="selftests: net: $test"
	echo "# $name"
	# With --foreground, Ctrl-C reaches the test. SIGKILL ends the whole sandbox.
	timeout --foreground -s KILL "$limit" net/sandbox.sh "$test" </dev/null 2>&1 |
		tee "$tmp/out" | sed 's/^/# /'
	status=${PIPESTATUS[0]}

	case $status in
	0) ;;
	"$KSFT_SKIP")
		skip "$name" "$(sed -n 's/^1\.\.0 # SKIP //p' "$tmp/out")"
		continue
		;;
	137) name+=" # TIMEOUT $limit seconds" ;;
	*) name+=" # exit=$status" ;;
	esac
	check "$name" test "$status" = 0
done
finish
