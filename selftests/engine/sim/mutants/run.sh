#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the simulator with each mutant of mutants.h, or with the named ones. Each must
# violate its listed property: in a scenario that targets it (scenarios/targets.c), in a
# random run, or in any other scenario. The same run must pass without the mutant.
# A failed assertion does not end a run, but the table shows if it came first.
#
#	run.sh SIM SIM_WITH_MUTANTS [NAME...]	from the top directory
#
# SEEDS is the maximum number of runs per mutant.
set -u
sim=$1 mutants=$2
shift 2
seeds=${SEEDS:-3000}
if [ $# = 0 ]; then
	# shellcheck disable=SC2046
	set -- $(sed -n 's/^\tX(\([A-Z_]*\),.*/\1/p' selftests/engine/sim/mutants/mutants.h)
fi

# passes LINE: succeed if the run that LINE names passes without the mutant.
passes() {
	local args=(--seeds 1 --first "${1##* }" --no-shrink) scenario
	case $1 in
	*', scenario '*)
		scenario=${1#*, scenario }
		args+=(--scenario "${scenario%,*}")
		;;
	*': overlap, '* | *': lock-progress, '*) args+=(--holders) ;;
	*) args+=(--no-holders) ;;
	esac
	"$sim" "${args[@]}" >/dev/null
}

printf '%-22s %-36s %s\n' MUTANT RULE 'PROPERTY, RUNS NEEDED'
caught=0
survived=0
asserted=0
start=$(date +%s)
for name in "$@"; do
	output=$("$mutants" --catch "$name" --seeds "$seeds" 2>&1)
	line=${output##*$'\n'}
	case $line in
	'ok '*)
		if passes "$line"; then
			caught=$((caught + 1))
		else
			line="$line, but it also fails without the mutant"
			survived=$((survived + 1))
		fi
		;;
	*) survived=$((survived + 1)) ;;
	esac
	rule=${line#*"$name: "}
	printf '%-22s %-36s %s\n' "$name" "${rule%: *}" "${rule##*: }"
	if warning=$(grep -m 1 '^assertion warns: ' <<<"$output"); then
		asserted=$((asserted + 1))
		echo "# first, $warning"
	fi
done
echo "# $(($(date +%s) - start)) s; an assertion failed first for $asserted mutants"
echo "mutants: $caught caught, $survived survived"
[ $survived = 0 ]
