#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# For most of ten seeds, the random faults expose workers that divide their jobs by the view within
# two minutes, and they pass the recipe of group-examples(7). Both run at once, in two groups, and a
# seed ends when it has exposed the wrong workers. FIRST is the first seed. Prints TAP.
set -u
# shellcheck source=selftests/lab/common.sh
. "$(dirname "$0")/common.sh"

readonly SEEDS=10
first=${FIRST:-1}

cp "$top/build/bin/scheduler" right
cp "$top/build/recipe-mutants/scheduler-by-view" wrong

# Each seed adds the line "SEED SECONDS WRONG_TWICE RIGHT_TWICE RIGHT_RUNS" to the file "results".
cat >script <<'END'
twice() { sort /tmp/$1 | uniq -d | wc -l; }

for seed; do
	: >/tmp/right
	: >/tmp/wrong
	for program in right wrong; do
		gsock-lab start all sh -c "exec ./$program $program 100 >>/tmp/$program"
	done

	SECONDS=0
	gsock-lab faults $seed
	while sleep 4 && ((SECONDS <= 120)); do
		exposed=$(twice wrong) seconds=$SECONDS
		[ $exposed = 0 ] || break
	done

	gsock-lab calm
	gsock-lab stop all
	echo $seed $seconds $exposed $(twice right) $(wc -l </tmp/right) >>results
done

gsock-lab faults $1
sleep 20
gsock-lab calm
END

run() {
	# shellcheck disable=SC2046
	gsock-lab --emulate --timeout 40m run bash -e script $(seq "$first" $((first + SEEDS - 1))) \
		>output 2>&1
}

most_seeds_expose() {
	awk '$3 { print "seed " $1 ": exposed after " $2 " s"; n++ }
		END { print n + 0 " of " NR " seeds"; exit n <= NR / 2 }' results
}

recipe_passes() {
	awk '{ twice += $4; runs += $5; idle += !$5 }
		END { print runs " runs, " twice " jobs twice"; exit twice || idle }' results
}

# first_faults N: print the first four commands of the Nth run of the faults, without their times.
first_faults() {
	awk -v wanted="$1" '/from the seed/ { n++ } n == wanted && sub(/^gsock-lab: at [0-9]+ s: /, "")' \
		output | head -n 4
}

seed_repeats() {
	[ "$(first_faults 1)" = "$(first_faults $((SEEDS + 1)))" ] &&
		[ "$(first_faults 1)" != "$(first_faults 2)" ]
}

explain() { tail -n 40 output results; }

check 'the seeds run' run || finish
check 'most of them expose the wrong workers' verbosely most_seeds_expose
check 'the recipe runs no job twice' verbosely recipe_passes
check 'programs have been paused' grep -q ' s: pause n' output
check 'a seed repeats its faults' seed_repeats
finish
