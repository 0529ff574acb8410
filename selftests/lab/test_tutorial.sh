#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# test_tutorial.sh c|python: follows group-tutorial(7) in one language. Prints TAP.
set -u
# shellcheck source=selftests/lab/common.sh
. "$(dirname "$0")/common.sh"

cp "$top"/tools/examples/tutorial/*.* .
follow=(/usr/bin/python3 "$top/selftests/lab/follow_tutorial.py" "$top/kmod/docs/group-tutorial.7")
last_step='pytest-3 -q test_auction.py'

check 'the page shows the programs as they are' "${follow[@]}" listings
if [ "$1" = c ]; then
	check 'the programs compile' env MAKEFLAGS= make auction{1..5} LDLIBS=-lgsock \
		CFLAGS="-O2 -Wall -Wextra ${WERROR:+-Werror}" || finish
	last_step='./partition.sh ./auction5'
fi
check "each step prints what the page shows, and \"$last_step\" passes" \
	gsock-lab --emulate --timeout 1000 run sh -c "${follow[*]} $1 && $last_step"
finish
