#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests installation in a fresh Debian 12 under build/dkms: every kernel gets the
# module, including one installed later, and `make uninstall` removes everything. Takes
# several minutes; needs root and a Debian mirror (MIRROR). Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
top=$PWD/build/dkms
root=$top/root
# shellcheck source=selftests/packaging/root.sh
. selftests/packaging/root.sh
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
trap 'rm -rf "$root" "$tmp"' EXIT

fresh() {
	fresh_root && mkdir "$root/gsock" &&
		tar -c --exclude=./build --exclude=./.git . | tar -x -C "$root/gsock" &&
		add linux-headers-cloud-amd64
}

# module SERIES: the kernel of this series has its module, and DKMS has signed it.
module() {
	local ko
	ko=$(cd "$root" && echo lib/modules/"$1".*/updates/dkms/gsock.ko*)
	in_root modinfo -F vermagic "/$ko" | grep -F "$1." &&
		in_root modinfo -F signer "/$ko" | grep .
}

install_all() { in_root make -s -C /gsock GCC_MIN=12 install dkms-install; }
version() { in_root dkms status gsock | cut -d , -f 1 | sort -u; }

check 'there is a fresh Debian with the headers of 6.1' fresh
# A new user must not be greeted by a warning from make.
quietly() {
	install_all 2>&1 | tee "$tmp/out"
	[ "${PIPESTATUS[0]}" = 0 ] && ! grep -q 'make.*: warning:' "$tmp/out"
}
check 'make install dkms-install succeeds, without a warning' quietly
check 'it needs no package of the tests' \
	eval '! in_root dpkg -s qemu-system-x86 busybox-static'
check '6.1 has its module' module 6.1
old=$(version)

echo 'no C' >>"$root/gsock/kmod/main.c"
kept() { ! install_all && [ "$(version)" = "$old" ] && module 6.1; }
check 'sources that cannot be built leave the old module' kept
sed -i '$d' "$root/gsock/kmod/main.c"
echo '/* new */' >>"$root/gsock/kmod/main.c"
newer() {
	install_all && [ "$(version | wc -l)" = 1 ] &&
		[ "$(version)" != "$old" ] && module 6.1
}
check 'new sources replace the old module' newer

check 'the headers of 6.12 can be installed' add linux-headers-6.12-cloud-amd64
check '6.12 gets its module automatically' module 6.12
gone() {
	in_root make -s -C /gsock uninstall || return
	in_root find / -xdev -path /gsock -prune -o -path /proc -prune -o \
		\( -name '*gsock*' -o -name 'group*.h' -path '*/include/linux/*' \) \
		-print >"$top/left"
	grep -v /usr/src/linux "$top/left"
	! grep -qv /usr/src/linux "$top/left"
}
check 'make uninstall leaves nothing' gone
finish
