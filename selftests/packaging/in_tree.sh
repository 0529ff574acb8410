#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# in_tree.sh TARBALL DIR: exports the module into the kernel source TARBALL, and compiles
# net/group there, as a module and built in. The configurations have little more than the
# module's Kconfig selects. The rest of the kernel is not built. Prints TAP.
set -u
tarball=$1
mkdir -p "$2"
dir=$(cd "$2" && pwd)
tree=$dir/linux
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# Of most directories, only the Kconfig files are needed.
unpack() {
	local unused skip=()

	[[ $dir/unpacked -nt $tarball ]] && return
	for unused in Documentation drivers fs sound tools/perf tools/testing 'arch/[a-w]*'; do
		skip+=("--exclude=linux-source-*[0-9]/$unused/*."{'[chS]',rst,yaml,json,dts,dtsi})
	done
	rm -rf "$tree" && mkdir "$tree" &&
		tar -xJf "$tarball" -C "$tree" --strip-components=1 "${skip[@]}" &&
		touch "$dir/unpacked"
}

# kbuild VARIANT ARGUMENTS...
kbuild() { make -s -C "$tree" O="$dir/$1" ARCH=x86_64 "${@:2}"; }

# configure VARIANT OPTION=VALUE...: Kconfig silently drops what lacks a dependency.
configure() {
	local option options=(64BIT=y NET=y INET=y WERROR=y "${@:2}")

	printf 'CONFIG_%s\n' "${options[@]}" >"$dir/$1.options"
	kbuild "$1" KCONFIG_ALLCONFIG="$dir/$1.options" allnoconfig || return
	for option in "${options[@]}"; do
		grep -x "CONFIG_$option" "$dir/$1/.config" || return
	done
}

# compile VARIANT RESULT: compile net/group, and check that RESULT, a file there, is
# complete: it defines each of the module's own symbols that it uses.
compile() {
	local result=$dir/$1/net/group/$2 missing

	rm -f "$result"
	kbuild "$1" net/group/ && nm "$result" >"$dir/symbols" &&
		grep -w gsk_init "$dir/symbols" || return
	missing=$(awk 'NF < 2 { next }
		$(NF - 1) == "U" { used[$NF]; next } { defined[$NF] }
		END { for (name in used) if (name ~ /^g(sk|pe)_/ && !(name in defined)) print name }' \
		"$dir/symbols") || return
	echo "missing: $missing"
	[ -z "$missing" ]
}

export_twice() {
	tools/packaging/export.sh "$tree" && tools/packaging/export.sh "$tree" &&
		[ "$(cat "$tree"/net/{Kconfig,Makefile} | grep -c 'net/group\|CONFIG_GSOCK')" = 2 ]
}

check 'the kernel source is unpacked' unpack
check 'the export refuses another directory' \
	gives 1 'not a kernel source tree' tools/packaging/export.sh "$dir"
check 'a second export replaces the first' export_twice
check 'it can be configured as a module, with IPv6 as a module and with test hooks' \
	configure module MODULES=y IPV6=m DEBUG_FS=y GSOCK=m GSOCK_DEBUG=y
check 'net/group compiles as a module' compile module gsock.o
check 'it can be built in, without IPv6, cgroups or modules' configure builtin GSOCK=y
check 'net/group compiles built in' compile builtin built-in.a
finish
