# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# A fresh Debian in the directory $root, for scripts that run as root in the top directory.
# $suite is its release, by default Debian 12. debootstrap runs once, and its result stays
# in build/debian. MIRROR selects the Debian mirror.
: "${root:?}" "${suite:=bookworm}"
cache=$PWD/build/debian
mirror=${MIRROR:-http://deb.debian.org}
# The kernel of the roots in which the packages are installed. Linux 6.12 is the standard kernel
# of Debian 13, and an alternative one in Debian 12.
flavour=cloud-amd64
[ "$suite" != bookworm ] || flavour=6.12-cloud-amd64

bootstrap() {
	local new=$cache/$suite.new tool=$cache/debootstrap

	# Like a kernel, debootstrap is only unpacked.
	selftests/vm/archive.sh bookworm unpack "$tool" debootstrap || return

	rm -rf "$new"
	mkdir -p "$new"/etc/{dpkg/dpkg.cfg.d,apt/apt.conf.d}
	echo force-unsafe-io >"$new/etc/dpkg/dpkg.cfg.d/unsafe-io"
	DEBOOTSTRAP_DIR=$tool/usr/share/debootstrap "$tool/usr/sbin/debootstrap" \
		--variant=minbase --include=make "$suite" "$new" "$mirror/debian" || return
	echo "deb $mirror/debian $suite-updates main
deb $mirror/debian-security $suite-security main" >>"$new/etc/apt/sources.list"
	{
		apt-config dump Acquire::http Acquire::Check-Valid-Until Acquire::Check-Date
		echo 'Acquire::Languages "none";'
	} >"$new/etc/apt/apt.conf.d/host"
	rm -f "$new"/var/cache/apt/archives/*.deb
	mv "$new" "$cache/$suite"
}

# in_root COMMAND...: DKMS uses ccache if the root has it. All roots share that cache.
# The root is entered with pivot_root, since a chroot cannot have user namespaces. Its
# processes end with the command.
in_root() {
	# shellcheck disable=SC2016
	unshare --mount --propagation private --pid --kill-child sh -ec '
		mount --bind "$1" "$1"
		cd "$1"
		mount -t proc proc proc
		mount -t devpts -o ptmxmode=666 devpts dev/pts
		mount -t tmpfs shm dev/shm
		mount --bind "$2" var/cache/ccache
		pivot_root . mnt
		umount -l /mnt
		shift 2
		"$@"' - "$root" "$cache/ccache" \
		env -i PATH=/usr/lib/ccache:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
		DEBIAN_FRONTEND=noninteractive CCACHE_DIR=/var/cache/ccache "$@"
}

# add PACKAGE...
add() {
	in_root apt-get install -y -q --no-install-recommends \
		-o DPkg::Path=/usr/lib/ccache:/usr/sbin:/usr/bin:/sbin:/bin "$@"
}

fresh_root() {
	mkdir -p "$cache/ccache" "$(dirname "$root")"
	(flock 9 && { [ -d "$cache/$suite" ] || bootstrap; }) 9>"$cache/lock" || return
	rm -rf "$root"
	cp -a "$cache/$suite" "$root" && cp /etc/{resolv.conf,hosts} "$root/etc/" &&
		mkdir "$root/var/cache/ccache" && in_root apt-get update -q
}

# The kernel depends on a generator of initial RAM disks. This one is the quickest.
add_kernel() { add tiny-initramfs ccache "linux-image-$flavour" "linux-headers-$flavour" "$@"; }

# add_debs FILE...: install or reinstall these packages. The files stay in /root/deb.
add_debs() {
	local names=("${@##*/}")
	rm -rf "$root/root/deb"
	install -D -m 644 -t "$root/root/deb" "$@" &&
		add --reinstall --allow-downgrades -o APT::Sandbox::User=root \
			"${names[@]/#//root/deb/}"
}
