#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The random faults of gsock-lab expose a leader that ignores suspensions, and pass the correct
# one. Both run at once, in two groups, and so meet the same faults. FIRST is the seed. Prints TAP.
set -u
# shellcheck source=selftests/lab/common.sh
. "$(dirname "$0")/common.sh"

build_leaders() {
	cp "$top/tools/examples/leader.c" correct.c
	sed 's/ && ev->type != GROUP_EV_SUSPENDED//' correct.c >careless.c
	! cmp correct.c careless.c && cc correct.c -o correct -lgsock && cc careless.c -o careless -lgsock
}

# The example's disk refuses a leader that writes after its successor, which that leader prints.
# The script waits up to a minute for the careless program to do so. The correct one then has to
# get through further faults.
cat >script <<'END'
for node in $GSOCK_LAB_NODES; do
	for program in correct careless; do
		gsock-lab start $node sh -c "exec ./$program $program $node /tmp/$program >>/tmp/$program.log"
	done
done
timeout 60 sh -c 'until grep -qs refused /tmp/careless.log; do sleep 1; done'
sleep "${CHAOS_SECONDS:-20}"
gsock-lab calm
cp /tmp/correct.log /tmp/careless.log .
! grep refused careless.log
END

run() { gsock-lab --emulate --faults "${FIRST:-1}" --diagram run.svg run sh script >output 2>&1; }
explain() { tail -n 40 output ./*.log; }
has_failed_over() { [ "$(grep leads correct.log | sort -u | wc -l)" -ge 2 ]; }

check 'the leaders differ, and compile' build_leaders || finish
check 'the run fails' exits 1 run
check 'it has printed its faults' verbosely grep -E '^gsock-lab: at [0-9]+ s: ' output
check 'the careless leader has written after its successor' grep refused careless.log
check 'the correct leader has been replaced' has_failed_over
check 'and it has never written after its successor' exits 1 grep refused correct.log
check 'the diagram shows a partition' grep -q 'is cut off' run.svg
finish
