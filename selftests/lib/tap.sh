# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# TAP output and assertions for all test scripts, on the host and in guests. A script
# reports its results with the functions below, and ends with finish or skip_all.

# The exit status by which a kselftest says that it could not run.
KSFT_SKIP=4

# The numbers of results and of failures so far.
tests=0
fails=0
# The name of the check that has begun, and has no result yet.
tap_pending=''

# $tmp is the script's scratch directory, which is removed on exit. This library uses
# the name $tap_dir, so that a script may assign to $tmp.
tap_dir=$(mktemp -d) || exit
tmp=$tap_dir
trap 'rm -rf "$tap_dir"' EXIT

# ---- results ----

# ok NAME STATUS: print one result; STATUS 0 is a pass. The result is also a failure if
# the file $tap_dir/errors exists, in which a subshell can leave diagnostics.
ok() {
	local status=$2

	if [ -e "$tap_dir/errors" ]; then
		sort -u "$tap_dir/errors" && rm "$tap_dir/errors"
		status=1
	fi

	tests=$((tests + 1))
	if [ "$status" = 0 ]; then
		echo "ok $tests - $1"
	else
		fails=$((fails + 1))
		echo "not ok $tests - $1"
	fi
}

# skip NAME REASON: report that one check cannot run.
skip() { ok "$1 # SKIP $2" 0; }

# After an error in an expansion such as $((...)), Bash abandons the whole command of the
# script, and goes on with the next. A check that has ended like that is a failure.
report_abandoned() {
	[ -n "$tap_pending" ] && [ -z "${tap_in_check-}" ] || return 0
	echo '# the shell has abandoned this check'
	ok "$tap_pending" 1
	tap_pending=''
}

# finish: print the plan, and exit with the overall result.
finish() {
	report_abandoned
	echo "1..$tests"
	[ $fails = 0 ] || exit 1
	exit 0
}

# skip_all REASON: end a script whose remaining checks cannot run. If it has reported
# nothing yet, the script as a whole is skipped.
skip_all() {
	if [ $tests = 0 ]; then
		echo "1..0 # SKIP $1"
		exit $KSFT_SKIP
	fi
	skip 'the remaining checks' "$1"
	finish
}

# Print diagnostics after a failed check. Scripts override this hook.
explain() { :; }

# check NAME COMMAND...: report a pass if COMMAND succeeds, else print its output.
# COMMAND runs in the current shell, so the script can wait for its background jobs.
check() {
	report_abandoned

	local name=$1 rc out=$tap_dir/check.$tests tap_in_check=1
	shift
	tap_pending=$name
	"$@" >"$out" 2>&1
	rc=$?
	tap_pending=''

	# An option that BusyBox lacks, or an error of a negated grep, looks like success.
	if [ -s "$out" ] && grep -q '^BusyBox v\|^grep: ' "$out"; then
		rc=1
	fi
	[ $rc = 0 ] || { cat "$out"; explain; } | sed 's/^/# /'
	ok "$name" $rc
}

# subtest NAME COMMAND...: run a program that prints TAP itself. Its output is indented,
# as KTAP specifies, so that its results and its plan are not taken for the script's.
subtest() {
	local status

	"${@:2}" 2>&1 | sed 's/^/  /'
	status=${PIPESTATUS[0]}
	if [ "$status" = $KSFT_SKIP ]; then
		skip "$1" 'the program has skipped itself'
	else
		ok "$1" "$status"
	fi
}

# result STATUS NAME: print a result, preceded on failure by the head of $tmp/out.
result() {
	[ "$1" = 0 ] || head -n 40 "$tmp/out" | sed 's/^/# /'
	ok "$2" "$1"
}

# matches NAME PATTERN TEXT: pass if TEXT matches the glob PATTERN.
matches() {
	echo "$3" >"$tmp/out"
	# shellcheck disable=SC2053
	[[ $3 == $2 ]]
	result $? "$1"
}

# step NAME COMMAND...: a test that takes long. Its output is in $tmp/out meanwhile, and
# the end of that is printed on failure. Returns the status of COMMAND.
step() {
	local began=$SECONDS status=0
	"${@:2}" >"$tmp/out" 2>&1 || status=$?
	tail -n 40 "$tmp/out" >"$tmp/tail" && mv "$tmp/tail" "$tmp/out"
	result $status "$1 ($((SECONDS - began)) s)"
	return $status
}

# ---- assertions ----
#
# These are commands for check. PATTERN is an extended regular expression, and the output
# of COMMAND includes its standard error.

# no COMMAND...: succeed if COMMAND fails.
no() { ! "$@"; }

# exits STATUS COMMAND...: succeed if COMMAND, run in the current shell, has this status.
exits() {
	"${@:2}"
	local status=$?
	[ $status != "$1" ] || return 0
	echo "exit status $status instead of $1: ${*:2}"
	return 1
}

# gives STATUS PATTERN COMMAND...: check the exit status, and the output as a whole.
gives() {
	local out rc
	out=$("${@:3}" 2>&1)
	rc=$?
	echo "status $rc: ${out::1000}"
	[ $rc = "$1" ] && [[ $out =~ $2 ]]
}

# says STATUS PATTERN COMMAND...: like gives, but PATTERN has to match within a line.
says() {
	local out rc
	out=$("${@:3}" 2>&1)
	rc=$?
	echo "status $rc: $out"
	[ $rc = "$1" ] && grep -qE -- "$2" <<<"$out"
}

# shows PATTERN COMMAND...: like says, with any exit status.
shows() {
	local out
	out=$("${@:2}" 2>&1)
	echo "$out"
	grep -qE -- "$1" <<<"$out"
}
