#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# guest_histories.sh CHECKER FILE...: checks the histories that chaos.sh has exported
# from a guest. Run it from the top directory. Prints TAP, one test per file; a file
# without a history fails.
set -u
checker=$1
shift
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# split_histories FILE: write each history in FILE to $tmp/h/SEED.jsonl.
split_histories() {
	rm -rf "$tmp/h"
	mkdir "$tmp/h"
	zcat "$1" | awk -v to="$tmp/h/" '
		/^# seed / { file = to $3 ".jsonl"; next }
		{ print >file }'
}

check_file() {
	split_histories "$1" && compgen -G "$tmp/h/*" >/dev/null || return
	count=$(find "$tmp/h" -type f | wc -l)
	"$checker" --each "$tmp"/h/*.jsonl
}

for file in "$@"; do
	count=no
	check_file "$file" >"$tmp/log" 2>&1
	rc=$?
	grep -v ' 0 violations$' "$tmp/log" | sed "s,$tmp/h/,,g" >"$tmp/out"
	result $rc \
		"$(basename "$file"): $count histories, no violation"
done
finish
