#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests tools/lab/Containerfile. Makes a Debian 13 with Podman and the archive of `make dist`, in
# which an ordinary user runs use_image.sh. The base image is that of debootstrap, so no registry
# is needed. Needs root and a Debian mirror. After a failure, the root stays in build/lab-image.
# Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
suite=trixie
root=$PWD/build/lab-image
sources=/home/reader/gsock
# shellcheck source=selftests/packaging/root.sh
. selftests/packaging/root.sh
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# Like Debian's own image, the base has no package lists.
prepare() {
	fresh_root && add podman passt uidmap tmux && in_root useradd --create-home reader &&
		tar -cf "$root/base.tar" -C "$cache/$suite" \
			--exclude={'./dev/*','./var/lib/apt/lists/*','./var/cache/apt/*.bin'} . &&
		mkdir "$root$sources" "$root/dev/net" && mknod -m 666 "$root/dev/net/tun" c 10 200 &&
		tar -xf build/dist/gsock-*.tar.gz --strip-components=1 -C "$root$sources" &&
		in_root chown -R reader: "$sources"
}

# as_user COMMAND...: the first commands provide what a boot and a login would.
as_user() {
	# shellcheck disable=SC2016
	in_root sh -ec '
		mount -t sysfs sysfs /sys
		mount -t cgroup2 cgroup /sys/fs/cgroup
		mount -t tmpfs -o mode=755 run /run
		mount --make-rshared /
		install -d -o reader -m 700 /run/user/reader
		setpriv --reuid reader --regid reader --init-groups \
			env HOME=/home/reader XDG_RUNTIME_DIR=/run/user/reader LANG=C.UTF-8 "$@"' - "$@"
}

check 'there is a Debian 13 with Podman and the sources' prepare || finish
subtest 'an ordinary user builds the image, and uses it' \
	as_user env -C $sources bash selftests/lab/use_image.sh /base.tar

[ "$fails" != 0 ] || rm -rf "$root"
finish
