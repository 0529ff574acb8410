#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests of mutate.py, on a small tree of sources. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
mutate=$PWD/selftests/lib/mutate.py
cd "$tmp" || exit
mkdir -p kmod/engine selftests/engine/sim/mutants selftests/toolkit/mutants
printf '\tX(A, "rule", "V1", "defect")\n' >selftests/engine/sim/mutants/mutants.h
cat >kmod/engine/a.c <<'END'
/* if (a < b) */
if (a /* the term */
    < b)
	stop("/*");
go();
undergo();
go();
END

header='mutant A kmod/engine/a.c'
broken='+if (GPE_BROKEN(GPE_MUTANT_A))'
entries() { printf '%s\n' "$@" >selftests/engine/sim/mutants/a.txt; }
becomes() {
	"$mutate" && "$mutate" --engine copy && tr -d ' \t\n' <copy/engine/a.c | grep -qF "$1"
}
rejected() { ! "$mutate" 2>out && grep -q "$1" out; }

entries "$header" '-if (a<b)' "$broken"
check 'white space and comments do not matter' becomes '*/if(GPE_BROKEN(GPE_MUTANT_A))stop'
entries "$header" ' undergo();' "$broken" ' go();'
check 'context selects the place of an insertion' becomes 'undergo();if(GPE_BROKEN(GPE_MUTANT_A))go'
entries "$header" '-if (a > b)' "$broken"
check 'a missing text is reported' rejected 'a.txt:1: mutant A: the text is missing from kmod/engine/a.c'
entries "$header" "$broken" ' go();'
check 'an ambiguous text is reported' rejected 'mutant A: the text is ambiguous in kmod/engine/a.c (lines 5, 7)'
entries "$header" '-if (a < b)' "$broken" "$header" '-b) stop' '+b) go'
check 'overlapping entries are reported' rejected 'a.txt:4: mutant A: it overlaps .*a.txt:1'
entries "$header" '-if (a < b)' '+if (false)'
check 'a listed mutant needs code' rejected 'no entry has code for mutant A'
entries 'mutant A,B kmod/engine/a.c' '-if (a < b)' "$broken"
check 'a mutant must be listed' rejected 'mutant B is not listed'
entries "$header" '-if (a < b)' "$broken"
printf '%s\n' 'mutant stale gone.c tests' '-go();' >selftests/toolkit/mutants/a.txt
check "the toolkit's mutants are checked too" rejected 'mutant stale: the file gone.c is missing'
finish
