#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Check that test_kit_vote.sh catches each mutant of vote_mutants.txt.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs files that only its guest has'
mutants=/root/vote-mutants

# caught NAME STORY: the story must start, and then fail. It ends at its first failure.
caught() {
	ONLY=$2 PATH=$mutants/$1:$PATH bash "$(dirname "$0")/test_kit_vote.sh" </dev/null |
		grep -m 1 '^not ok' | grep -v '^not ok [123] '
}
while read -r name story; do
	check "$name is caught" verbosely caught "$name" "$story"
done <$mutants/list
finish
