# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# TAP output and assertions for all test scripts, on the host and in guests. A script
# reports each result with "check NAME COMMAND...", and ends with finish or skip_all.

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
# shellcheck disable=SC2034
tmp=$tap_dir
trap 'rm -rf "$tap_dir"' EXIT

# ---- results ----

# tap_result NAME STATUS: print one result, and succeed if it is a pass. Only this file calls
# it. A pass needs STATUS 0, and the absence of the file $tap_dir/errors, in which a subshell
# can leave diagnostics.
tap_result() {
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
		return 1
	fi
}

# skip NAME REASON: report that one check cannot run.
skip() { tap_result "$1 # SKIP $2" 0; }

# After an error in an expansion such as $((...)), Bash abandons the whole command of the
# script, and goes on with the next. A check that has ended like that is a failure.
report_abandoned() {
	[ -n "$tap_pending" ] && [ -z "${tap_in_check-}" ] || return 0
	echo '# the shell has abandoned this check'
	tap_result "$tap_pending" 1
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

# Print the input as comments. awk ends the last line, which would otherwise hide a result.
tap_comment() { awk '{ print "# " $0 }'; }

# tap_has_usage_error FILE: succeed if this output shows an option that BusyBox lacks, or an
# error of grep. Either looks like success in a negated command. Forks are slow in a guest, so
# the shell reads the file itself.
tap_has_usage_error() {
	local text pattern=$'\n(BusyBox v|grep: )'

	read -r -N $((1 << 30)) text <"$1"
	[[ $'\n'$text =~ $pattern ]]
}

# check NAME COMMAND...: report a pass if COMMAND succeeds, else print its output and fail.
# Write "check ... || finish" if the remaining checks depend on this one.
#
# COMMAND runs in the current shell, so it can set the script's variables, and the script can
# wait for its background jobs. A pipeline or a list of commands needs a function of its own,
# because the shell would end COMMAND at the first "|" or "&&".
check() {
	report_abandoned

	local tap_status tap_output=$tap_dir/check.$tests tap_in_check=1 tap_verbose=false
	tap_pending=$1
	"${@:2}" >"$tap_output" 2>&1
	tap_status=$?
	tap_pending=''

	if [ -s "$tap_output" ] && tap_has_usage_error "$tap_output"; then
		tap_status=1
	fi

	if [ $tap_status != 0 ]; then
		{ cat "$tap_output"; explain; } | tap_comment
	elif $tap_verbose; then
		tap_comment <"$tap_output"
	fi
	tap_result "$1" $tap_status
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
		tap_result "$1" "$status"
	fi
}

# ---- assertions ----
#
# These are commands for check. PATTERN is an extended regular expression, and the output
# of COMMAND includes its standard error.

# no COMMAND...: succeed if COMMAND fails.
no() { ! "$@"; }

# verbosely COMMAND...: let check print the output of COMMAND even if it succeeds.
verbosely() {
	tap_verbose=true
	"$@"
}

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

# gives_glob STATUS GLOB COMMAND...: like gives, but the whole output has to match GLOB.
gives_glob() {
	local out rc
	out=$("${@:3}" 2>&1)
	rc=$?
	echo "status $rc: $out"
	# shellcheck disable=SC2053
	[ $rc = "$1" ] && [[ $out == $2 ]]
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
