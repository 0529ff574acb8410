#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Check that the tests of the commands catch each mutant of lock_mutants.txt and file_mutants.txt.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs files that only its guest has'
mutants=/root/lock-mutants

# suite.py gives this guest the programs of the scripts that are named here in full.
declare -A scripts=(
	[lock]=test_kit_lock.sh [service]=test_kit_service.sh
	[job]=test_kit_job.sh [failover]=test_kit_failover.sh
	[file]=test_kit_file.sh
)

# run REGEX [DIRECTORY]: run these checks with the gsock in DIRECTORY.
run() {
	local script=lock only=$1
	case $1 in
	service) script=service ;;
	*:*) script=${1%%:*} only=${1#*:} ;;
	esac
	ONLY=$only PATH=${2:+$2:}$PATH bash "$(dirname "$0")/${scripts[$script]}" </dev/null
}
# caught REGEX DIRECTORY: gsock prefers the gsock-experimental in its own directory.
caught() {
	[ -e "$2/gsock" ] || cp /usr/bin/gsock "$2" || return
	run "$1" && run "$1" "$2" | grep '^not ok'
}
for list in "$mutants"/*/list; do
	while read -r name regex; do
		check "$name is caught" caught "$regex" "${list%/list}/$name"
	done <"$list"
done
finish
