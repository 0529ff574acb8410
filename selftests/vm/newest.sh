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

suite=trixie
compiler=gcc-14
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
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
	"$@" 2>"$apt/errors" ||
		unavailable "cannot $what: $(grep -v '^W:' "$apt/errors" | head -n 1)"
}

# Give apt private package lists, from the host's mirror.
configure_apt() {
	local mirror
	# shellcheck disable=SC2016
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p) ||
		true
	[ -n "$mirror" ] || unavailable 'apt knows no Debian mirror; run apt-get update'
	mkdir -p "$apt"/{lists/partial,archives/partial,empty,debs}
	touch "$apt/status"
	cat >"$apt/sources.list" <<-END
		deb [signed-by=$keyring arch=$arches] $mirror $suite main
		deb [signed-by=$keyring arch=$arches] $mirror $suite-backports main
	END
	cat >"$apt/conf" <<-END
		Dir::Etc::SourceList "$apt/sources.list";
		Dir::Etc::SourceParts "$apt/empty";
		Dir::State::Lists "$apt/lists";
		Dir::State::Status "$apt/status";
		Dir::Cache "$apt";
		Dir::Cache::pkgcache "pkgcache.bin";
		Acquire::GzipIndexes "false";
		Acquire::Languages "none";
		Acquire::Retries "2";
		APT::Architectures "$arches";
		APT::Default-Release "$suite-backports";
		APT::Install-Recommends "false";
		APT::Update::Error-Mode "any";
	END
}

apt_get() { apt-get -c "$apt/conf" -qq "$@"; }

# The meta packages lag behind, since they wait for the signed image.
newest_release() {
	apt-cache -c "$apt/conf" pkgnames linux-headers- |
		sed -n "s/^linux-headers-\([0-9][^-]*-$flavour\)\$/\1/p" | sort -V | tail -n 1
}

# with_dependencies PACKAGE...: prints their names and those of their dependencies,
# without the large ones that neither kbuild nor the tests use.
with_dependencies() {
	apt_get install --print-uris "$@" | awk '{ sub(/_.*/, "", $2); print $2 }' |
		grep -vE '^(lib(a|hwa|l|t|ub)san[0-9]|libgprofng|binutils-common)'
}

# unpack DIRECTORY PACKAGE...
unpack() {
	local into=$1
	shift
	mkdir -p "$into"
	(cd "$apt/debs" && required "download Linux $release" apt_get download "$@")
	find "$apt/debs" -name '*.deb' -print0 |
		xargs -0 -P "$(nproc)" -I {} dpkg-deb -x {} "$into"
	rm "$apt"/debs/*.deb
}

fetch_toolchain() {
	local root=$dir/root version=${release%-"$flavour"} names d
	names=$(with_dependencies bash coreutils dash diffutils findutils grep make mawk \
		sed "${toolchain[@]}" "linux-kbuild-$version" "linux-headers-$version-common")
	# shellcheck disable=SC2086
	unpack "$root" $names "linux-headers-$release:$arch"
	mkdir -p "$root"/{dev,proc,tmp}
	for d in bin lib lib64; do ln -sfn "usr/$d" "$root/$d"; done
	ln -s "$cc" "$root/usr/bin/cc"
	ln -s mawk "$root/usr/bin/awk"
	ln -s "usr/src/linux-headers-$release" "$root/kernel"
	required 'enter a chroot' run "$root" true
}

fetch_image() {
	local modules=$dir/lib/modules/$release
	unpack "$apt/image" linux-{base,binary-unsigned,modules}-"$release:$arch"
	mv "$apt/image/usr/lib" "$dir/lib"
	mv "$modules/vmlinuz.unsigned" "$dir/vmlinuz"
	# depmod decompresses every module, and the guests use only those for networking.
	find "$modules/kernel" -type f -regextype egrep \
		! -regex '.*/kernel/((net|lib|drivers/virtio)/.*|drivers/net/[^/]*)' -delete
	depmod -b "$dir" "$release"
}

fetch() {
	arch=amd64 arches=amd64 toolchain=("$compiler") cc=$compiler
	case $1 in
	newest) flavour=cloud-amd64 ;;
	newest-rt) flavour=rt-amd64 ;;
	arm64)
		flavour=cloud-arm64 arch=arm64 arches=amd64,arm64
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
	apt=$dir/apt
	trap 'rm -rf "$apt"' EXIT
	configure_apt
	required "read the package lists of $suite-backports" apt_get update
	release=$(newest_release)
	[ -n "$release" ] || unavailable "$suite-backports has no kernel for $flavour"
	fetch_toolchain
	fetch_image
	# For the guest: the host's programs do not run on another architecture.
	[ $arch = amd64 ] || unpack "$dir/guest" {bash,busybox}-static:$arch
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
