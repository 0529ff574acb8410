# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# Functions that run steps and count test cases, for `make check` and `make
# check-debug`. The script that reads this file has set $logs: this directory is
# emptied, and gets the log of each step. A step that prints no TAP counts as
# one test case.
rm -rf "${logs:?}"
mkdir -p "$logs"
passed=0 failed=0
export MAKEFLAGS=
unset MAKELEVEL

# begin NAME SECONDS COMMAND...: starts a step in the background, which may take
# so many seconds.
# finish NAME: waits for its end, counts its test cases and prints the result.
begin() {
	local name=$1 limit=$2
	shift 2
	began[$name]=$SECONDS
	timeout -k 10 "$limit" "$@" >"$logs/$name.log" 2>&1 &
	pid[$name]=$!
}
declare -A began=() pid=()
# shellcheck disable=SC2046
trap 'kill $(jobs -p) 2>/dev/null' EXIT

finish() {
	local name=$1 log ok bad rc start
	log=$logs/$name.log
	start=${began[$name]}
	wait "${pid[$name]}"
	rc=$?
	unset "pid[$name]"
	# Counts lines of TAP, also in the forms of cmocka and of the guests
	# (with \r and indent).
	ok=$(tr -d '\r' <"$log" | grep -cE '^ *(ok [0-9]|\[       OK \])')
	bad=$(tr -d '\r' <"$log" | grep -cE '^ *(not ok [0-9]|\[  FAILED  \] [a-z_0-9]+$)')
	[ $rc -ne 0 ] && [ "$bad" = 0 ] && bad=1
	[ $((ok + bad)) = 0 ] && ok=1
	passed=$((passed + ok))
	failed=$((failed + bad))
	if [ "$bad" = 0 ]; then
		echo "ok - $name: $ok passed ($((SECONDS - start)) s)"
	else
		echo "not ok - $name: $ok passed, $bad failed ($((SECONDS - start)) s)"
		tr -d '\r' <"$log" | grep -B 20 -m 3 '^ *not ok' | grep -v '^ *ok '
		tr -d '\r' <"$log" | grep -E 'violated|rror' |
			grep -vE '^ *(ok |# Totals)' | head -n 10
		tail -n 20 "$log" | sed 's/^/    /'
	fi
}

# settle N: finishes steps as they end, until N are left.
settle() {
	local name
	while :; do
		for name in "${!pid[@]}"; do
			kill -0 "${pid[$name]}" 2>/dev/null || finish "$name"
		done
		[ ${#pid[@]} -gt "$1" ] || return 0
		sleep 1
	done
}

# pair NAME SECONDS COMMAND...: starts a step as soon as no more than one other
# is running.
pair() {
	settle 1
	begin "$@"
}

# step NAME SECONDS COMMAND...: waits until no other step is running, then runs
# this one alone.
step() {
	settle 0
	begin "$@"
	finish "$1"
}

# sum_up: prints the last line; fails if a test case has failed, or if there was
# none.
sum_up() {
	echo "$passed passed, $failed failed"
	[ "$failed" = 0 ] && [ "$passed" -gt 0 ]
}
