#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Measures which lines of the engine are run by the unit tests and by the
# simulator. Prints the lines that are not run, a table by file, and the total.
#
#	coverage.sh DIR [SEEDS [LEAST]]		from the top
#
# The simulator runs SEEDS seeds and all scenarios; 0: neither. The total has to be
# at least LEAST percent.
set -eu
out=$1
seeds=${2:-0}
least=${3:-0}
top=$PWD
inc="-Iselftests/engine -Iselftests/engine/shim -Ikmod/engine -Iuapi -Iselftests/unit -Iselftests/engine/sim -Iselftests/engine/checker"
inc="$inc -Itools/common -Itools/gsockctl -Ilibgsock/include -Itools/toolkit/include -Itools/toolkit/lib"

rm -rf "$out"
mkdir -p "$out/unit"

objs=
for src in kmod/engine/*.c kmod/engine/*/*.c; do
	obj="$out/$(basename "$src" .c).o"
	# shellcheck disable=SC2086
	gcc -std=gnu11 -O0 -g --coverage $inc -c "$top/$src" -o "$obj"
	objs="$objs $obj"
done

# Files that tests and simulator share. They are not measured.
mkdir -p "$out/lib"
for src in selftests/{unit/lib,engine/{shim,host,checker}}/*.c; do
	case $src in */checker/main.c | */checker/history_* | */test_*) continue ;; esac
	# shellcheck disable=SC2086
	gcc -std=gnu11 -O1 -g $inc -c "$src" \
		-o "$out/lib/$(basename "$src" .c).o"
done
ar rcs "$out/lib.a" "$out"/lib/*.o

for t in selftests/unit/*/test_*.c; do
	head -n 3 "$t" | grep -q 'unit: standalone' && continue
	bin="$out/unit/$(basename "$t" .c)"
	# shellcheck disable=SC2086
	gcc -std=gnu11 -O0 -g --coverage $inc "$t" $objs "$out/lib.a" \
		-o "$bin" -lcmocka
	"$bin" >"$bin.log" 2>&1 || { cat "$bin.log"; exit 1; }
done

if [ "$seeds" != 0 ]; then
	# Seeds run in child processes, and only exit() writes the counts.
	# shellcheck disable=SC2086
	gcc -std=gnu11 -O1 -g $inc -fprofile-arcs -D_exit=exit \
		selftests/engine/sim/*.c selftests/engine/sim/*/*.c \
		tools/toolkit/lib/lock/grant.c $objs \
		"$out/lib.a" -o "$out/sim"
	"$out/sim" --seeds "$seeds" --first 1 >"$out/sim.log" ||
		{ tail "$out/sim.log"; exit 1; }
	"$out/sim" --seeds 5 --scenario all >"$out/scenarios.log" ||
		{ tail "$out/scenarios.log"; exit 1; }
fi

# In its summary gcov counts a line once for each function that has it. The
# annotated source has each line once.
cd "$out"
for obj in $objs; do
	gcov -s "$top" -r "$(basename "$obj")" >/dev/null 2>&1
done
awk -F: -v least="$least" '
	FNR == 1 {
		file = FILENAME
		sub(/.*\//, "", file)
		sub(/\.gcov$/, "", file)
	}
	/^ *[-0-9#=*]+:/ {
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
			printf "%-20s %5d of %5d  %5.1f %%\n", f, run[f],
				all[f], 100 * run[f] / all[f] | "sort"
			r += run[f]
			a += all[f]
		}
		close("sort")
		printf "%-20s %5d of %5d  %5.1f %%\n", "total", r, a, a ? 100 * r / a : 0
		if (!a || 100 * r / a < least) {
			printf "less than %s %%\n", least
			exit 1
		}
	}' ./*.c.gcov
