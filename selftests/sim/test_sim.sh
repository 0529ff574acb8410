#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests the simulator itself: option checking, hashes and failure reports. Prints TAP.
#
# 	test_sim.sh SIM SIM_WITH_MUTANTS
set -u
sim=$1 faults=$2
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# refused PATTERN ARGUMENT...: expect sim to reject the arguments with a message that
# matches PATTERN, and to run nothing.
refused() {
	local pattern=$1 rc
	shift
	timeout 10 "$sim" "$@" >"$tmp/run" 2>"$tmp/out"
	rc=$?
	[ $rc = 2 ] && [ ! -s "$tmp/run" ] && grep -qE -- "$pattern" "$tmp/out"
	result $? "refused: $*"
}

refused '--nodes wants a number from 2 to 64, not "0"' --nodes 0
refused '--nodes wants a number from 2 to 64, not "1"' --nodes 1
refused '--nodes wants a number from 2 to 64, not "65"' --nodes 65
refused '--groups wants a number from 1 to 200, not "0"' --groups 0
refused '--groups wants a number from 1 to 200, not "201"' --groups 201
refused '--procs wants a number from 1 to 64, not "65"' --procs 65
refused '--seconds does not go with --scenario; what does' --seconds 1 --scenario deaf
refused '--seeds wants a number from 1 to 10*, not "0"' --seeds 0
refused '--seeds wants a number .* not "-1"' --seeds -1
refused '--seeds wants a number .* not "5x"' --seeds 5x
refused '--seeds wants a number .* not ""' --seeds ''
refused '--first wants a number from 1 to 10*, not "0"' --first 0
refused '--first wants a number .* not "99999999999999999999"' \
	--first 99999999999999999999
refused '--scenario: no such scenario: moon; there are' --scenario moon
refused 'there are --seeds .* --replay --hash$' --moon
refused 'there are --seeds .* --replay --hash$' --seeds
refused '"moon" is no option; there are --seeds' moon
refused '--nodes does not go with --replay; what does: nothing$' \
	--replay /dev/null --nodes 3
refused '--no-shrink does not go with --replay' --no-shrink --replay /dev/null
refused '--nodes does not go with --scenario; what does: --seeds --first --trace' \
	--scenario deaf --nodes 3
refused '--groups does not go with --scenario' --groups 3 --scenario all
refused '--scenario does not go with --faults; what does: --seeds --first$' \
	--faults --scenario all
refused '--no-shrink does not go with --faults' --faults --no-shrink
refused '--history does not go with --catch' --catch X --history "$tmp/h"
refused '--trace is for one run: --seeds 1' --trace
refused '--trace is for one run' --trace --seeds 1 --scenario all
refused '--history is for one scenario' --scenario all --history "$tmp/h"
refused '--fault: built without faults' --fault DUP_DELIVER
refused '--faults: built without faults' --faults
refused '--catch: built without faults' --catch DUP_DELIVER
[ ! -e "$tmp/h" ]
result $? 'a refused command leaves no history'
sim=$faults
refused '--fault: no such fault: MOON; there are' --fault MOON

# ---- the hash of a run ----

# hash ARGUMENT...: print the hash of five seeds.
hash() {
	"$sim" --seeds 5 --hash --no-shrink "$@" | sed -n 's/^sim: hash //p'
}
same=$(hash)
[ -n "$same" ] && [ "$same" = "$(hash --procs 5)" ]
result $? 'the same seeds have the same hash'
[ "$same" != "$(hash --fault STAMP_OLD)" ]
result $? 'an engine that does something else has another hash'

# ---- a failing seed ----

# sum NAME: add up the numbers in the line "NAME: 4 nodes, 5 faults, ...".
sum() {
	sed -n "s/^$1: //p" "$tmp/out" | grep -o '[0-9]*' | paste -sd+ | bc
}

"$faults" --fault DUP_DELIVER --seeds 3 --first 3 >"$tmp/out"
[ $? = 1 ] && grep -q '^seed 5: V3 violated' "$tmp/out" &&
	grep -q '^seed 3, made small:$' "$tmp/out" &&
	[ "$(grep -c 'made small' "$tmp/out")" = 1 ]
result $? 'the first seed that fails is made small'
was=$(sum 'as it was') is=$(sum shrunk)
[ -n "$was" ] && [ -n "$is" ] && [ "$is" -lt $((was / 2)) ]
result $? "less than half of it is left: ${is:-?} of ${was:-?}"
grep -q '^after [0-9]* runs: V3 violated: message .* twice' "$tmp/out"
result $? 'the small run fails in the same way'
# The times in the trace increase, and its last line reports the violation.
grep -E '^ +[0-9]+\.[0-9]{3} ' "$tmp/out" >"$tmp/story"
sort -nsc "$tmp/story" 2>>"$tmp/out" && [ "$(wc -l <"$tmp/story")" -ge 3 ] &&
	tail -n 1 "$tmp/story" | grep -q ' V3: message .* twice'
result $? 'its story is printed, up to the failure'
"$faults" --fault DUP_DELIVER --seeds 3 --first 3 --no-shrink >"$tmp/out"
[ $? = 1 ] && ! grep -q 'made small' "$tmp/out"
result $? 'with --no-shrink no seed is made small'

# ---- long.sh ----

# long SEEDS ARGUMENT...: run SEEDS seeds with long.sh, passing the arguments to sim.
long() {
	local seeds=$1
	shift
	printf '#!/bin/sh\nexec "%s" "$@" %s\n' "$faults" "$*" >"$tmp/sim"
	chmod +x "$tmp/sim"
	SEEDS=$seeds FIRST=2 PIECE=1 JOBS=2 selftests/sim/long.sh "$tmp/sim" \
		"$tmp/state" >"$tmp/out"
}

long 4 --no-shrink --fault DUP_DELIVER
[ $? = 1 ] && grep -q '^seed 3: V3 violated' "$tmp/out" &&
	tail -n 1 "$tmp/out" | grep -q '^sim-long: 1 of 4 seeds from 2 on without'
result $? 'long.sh ends at the first seed that fails'
long 4 && tail -n 1 "$tmp/out" |
	grep -q '^sim-long: 4 of 4 seeds .*, 3 of them with this build'
result $? 'long.sh goes on there when the fault is gone'
finish
