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

no_violation() {
	split_histories "$1" && compgen -G "$tmp/h/*" >/dev/null || return
	echo "$(find "$tmp/h" -type f | wc -l) histories"
	"$checker" --each "$tmp"/h/*.jsonl 2>&1 | sed "/ 0 violations$/d; s,$tmp/h/,,g"
	return "${PIPESTATUS[0]}"
}

for file in "$@"; do
	check "${file##*/}: no history has a violation" verbosely no_violation "$file"
done
finish
