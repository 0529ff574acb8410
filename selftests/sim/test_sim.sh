#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests the simulator itself: option checking, hashes and failure reports. Prints TAP.
#
# 	test_sim.sh SIM SIM_WITH_MUTANTS
set -u
sim=$1 mutants=$2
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

refused '--nodes needs a number from 2 to 256, not "0"' --nodes 0
refused '--nodes needs a number from 2 to 256, not "1"' --nodes 1
refused '--nodes needs a number from 2 to 256, not "257"' --nodes 257
refused '--groups needs a number from 1 to 200, not "0"' --groups 0
refused '--groups needs a number from 1 to 200, not "201"' --groups 201
refused '--procs needs a number from 1 to 64, not "65"' --procs 65
refused '--seconds cannot be combined with --scenario, which allows' --seconds 1 --scenario no-receive
refused '--seeds needs a number from 1 to 10*, not "0"' --seeds 0
refused '--seeds needs a number .* not "-1"' --seeds -1
refused '--seeds needs a number .* not "5x"' --seeds 5x
refused '--seeds needs a number .* not ""' --seeds ''
refused '--first needs a number from 1 to 10*, not "0"' --first 0
refused '--first needs a number .* not "99999999999999999999"' \
	--first 99999999999999999999
refused '--scenario: unknown scenario moon; use all, or' --scenario moon
refused 'the options are --seeds .* --hash --corpus$' --moon
refused 'the options are --seeds .* --hash --corpus$' --seeds
refused '"moon" is not an option; the options are --seeds' moon
refused '--nodes cannot be combined with --replay, which allows: nothing$' \
	--replay /dev/null --nodes 3
refused '--no-shrink cannot be combined with --replay' --no-shrink --replay /dev/null
refused '--nodes cannot be combined with --scenario, which allows: --seeds --first --trace' \
	--scenario no-receive --nodes 3
refused '--groups cannot be combined with --scenario' --groups 3 --scenario all
refused '--scenario cannot be combined with --mutants, which allows: --seeds --first$' \
	--mutants --scenario all
refused '--no-shrink cannot be combined with --mutants' --mutants --no-shrink
refused '--history cannot be combined with --catch' --catch X --history "$tmp/h"
refused '--trace needs a single run: use --seeds 1' --trace
refused '--trace needs a single run' --trace --seeds 1 --scenario all
refused '--history writes one file per seed' --scenario all --history "$tmp/h"
refused '--mutant: this build has no mutants' --mutant DUP_DELIVER
refused '--mutants: this build has no mutants' --mutants
refused '--catch: this build has no mutants' --catch DUP_DELIVER
[ ! -e "$tmp/h" ]
result $? 'a refused command leaves no history'
sim=$mutants
refused '--mutant: unknown mutant MOON; choose' --mutant MOON

# ---- the table of mutants ----

# unknown_rules: print the rules in mutants.h that protocol.rst does not define.
unknown_rules() {
	local rule
	sed -n 's/^\tX([A-Z_]*, "\([^"]*\)".*/\1/p' selftests/sim/mutants/mutants.h |
		sort -u | while read -r rule; do
		grep -qE "^- \*$rule\.?\*" kmod/docs/protocol.rst || echo "$rule"
	done
}
unknown_rules >"$tmp/out"
[ ! -s "$tmp/out" ]
result $? 'each mutant names a rule of protocol.rst'

# ---- the hash of a run ----

# hash ARGUMENT...: print the hash of five seeds.
hash() {
	"$sim" --seeds 5 --hash --no-shrink "$@" | sed -n 's/^sim: hash //p'
}
same=$(hash)
[ -n "$same" ] && [ "$same" = "$(hash --procs 5)" ]
result $? 'the same seeds have the same hash'
[ "$same" != "$(hash --mutant WRONG_VIEW_STAMP)" ]
result $? 'a mutant changes the hash'

"$sim" --seeds 100 --no-shrink |
	grep -qE '^sim: [0-9]{4,} datagrams were received in runs, [0-9]{2,} with a whole message'
result $? 'random seeds reach the runs of fragments and of messages'

"$sim" --seeds 40 --nodes 4 --no-shrink >"$tmp/out"
relayed=$(sed -n 's/^sim: in \([0-9]*\) seeds a third node has relayed.*/\1/p' "$tmp/out")
[ "${relayed:-0}" -ge 3 ]
result $? "a third node relays data in ${relayed:-0} of 40 seeds"

# ---- large epochs ----

"$sim" --seeds 24 --nodes 6 --no-shrink >"$tmp/out"
proxied=$(sed -n 's/^sim: \([0-9]*\) seeds had leases by proxy/\1/p' "$tmp/out")
[ "${proxied:-0}" -ge 2 ]
result $? "leases are extended by proxy in ${proxied:-0} of 24 seeds"

# ---- the floor ----

"$sim" --seeds 20 --no-shrink | grep -qE '^sim: up to [1-9][0-9]* floors'
result $? 'random runs raise the floor'

# ---- a failing seed ----

# sum NAME: add up the numbers in the line "NAME: 4 nodes, 5 faults, ...".
sum() {
	sed -n "s/^$1: //p" "$tmp/out" | grep -o '[0-9]*' | paste -sd+ | bc
}

"$mutants" --mutant DUP_DELIVER --seeds 3 --first 3 >"$tmp/out"
[ $? = 1 ] && grep -q '^seed 5: V3 violated' "$tmp/out" &&
	grep -q '^shrinking seed 3:$' "$tmp/out" &&
	[ "$(grep -c '^shrinking' "$tmp/out")" = 1 ]
result $? 'the first failing seed is shrunk'
was=$(sum original) is=$(sum shrunk)
[ -n "$was" ] && [ -n "$is" ] && [ "$is" -lt $((was / 2)) ]
result $? "less than half of the run is left: ${is:-?} of ${was:-?}"
grep -q '^after [0-9]* runs: V3 violated: message .* twice' "$tmp/out"
result $? 'the shrunk run fails in the same way'
# The times in the trace increase, and its last line reports the violation.
grep -E '^ +[0-9]+\.[0-9]{3} ' "$tmp/out" >"$tmp/trace"
sort -nsc "$tmp/trace" 2>>"$tmp/out" && [ "$(wc -l <"$tmp/trace")" -ge 3 ] &&
	tail -n 1 "$tmp/trace" | grep -q ' V3: message .* twice'
result $? 'its trace is printed, up to the failure'
"$mutants" --mutant DUP_DELIVER --seeds 3 --first 3 --no-shrink >"$tmp/out"
[ $? = 1 ] && ! grep -q '^shrinking' "$tmp/out"
result $? 'with --no-shrink no seed is shrunk'

# A scenario that loses a node violates V11 too, because its cluster never forms.
"$mutants" --mutant FORMATION_NO_SUSPENDED --scenario senior-restart --seeds 1 >"$tmp/out"
began=$(sed -n 's/^seed 1: \(V11 violated: [^(]*\)(.*/\1/p' "$tmp/out")
[ -n "$began" ] && grep '^after [0-9]* runs: ' "$tmp/out" | grep -qF "$began"
result $? 'shrinking keeps the failure, and not only the property'

# ---- long.sh ----

# long SEEDS ARGUMENT...: run SEEDS seeds with long.sh, passing the arguments to sim.
long() {
	local seeds=$1
	shift
	printf '#!/bin/sh\nexec "%s" "$@" %s\n' "$mutants" "$*" >"$tmp/sim"
	chmod +x "$tmp/sim"
	SEEDS=$seeds FIRST=2 PIECE=1 JOBS=2 selftests/sim/long.sh "$tmp/sim" \
		"$tmp/state" >"$tmp/out"
}

long 4 --no-shrink --mutant DUP_DELIVER
[ $? = 1 ] && grep -q '^seed 3: V3 violated' "$tmp/out" &&
	tail -n 1 "$tmp/out" | grep -q '^sim-long: 1 of 4 seeds passed, starting at 2'
result $? 'long.sh stops at the first failing seed'
long 4 && tail -n 1 "$tmp/out" |
	grep -q '^sim-long: 4 of 4 seeds .*, 3 of them with this build'
result $? 'long.sh resumes at that seed'
finish
