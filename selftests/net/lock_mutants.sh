#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Check that test_kit_lock.sh catches each mutant of lock_mutants.txt.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
mutants=/root/lock-mutants

# run REGEX [DIRECTORY]: run these checks with the gsock in DIRECTORY.
run() { ONLY=$1 PATH=${2:+$2:}$PATH bash "$(dirname "$0")/test_kit_lock.sh" </dev/null; }
caught() { run "$1" && run "$1" "$mutants/$2" | grep '^not ok'; }
while read -r name regex; do
	check "$name is caught" caught "$regex" "$name"
done <$mutants/list
finish
