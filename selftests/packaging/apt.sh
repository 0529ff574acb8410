#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks which make goals install packages, and that none installs a kernel. Stubs simulate
# a machine on which packages are missing, and log each call of apt. The plans are those of
# the real apt, for a machine without any package. Installs nothing. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
unset MAKEFLAGS MAKELEVEL
archive=selftests/vm/archive.sh

# stub NAME SCRIPT: replace a program, for the commands that `run` starts.
stub() {
	printf '#!/bin/sh\n%s\n' "$2" >"$tmp/bin/$1"
	chmod +x "$tmp/bin/$1"
}

# run ARGUMENT...: run make with the stubs and an empty output directory.
run() {
	rm -rf "$tmp/build"
	: >"$tmp/calls"
	PATH=$tmp/bin:$PATH OS_RELEASE=$tmp/os-release \
		make -k B="$tmp/build" DESTDIR="$tmp/root" "$@"
}

mkdir "$tmp/bin"
echo ID=debian >"$tmp/os-release"
stub pkg-config 'exit 1'
stub id 'echo 0'
stub apt-get "echo \"\$*\" >>$tmp/calls
	[ \"\$1\" != -s ] || cat $tmp/plan"
: >"$tmp/plan"

apt_was_idle() { [ ! -s "$tmp/calls" ]; }
installations() { grep -c -- '^-q install .* libnl-genl-3-dev' "$tmp/calls"; }

# ---- the compiler ----

# shellcheck disable=SC2016 # The stub has the argument.
stub old-cc '[ "$1" != -dumpversion ] || echo 15.1.0'
with_old_compiler() { make -o "$tmp/old/deps-build.stamp" B="$tmp/old" CC="$tmp/bin/old-cc" "$@"; }
object=$tmp/old/obj/net/selftests/bench/payload.o
mkdir "$tmp/old"
check 'an old compiler is named' says 2 'version 15.1.0, but GCC 16' with_old_compiler GCC_MIN=16 lib
check 'GCC_MIN permits it' with_old_compiler GCC_MIN=12 "$object"
check 'it is also named in a tree that was built before' \
	says 2 'version 15.1.0, but GCC 16' with_old_compiler GCC_MIN=16 "$object"
touch "$object"
check 'it does not matter if nothing is compiled' with_old_compiler GCC_MIN=16 "$object"

# ---- which goals install ----

only_names() { says 2 'apt install .*libnl-genl-3-dev' run "$@" && apt_was_idle; }
for goal in all install module vm kit-sim; do
	check "make $goal names the missing packages, and does not call apt" only_names $goal
done

installs_once() {
	run "$1" >"$tmp/out" 2>&1
	[ "$(grep -c 'apt install' "$tmp/out")" = 1 ] && [ "$(installations)" = 1 ]
}
for goal in deps demo play check check-full dkms-install; do
	check "make $goal shows one command, and runs it" installs_once $goal
done

# ---- an ordinary user ----

stub id 'echo 1000'
stub sudo 'exit 1'
stops() { says 2 '^ +sudo apt install .*libnl-genl-3-dev' run demo && apt_was_idle; }
check 'a user who may not use sudo is shown the command' stops

stub sudo "echo sudo >>$tmp/calls; exec env \"\$@\""
through_sudo() { installs_once demo && grep -B 1 -- '^-q install' "$tmp/calls" | grep -x sudo; }
check 'a user who may use sudo installs through it' through_sudo

# ---- other distributions ----

echo ID=fedora >"$tmp/os-release"
by_function() { says 2 'the library libnl-genl-3.0' run demo && apt_was_idle; }
check 'another distribution is told which library is missing' by_function

# This directory has the machine's programs, except for those of apt and dpkg.
mkdir "$tmp/no-apt"
find /usr/bin/ -mindepth 1 -maxdepth 1 ! -name 'apt*' ! -name 'dpkg*' -exec ln -st "$tmp/no-apt" {} +

# points_to_container GOAL: the goal shows README's commands, and names no package to install.
points_to_container() {
	PATH=$tmp/no-apt OS_RELEASE=$tmp/os-release make B="$tmp/unused" "$1" 2>&1 | tee "$tmp/out"
	diff <(grep -o '^ *podman [^#]*[^ #]' README.md) <(grep '^ *podman ' "$tmp/out") &&
		grep Containerfile "$tmp/out" && no grep -i missing "$tmp/out" && [ ! -e "$tmp/unused" ]
}
for goal in demo lab; do
	check "without apt, make $goal points to the container, and does nothing else" \
		points_to_container $goal
done
echo ID=debian >"$tmp/os-release"

rm "$tmp/bin/pkg-config"
check 'make module names the missing kernel headers' \
	says 2 'linux-headers-0.1' run module HOST=0.1 MODULES_DIR="$tmp/none"
stub pkg-config 'exit 1'

# ---- the plan ----

refuses() { says 2 "That would also $1" run demo && [ "$(installations)" = 0 ]; }
echo 'Remv busybox [1:1.35.0-4]' >"$tmp/plan"
check 'a plan that removes a package is refused' refuses 'remove busybox'

$archive bookworm apt-cache pkgnames linux-source >/dev/null 2>"$tmp/out" ||
	skip_all "$(tail -n 1 "$tmp/out")"

# plan_has PACKAGE PATTERN: the plan for PACKAGE is refused because of PATTERN.
plan_has() {
	apt-get -c build/apt/bookworm/conf -s install "$1" >"$tmp/plan" && refuses "install .*$2"
}
check 'a plan with a kernel image is refused' plan_has linux-headers-6.12-cloud-amd64 linux-image-6.12
check 'a plan with a boot loader is refused' plan_has grub-pc grub-pc

# harmless SUITE: all sets can be installed, and bring no kernel, boot loader or daemon.
harmless() {
	local sets=(test-all bench arm64 dkms lint machines)
	echo "VERSION_CODENAME=$1" >"$tmp/release"
	OS_RELEASE=$tmp/release tools/packaging/packages.sh list "${sets[@]}" >"$tmp/packages" &&
		xargs "$archive" "$1" closure <"$tmp/packages" >"$tmp/closure" &&
		grep -x qemu-system-x86 "$tmp/closure" &&
		no grep -E '^(linux-image|grub|initramfs|busybox|corosync|etcd|prometheus)' "$tmp/closure"
}
check "the packages of all goals are harmless on Debian 12" harmless bookworm
check "the packages of all goals are harmless on Debian 13" harmless trixie
finish
