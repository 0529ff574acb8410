#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Prints the engine's line coverage by the step fuzzer's corpora, counted as in
# selftests/unit/coverage.sh. Fails if it is below MIN percent.
#
# 	coverage.sh DIR MIN		from the top directory; DIR as for run.sh
set -uo pipefail
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
dir=$1
min=$2

find "$dir/gcov" -name '*.gcda' -delete || exit
find "$dir"/{seeds,fixed,corpus}/step -type f -print0 | xargs -0 "$dir/replay_step" || exit

covers_enough() {
	find "$dir/gcov/kmod" -name '*.o' -print0 | xargs -0 gcov -t -r 2>/dev/null |
		awk -F: -v min="$min" '
		$3 == "Source" { file = $4 }
		file ~ /\.c$/ && $1 ~ /[0-9#]/ && $2 > 0 {
			all[file]++
			run[file] += $1 !~ /#/
		}
		END {
			for (f in all) {
				printf "%-36s %4d of %4d\n", f, run[f], all[f] | "sort"
				r += run[f]
				a += all[f]
			}
			close("sort")
			printf "%d of %d lines, %.1f %%\n", r, a, a ? 100 * r / a : 0
			exit !(a && 100 * r >= min * a)
		}'
}
check "fuzz_step runs at least $min % of the lines" verbosely covers_enough
finish
