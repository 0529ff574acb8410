#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests installation in a fresh Debian 12 under build/dkms: every kernel gets the
# module, including one installed later, and `make uninstall` removes everything. Takes
# several minutes; needs root and a Debian mirror (MIRROR). Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# Keep the mounts in a private namespace.
[ "${1-}" = inside ] || exec unshare -m --propagation private "$0" inside
top=$PWD/build/dkms
root=$top/root
log=$top/log
mirror=${MIRROR:-http://deb.debian.org}
n=0 failed=0
mkdir -p "$top"
trap 'umount -l "$root/proc" 2>/dev/null; rm -rf "$root"' EXIT

ok() { # ok NAME COMMAND...
	local name=$1 began=$SECONDS
	shift
	n=$((n + 1))
	if "$@" >"$log" 2>&1; then
		echo "ok $n - $name ($((SECONDS - began)) s)"
	else
		failed=1
		tail -n 30 "$log" | sed 's/^/# /'
		echo "not ok $n - $name"
	fi
}

in_root() {
	chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
		DEBIAN_FRONTEND=noninteractive "$@"
}

add() { in_root apt-get install -y -q --no-install-recommends "$@"; }

fresh() {
	rm -rf "$root"
	debootstrap --variant=minbase --include=make bookworm "$root" \
		"$mirror/debian" || return
	cp /etc/resolv.conf "$root/etc/"
	mount -t proc proc "$root/proc" || return
	echo "deb $mirror/debian bookworm-updates main
deb $mirror/debian-security bookworm-security main" \
		>>"$root/etc/apt/sources.list"
	mkdir "$root/gsock"
	tar -c --exclude=./build --exclude=./.git . | tar -x -C "$root/gsock" &&
		in_root apt-get update -q && add linux-headers-cloud-amd64
}

# module SERIES: the kernel of this series has its module, and DKMS has signed it.
module() {
	local ko
	ko=$(cd "$root" && echo lib/modules/"$1".*/updates/dkms/gsock.ko*)
	in_root modinfo -F vermagic "/$ko" | grep -F "$1." &&
		in_root modinfo -F signer "/$ko" | grep .
}

install_all() { in_root make -s -C /gsock install dkms-install; }
version() { in_root dkms status gsock | cut -d , -f 1 | sort -u; }

ok 'there is a fresh Debian with the headers of 6.1' fresh
# A new user must not be greeted by a warning from make.
quietly() { install_all && ! grep -q 'make.*: warning:' "$log"; }
ok 'make install dkms-install succeeds, without a warning' quietly
ok 'it needs no package of the tests' \
	eval '! in_root dpkg -s qemu-system-x86 busybox-static'
ok '6.1 has its module' module 6.1
old=$(version)

echo 'no C' >>"$root/gsock/kmod/main.c"
kept() { ! install_all && [ "$(version)" = "$old" ] && module 6.1; }
ok 'sources that cannot be built leave the old module' kept
sed -i '$d' "$root/gsock/kmod/main.c"
echo '/* new */' >>"$root/gsock/kmod/main.c"
newer() {
	install_all && [ "$(version | wc -l)" = 1 ] &&
		[ "$(version)" != "$old" ] && module 6.1
}
ok 'new sources replace the old module' newer

ok 'the headers of 6.12 can be installed' add linux-headers-6.12-cloud-amd64
ok '6.12 gets its module automatically' module 6.12
gone() {
	in_root make -s -C /gsock uninstall || return
	in_root find / -xdev -path /gsock -prune -o -path /proc -prune -o \
		\( -name '*gsock*' -o -name 'group*.h' -path '*/include/linux/*' \) \
		-print >"$top/left"
	grep -v /usr/src/linux "$top/left"
	! grep -qv /usr/src/linux "$top/left"
}
ok 'make uninstall leaves nothing' gone
exit $failed
