#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that the version script, the shared object, gsock.h and gsock(3) list the same
# functions, and that header and manual page have the same text.
set -u
cd "$(dirname "$0")/../.." || exit
lib=${1:-build/lib/libgsock.so}
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
bad=0

# same WHAT FILE: report the names that are in only one of FILE and the version script.
# WHAT describes the origin of FILE.
same() {
	if ! diff "$tmp/sym" "$2" >"$tmp/diff"; then
		echo "symbols: gsock.sym (<) and $1 (>) differ:"
		grep '^[<>]' "$tmp/diff"
		bad=1
	fi
}

sed -n 's/^\t\(gsock_[a-z_]*\);$/\1/p' libgsock/core/gsock.sym | sort >"$tmp/sym"
[ -s "$tmp/sym" ] || exit 1
nm -D --defined-only "$lib" | sed -n 's/^[0-9a-f]* T \(.*\)@@GSOCK_0\.1$/\1/p' |
	sort >"$tmp/so"
same "$lib" "$tmp/so"
nm -D --defined-only "$lib" | awk '$2 != "A" { sub(/@.*/, "", $3); print $3 }' |
	sort >"$tmp/all"
same "$lib, all versions" "$tmp/all"
sed -n 's/^[a-z].*[ *]\(gsock_[a-z_]*\)(.*/\1/p' libgsock/include/gsock.h | sort >"$tmp/h"
same gsock.h "$tmp/h"
awk -f selftests/static/functions.awk libgsock/include/gsock.h >"$tmp/functions"
sed -n 's/^\.B .*[ *]\(gsock_[a-z_]*\)(.*/\1/p' "$tmp/functions" | sort >"$tmp/man"
same 'what functions.awk writes' "$tmp/man"
if grep -A 1 '^\.B' "$tmp/functions" | grep -B 1 '^\.[TS]'; then
	echo 'symbols: gsock.h does not describe these functions'
	bad=1
fi
if ! sed -n '/^\.SH FUNCTIONS/,/^\.SH RETURN/{/^\.SH RETURN/!p}' libgsock/man/gsock.3 |
	diff - "$tmp/functions"; then
	echo 'symbols: gsock.3 (<) and the comments of gsock.h (>) differ:'
	echo 'put what functions.awk writes into gsock.3'
	bad=1
fi
exit $bad
