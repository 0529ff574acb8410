#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Fetches the headers of a kernel that is not installed: headers.sh VARIANT DIR
# Leaves DIR/build and DIR/release. The packages are unpacked, not installed:
# those of the real-time kernels would install kernel images as well, and those
# of i386 need another architecture.
#
#   6.1-rt, 6.12-rt   PREEMPT_RT
#   6.1-i386          32 bits
#   6.1-noipv6        the headers of 6.1; noipv6.h turns IPv6 off
set -euo pipefail

variant=$1
mkdir -p "$2"
dir=$(cd "$2" && pwd)
apt=()

# series 6.1|6.12: prints the release of the headers installed here, as
# 6.1.0-58.
series() {
	find /usr/src -maxdepth 1 -name "linux-headers-$1.*-common" -printf '%f\n' |
		sort -V | tail -n 1 | sed 's/^linux-headers-//; s/-common$//'
}

# foreign ARCHITECTURE: let apt-get download packages of this architecture too. The
# package lists are kept in DIR; those of the host do not change.
foreign() {
	mkdir -p "$dir"/apt/{lists,cache/archives}/partial
	apt=(-o APT::Architectures::=amd64 -o "APT::Architectures::=$1"
		-o "Dir::State::Lists=$dir/apt/lists" -o "Dir::Cache=$dir/apt/cache")
	apt-get "${apt[@]}" update -q >&2
}

# fetch PACKAGE...: downloads packages and unpacks them into DIR.
fetch() {
	local tmp
	tmp=$(mktemp -d)
	chmod 755 "$tmp"
	(cd "$tmp" && apt-get "${apt[@]}" download -q "$@" >&2)
	for p in "$tmp"/*.deb; do dpkg-deb -x "$p" "$dir"; done
	rm -rf "$tmp"
}

# The headers refer to other packages by absolute path. Point these references into
# DIR, and the links to scripts and tools at the installed kbuild.
relocate() {
	local src link
	for src in "$dir"/usr/src/*; do
		sed -i "s,/usr/src/\(linux-headers-.*-rt\)/,$dir/usr/src/\1/," \
			"$src/Makefile"
		for link in scripts tools; do
			ln -sfn "/usr/lib/$(readlink "$src/$link" |
				sed 's,^\(\.\./\)*lib/,,')" "$src/$link"
		done
	done
}

case $variant in
*-rt)
	release=$(series "${variant%-rt}")-rt-amd64
	fetch "linux-headers-$release" \
		"linux-headers-${release%-rt-amd64}-common-rt"
	relocate
	ln -sfn "$dir/usr/src/linux-headers-$release" "$dir/build"
	;;
6.1-i386)
	release=$(series 6.1)-686
	foreign i386
	fetch "linux-headers-$release:i386"
	relocate
	ln -sfn "$dir/usr/src/linux-headers-$release" "$dir/build"
	;;
6.1-noipv6)
	release=$(series 6.1)-cloud-amd64
	ln -sfn "/usr/src/linux-headers-$release" "$dir/build"
	;;
*)
	echo "headers.sh: no such variant: $variant" >&2
	exit 2
	;;
esac
rm -rf "$dir/apt"
echo "$release" >"$dir/release"
