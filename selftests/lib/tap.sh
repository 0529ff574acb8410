# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# TAP output for test scripts on the host. $tmp is a scratch directory, removed on
# exit.
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
n=0 failed=0

# result STATUS NAME: print a test result, preceded on failure by the head of $tmp/out.
result() {
	n=$((n + 1))
	if [ "$1" = 0 ]; then
		echo "ok $n - $2"
		return
	fi
	failed=1
	head -n 40 "$tmp/out" | sed 's/^/# /'
	echo "not ok $n - $2"
}

# matches NAME PATTERN TEXT: pass if TEXT matches the glob PATTERN.
matches() {
	echo "$3" >"$tmp/out"
	# shellcheck disable=SC2053
	[[ $3 == $2 ]]
	result $? "$1"
}

# step NAME COMMAND...: a test that takes long. Its output is in $tmp/out meanwhile, and
# the end of that is printed on failure.
step() {
	local began=$SECONDS status=0
	"${@:2}" >"$tmp/out" 2>&1 || status=$?
	tail -n 40 "$tmp/out" >"$tmp/tail" && mv "$tmp/tail" "$tmp/out"
	result $status "$1 ($((SECONDS - began)) s)"
	return $status
}

# finish: the last command of a script.
finish() {
	echo "1..$n"
	exit $failed
}
