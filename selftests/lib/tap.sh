# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# For test scripts that run on the host: $tmp is a directory for their files,
# which is removed at the end; results are printed as TAP.
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
n=0 failed=0

# result STATUS NAME: prints the result of a test. If it failed, the beginning
# of $tmp/out is printed first, to say why.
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

# finish: the last command of a script.
finish() {
	echo "1..$n"
	exit $failed
}
