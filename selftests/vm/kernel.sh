#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# kernel.sh VARIANT DIR: unpacks a kernel of Debian 12 and its headers. Nothing is installed.
#
#	6.1, 6.12, 6.1-rt	kernels that guests boot
#	6.12-generic		the same, with the drivers and file systems that the cloud kernel lacks
#	6.1-i386		headers only
#	6.1-noipv6		the headers of 6.1; noipv6.h turns IPv6 off
#
# Leaves DIR/release and DIR/build, against which modules are built, and for a kernel that
# boots also DIR/vmlinuz and DIR/lib/modules/RELEASE. The programs of Debian 12's kbuild
# run on later systems too, so every host tests the same kernels, with its own compiler.
set -euo pipefail
PATH+=:/usr/sbin:/sbin

# The configuration of these kernels selects options that older compilers lack.
readonly GCC_MIN=12

variant=$1 dir=$2
archive=("$(dirname "$0")/archive.sh" bookworm)

die() {
	echo "kernel.sh: $*" >&2
	exit 1
}

boots=true
case $variant in
6.1) meta='linux-headers-cloud-amd64' ;;
6.12) meta='linux-headers-6.12-cloud-amd64' ;;
6.12-generic) meta='linux-headers-6.12-amd64' ;;
6.1-rt) meta='linux-headers-rt-amd64' ;;
6.1-noipv6) meta='linux-headers-cloud-amd64' boots=false ;;
6.1-i386)
	meta='linux-headers-686:i386' boots=false
	export FOREIGN=i386
	;;
*) die "no such kernel: $variant" ;;
esac

# dependencies PACKAGE PATTERN: print the direct dependencies whose names match.
dependencies() {
	LC_ALL=C "${archive[@]}" apt-cache depends "$1" |
		awk -v pattern="$2" '$1 == "Depends:" { gsub(/[<>]/, ""); if ($2 ~ pattern) print $2 }'
}

# fetch_headers PACKAGE
fetch_headers() {
	local parts tree=$dir/headers/usr/src/linux-headers-$release

	# The common headers and kbuild are those of this machine's architecture.
	mapfile -t parts < <(dependencies "$1" '^linux-(headers|kbuild)-' | cut -d : -f 1)
	"${archive[@]}" unpack "$dir/headers" "$1" "${parts[@]}"

	# The package expects to be in /usr/src, beside one version of gcc.
	# shellcheck disable=SC2016 # These are variables of make.
	sed -i 's,/usr/src/\(.*\),$(realpath $(dir $(lastword $(MAKEFILE_LIST)))../\1),' "$tree/Makefile"
	sed -i '/^override CROSS_COMPILE/d; s/gcc-[0-9]*$/gcc/' "$tree/.kernelvariables"

	# With this file, kbuild would run pahole, for type information that no test uses.
	rm -f "$tree/vmlinux"
	ln -s "${tree#"$dir"/}" "$dir/build"
}

fetch_image() {
	"${archive[@]}" unpack "$dir" "linux-image-$release"
	[ -d "$dir/lib" ] || mv "$dir/usr/lib" "$dir/lib"
	mv "$dir/boot/vmlinuz-$release" "$dir/vmlinuz"
	depmod -b "$dir" "$release"
}

[ ! -f "$dir/release" ] || exit 0
[ "$(uname -m)" = x86_64 ] || die "guests run this machine's programs, so it must be an x86-64"
[ "$(gcc -dumpversion | cut -d . -f 1)" -ge $GCC_MIN ] ||
	die "the guests' kernels need gcc $GCC_MIN or later; see CONTAINER in gsock-lab(1)"

# The metapackage names the current release.
headers=$(dependencies "$meta" '^linux-headers-')
[ -n "$headers" ] || die "Debian 12 has no package $meta"
release=${headers#linux-headers-}
release=${release%:*}

rm -rf "$dir"
fetch_headers "$headers"
if $boots; then
	fetch_image
fi
echo "$release" >"$dir/release"
