#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Mutants: runs the simulator with one deliberate fault of the engine
# (selftests/sim/mutants/mutants.h), for each fault or for those named. The check that
# mutants/mutants.h names must find each of them: in the scenario that is made for it
# (see scenarios/basic.c), in random runs, or in any other scenario. The same run without
# the fault must be good.
#
#	mutants/run.sh SIM SIM-FAULTS [NAME...]	from the top
#
# SEEDS= says how many runs a fault has at most.
set -u
sim=$1 faults=$2
shift 2
seeds=${SEEDS:-3000}
if [ $# = 0 ]; then
	# shellcheck disable=SC2046
	set -- $(sed -n 's/^\tX(\([A-Z_]*\),.*/\1/p' selftests/sim/mutants/mutants.h)
fi

# good LINE: the run that this line names is good without the fault
good() {
	local args=(--seeds 1 --first "${1##* }" --no-shrink) scenario
	[[ $1 != *", scenario "* ]] || {
		scenario=${1#*, scenario }
		args+=(--scenario "${scenario%,*}")
	}
	"$sim" "${args[@]}" >/dev/null
}

printf '%-15s %-52s %s\n' MUTANT RULE 'PROPERTY, RUNS NEEDED'
caught=0
survived=0
start=$(date +%s)
for name in "$@"; do
	line=$("$faults" --catch "$name" --seeds "$seeds" | tail -n 1)
	case $line in
	'ok '*)
		if good "$line"; then
			caught=$((caught + 1))
		else
			line="$line, and without the fault as well"
			survived=$((survived + 1))
		fi
		;;
	*) survived=$((survived + 1)) ;;
	esac
	rule=${line#*"$name: "}
	printf '%-15s %-52s %s\n' "$name" "${rule%: *}" "${rule##*: }"
done
echo "# $(($(date +%s) - start)) s"
echo "mutants: $caught caught, $survived survived"
[ $survived = 0 ]
