#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests of the toolkit's simulator as a program. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# traces TEST SEED...: print the traces of consecutive seeds, from one process. They
# contain keys, which may have any bytes.
traces() {
	build/kit-sim --trace --first "$2" --seeds $(($# - 1)) "^$1\$" | grep -aE '^# +[0-9]+\.'
}

is_reproducible() {
	traces "$1" 1 >"$tmp/1" && traces "$1" 2 >"$tmp/2" &&
		! cmp -s "$tmp/1" "$tmp/2" &&
		traces "$1" 1 2 | diff - <(cat "$tmp/1" "$tmp/2")
}

# A workload that keeps a variable from the run before could not be replayed.
while read -r test; do
	check "$test: the seed alone determines the run" is_reproducible "$test"
done < <(grep -hoP '^SIM_RANDOM\(\K\w+, \w+' selftests/toolkit/*.c | sed 's|, |/|')

refuses_mistakes() { ! build/kit-sim no-such-test && ! build/kit-sim --seeds x; }
check 'a wrong name or number is an error' refuses_mistakes
finish
