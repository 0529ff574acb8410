#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks which make goals install packages. Stubs simulate a machine on which packages
# are missing, and log each call of apt. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
unset MAKEFLAGS MAKELEVEL

mkdir "$tmp/apt" "$tmp/bare"
for program in apt apt-get apt-cache; do
	printf '#!/bin/sh\necho %s "$@" >>%s\n[ "$*" = "-q update" ]\n' \
		$program "$tmp/calls" >"$tmp/apt/$program"
done
printf '#!/bin/sh\nexit 1\n' | tee "$tmp"/bare/{pkg-config,dpkg-query} >/dev/null
chmod +x "$tmp"/{apt,bare}/*

# run STUBS ARGUMENT...: run make with these stubs and an empty output directory.
run() {
	rm -rf "$tmp/build"
	: >"$tmp/calls"
	PATH=$1:$tmp/apt:$PATH make -k B="$tmp/build" DESTDIR="$tmp/root" "${@:2}" >"$tmp/out" 2>&1
}

# reports PACKAGE STUBS ARGUMENT...: make fails, names PACKAGE, and does not call apt.
reports() {
	! run "${@:2}" && grep -q "^Missing package.* $1" "$tmp/out" && [ ! -s "$tmp/calls" ]
}

for goal in '' install module vm unit; do
	reports libnl-genl-3-dev "$tmp/bare" $goal
	result $? "make${goal:+ $goal} names the missing packages and does not call apt"
done
reports linux-headers-0.1 "$tmp/apt" module HOST=0.1 MODULES_DIR="$tmp/none"
result $? 'make module names the missing kernel headers and does not call apt'

for goal in deps demo play check dkms-install; do
	run "$tmp/bare" $goal
	grep -q '^apt-get -q install .* libnl-genl-3-dev' "$tmp/calls"
	result $? "make $goal installs the missing packages"
done
finish
