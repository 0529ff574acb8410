#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# trixie.sh REGEX: runs `make check-full T=REGEX` from the archive of `make dist`, in a
# fresh Debian 13. The packages that it needs are installed only there.
# Needs root and a Debian mirror. After a failure, the root stays in build/trixie. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
pattern=${1:?usage: trixie.sh REGEX}
suite=trixie
root=$PWD/build/trixie
sources=/root/gsock
# shellcheck source=selftests/packaging/root.sh
. selftests/packaging/root.sh
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# in_sources COMMAND...: the root inherits only these variables.
in_sources() {
	in_root env -C $sources LANG=C.UTF-8 WERROR="${WERROR-}" GCC_MIN=14 \
		${MIRROR:+"MIRROR=$MIRROR"} "$@"
}

prepare() {
	fresh_root && mkdir "$root$sources" &&
		tar -xf build/dist/gsock-*.tar.gz --strip-components=1 -C "$root$sources" &&
		in_sources make deps
}

check 'there is a Debian 13 with the sources and their packages' prepare || finish

in_sources make check-full "T=$pattern" >"$tmp/results" 2>&1
status=$?

# Without the tests that have passed, the output ends with the failures and the totals.
grep -avE '^\[[ 0-9/]+\] ok .* passed \(' "$tmp/results" | tap_comment
check 'the tests pass on Debian 13' test $status = 0
check 'none of them is skipped' test "$(grep -acE '^# [0-9]+ skipped' "$tmp/results")" = 0

[ "$fails" != 0 ] || rm -rf "$root"
finish
