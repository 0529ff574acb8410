#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The newest kernel of Debian's backports, with the compiler that built it.
#
#   newest.sh fetch VARIANT DIR    VARIANT is newest, newest-rt or arm64
#   newest.sh run DIR COMMAND...   runs the compiler or kbuild of DIR
#
# fetch installs nothing. It leaves DIR/vmlinuz, DIR/lib/modules/RELEASE and
# DIR/release, as kernel.sh does, and the headers and the toolchain in DIR/root. Remove
# DIR to fetch a later release. If the packages cannot be downloaded, or DIR/root cannot
# be entered on this machine, fetch writes the reason to DIR/unavailable and exits with
# status 4, which means "skip" in kselftest. Any other failure is an error.
#
# kbuild's programs need a newer C library than the host may have, so run changes its
# root to DIR/root. This source tree is visible there under its usual path, the
# headers are in /kernel, and cc compiles for the kernel's architecture.
set -euo pipefail
PATH+=:/usr/sbin:/sbin

suite=trixie-backports
compiler=gcc-14
top=$(cd "$(dirname "$0")/../.." && pwd -P)

# run ROOT COMMAND...: the mounts are private, and end with the command.
run() {
	local root=$1 as_root=()
	shift
	[ $EUID = 0 ] || as_root=(--map-root-user)
	mkdir -p "$root$top"
	# shellcheck disable=SC2016
	unshare "${as_root[@]}" --mount sh -ec '
		root=$1 top=$2 cwd=$3
		shift 3
		mount --bind "$top" "$root$top"
		mount --rbind /dev "$root/dev"
		mount --rbind /proc "$root/proc"
		exec unshare --root="$root" --wd="$cwd" env -u TMPDIR LC_ALL=C \
			PATH=/usr/bin "$@"' sh "$root" "$top" "$(pwd -P)" "$@"
}

unavailable() {
	echo "$1" | tee "$dir/unavailable" >&2
	exit 4
}

# required WHAT COMMAND...: if the command fails, the kernel is unavailable.
required() {
	local what=$1
	shift
	"$@" 2>"$dir/errors" || unavailable "cannot $what: $(tail -n 1 "$dir/errors")"
}

archive() { required 'get the kernel' "$top/selftests/vm/archive.sh" $suite "$@"; }

# The meta packages lag behind, since they wait for the signed image.
newest_release() {
	archive apt-cache pkgnames linux-headers- |
		sed -n "s/^linux-headers-\([0-9][^-]*-$flavour\)\$/\1/p" | sort -V | tail -n 1
}

# with_dependencies PACKAGE...: prints their names and those of their dependencies,
# without the large ones that neither kbuild nor the tests use.
with_dependencies() {
	archive closure "$@" | grep -vE '^(lib(a|hwa|l|t|ub)san[0-9]|libgprofng|binutils-common)'
}

fetch_toolchain() {
	local root=$dir/root version=${release%-"$flavour"} names d
	names=$(with_dependencies bash coreutils dash diffutils findutils grep make mawk \
		sed "${toolchain[@]}" "linux-kbuild-$version" "linux-headers-$version-common")
	# shellcheck disable=SC2086
	archive unpack "$root" $names "linux-headers-$release:$arch"
	mkdir -p "$root"/{dev,proc,tmp}
	for d in bin lib lib64; do ln -sfn "usr/$d" "$root/$d"; done
	ln -s "$cc" "$root/usr/bin/cc"
	ln -s mawk "$root/usr/bin/awk"
	ln -s "usr/src/linux-headers-$release" "$root/kernel"
	required 'enter a chroot' run "$root" true
}

fetch_image() {
	local modules=$dir/lib/modules/$release
	archive unpack "$dir/image" linux-{base,binary-unsigned,modules}-"$release:$arch"
	mv "$dir/image/usr/lib" "$dir/lib"
	rm -r "$dir/image"
	mv "$modules/vmlinuz.unsigned" "$dir/vmlinuz"
	# depmod decompresses every module, and the guests use only those for networking.
	find "$modules/kernel" -type f -regextype egrep \
		! -regex '.*/kernel/((net|lib|drivers/virtio)/.*|drivers/net/[^/]*)' -delete
	depmod -b "$dir" "$release"
}

# The host's programs and libraries are of no use on another architecture. DIR/guest gets the
# shells, and ip with its shared libraries. The toolchain gets the libraries of gsockctl.
fetch_userland() {
	archive unpack "$dir/guest" {bash-static,busybox-static,iproute2,zlib1g}:"$arch" \
		lib{bpf1,c6,cap2,elf1t64,mnl0,pcre2-8-0,selinux1,zstd1}:"$arch"
	archive unpack "$dir/root" lib{json-c,nl-3,nl-genl-3}-dev:"$arch"
}

fetch() {
	arch=amd64 toolchain=("$compiler") cc=$compiler
	case $1 in
	newest) flavour=cloud-amd64 ;;
	newest-rt) flavour=rt-amd64 ;;
	arm64)
		flavour=cloud-arm64 arch=arm64
		export FOREIGN=arm64
		toolchain=("$compiler-aarch64-linux-gnu" libc6-dev-arm64-cross)
		cc=aarch64-linux-gnu-$compiler
		;;
	*)
		echo "newest.sh: no such variant: $1 (newest, newest-rt or arm64)" >&2
		exit 2
		;;
	esac
	[ ! -f "$2/release" ] || return 0
	rm -rf "$2"
	mkdir -p "$2"
	dir=$(cd "$2" && pwd -P)
	release=$(newest_release)
	[ -n "$release" ] || unavailable "$suite has no kernel for $flavour"
	fetch_toolchain
	fetch_image
	[ $arch = amd64 ] || fetch_userland
	echo "$release" >"$dir/release"
	echo "$1: Linux $release"
}

case ${1-} in
fetch) fetch "$2" "$3" ;;
run) run "$(cd "$2" && pwd -P)/root" "${@:3}" ;;
*)
	echo 'usage: newest.sh fetch VARIANT DIR | newest.sh run DIR COMMAND...' >&2
	exit 2
	;;
esac
