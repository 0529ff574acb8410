#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Measures which lines of the engine are run by the unit tests and by the
# simulator. Prints the lines that are not run, a table by file, and the total.
#
#	coverage.sh DIR SEEDS LEAST		from the top
#
# DIR has the programs of `make coverage-programs`. The simulator runs SEEDS seeds, and one seed
# of each scenario. The total has to be at least LEAST percent.
set -eu
shopt -s globstar nullglob
out=$1 seeds=$2 least=$3

# run COMMAND...: show its output only if it fails.
run() { "$@" >"$out/log" 2>&1 || { tail -n 40 "$out/log"; exit 1; }; }

rm -f "$out"/obj/**/*.gcda
for program in "$out"/unit/*/test_*; do
	run "$program"
done
run "$out/sim" --seeds "$seeds" --first 1
run "$out/sim" --seeds 1 --scenario all

# In its summary gcov counts a line once for each function that has it. The
# annotated source has each line once.
for source in kmod/engine/**/*.c; do
	gcov --stdout "$out/obj/${source%.c}.o" 2>/dev/null
done >"$out/annotated"
awk -F: -v least="$least" '
	$2 + 0 == 0 && $3 == "Source" {
		file = $4
		sub(/^kmod\/engine\//, "", file)
	}
	file ~ /\.c$/ && /^ *[-0-9#=*]+:/ {
		count = $1
		gsub(/[ *]/, "", count)
		if (count == "-" || $2 + 0 == 0)
			next
		all[file]++
		if (count !~ /^[#=]/) {
			run[file]++
			next
		}
		text = $0
		sub(/^[^:]*:[^:]*:[ \t]*/, "", text)
		printf "not run: %s:%d: %s\n", file, $2, text
	}
	END {
		for (f in all) {
			printf "%-28s %5d of %5d  %5.1f %%\n", f, run[f],
				all[f], 100 * run[f] / all[f] | "sort"
			r += run[f]
			a += all[f]
		}
		close("sort")
		printf "%-28s %5d of %5d  %5.1f %%\n", "total", r, a, a ? 100 * r / a : 0
		if (!a || 100 * r / a < least) {
			printf "less than %s %%\n", least
			exit 1
		}
	}' "$out/annotated"
