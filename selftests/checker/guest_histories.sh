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
apart() {
	rm -rf "$tmp/h"
	mkdir "$tmp/h"
	zcat "$1" | awk -v to="$tmp/h/" '
		/^# seed / { file = to $3 ".jsonl"; next }
		{ print >file }'
}

good() {
	apart "$1" && compgen -G "$tmp/h/*" >/dev/null || return
	many=$(find "$tmp/h" -type f | wc -l)
	"$checker" --each "$tmp"/h/*.jsonl
}

for file in "$@"; do
	many=no
	good "$file" >"$tmp/said" 2>&1
	rc=$?
	grep -v ' 0 violations$' "$tmp/said" | sed "s,$tmp/h/,,g" >"$tmp/out"
	result $rc \
		"$(basename "$file"): $many histories, the checker finds nothing"
done
finish
