#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks the packages in build/deb; then installs, upgrades, removes and purges them in a
# fresh Debian 12. reboot.sh does the like to a running node. Needs root and a Debian
# mirror. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
root=$PWD/build/deb-root next=build/deb-next
# shellcheck source=selftests/packaging/root.sh
. selftests/packaging/root.sh
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
trap 'rm -rf "$root" "$next" "$tmp"' EXIT
debs=(build/deb/*.deb)
mapfile -t packages < <(basename -a "${debs[@]}" | cut -d _ -f 1)

lint() { lintian --allow-root --fail-on error,warning "${debs[@]}" build/deb/corosync/*.deb; }
check 'lintian has no error or warning' lint
check 'each compiler and linker command has the hardening flags' blhc --bindnow build/deb/build.log

# The packages move the units, and compress the manual pages.
complete() {
	make -s install install-etcd DESTDIR="$tmp/install" || return
	for deb in "${debs[@]}"; do dpkg-deb -x "$deb" "$tmp/all" || return; done
	! (cd "$tmp/install" && find . ! -type d) |
		sed 's,^./usr/lib/systemd,./lib/systemd,' |
		while read -r f; do [[ -e $tmp/all/$f || -e $tmp/all/$f.gz ]] || echo "$f"; done | grep .
}
check 'the packages have each file that make install installs' complete

fresh() { fresh_root && add_kernel systemd; }
check 'there is a fresh Debian with a kernel' fresh || finish
check 'the packages can be installed' add_debs "${debs[@]}" || finish

module() { in_root sh -c 'modinfo -F description /lib/modules/*/updates/dkms/gsock.ko*'; }
check 'DKMS has built the module' module
enabled() { (cd "$root/etc/systemd/system" && find . -name 'gsock*' | sort); }
inert() {
	[ -z "$(enabled)" ] && [ ! -e "$root/etc/gsock.conf" ]
}
check 'no unit is enabled, and there is no configuration' inert
check 'only root can read the keys' test "$(stat -c %a "$root/etc/gsock/keys")" = 700
check 'Python finds its three libraries' \
	in_root python3 -c 'import gsock; gsock._replica.store.load()'
example() {
	# shellcheck disable=SC2016
	add gcc pkg-config && in_root sh -ec 'cd /root
		cc /usr/share/doc/gsock/examples/tickets.c $(pkg-config --cflags --libs gsock-store)
		ldd -r a.out; rm a.out'
}
check 'an example can be built' example

# `gsockctl key generate` needs a loaded module.
configure() {
	echo secret >"$root/etc/gsock/keys/52eb32ea.key" &&
		echo 'node set cluster mine' >>"$root/etc/gsock.conf" &&
		install -D /dev/stdin "$root/var/lib/gsock/conf/data" <<<data &&
		in_root systemctl enable gsock gsock-store@conf && state >"$tmp/state"
}
state() { in_root sh -c 'cksum /etc/gsock.conf /etc/gsock/keys/* /var/lib/gsock/*/*' && enabled; }
kept() { state | diff "$tmp/state" -; }
check 'the node can be configured' configure

# The next release has another module, and another template of the configuration.
next_release() {
	rm -rf "$next" && mkdir "$next" || return
	tar -c --exclude=./build --exclude=./.git . | tar -x -C "$next" &&
		sed -i 's/^MODULE_DESCRIPTION("/&next: /' "$next/kmod/main.c" &&
		echo '# next' >>"$next/tools/packaging/gsock.conf" &&
		DEB_BUILD_OPTIONS='noopt nostrip' make -s -C "$next" deb \
			DEB_VERSION="$(dpkg-deb -f "${debs[0]}" Version)+1"
}
check 'a later version can be built' next_release
check 'the upgrade needs no input' add_debs "$next"/build/deb/*.deb </dev/null
check 'it has replaced the module' eval 'module | grep ^next:'
check 'configuration, keys, data and enabled units survive it' kept

# An upgrade that lacks the package of the experiments must not leave their servers to the next boot.
configure_after() { in_root /var/lib/dpkg/info/gsock-tools.postinst configure "$1"; }
drop_experiments() {
	in_root systemctl enable gsock-file@notes && in_root dpkg -r gsock-experimental
}
check 'the experiments can be removed' drop_experiments
check '  gsock then names their package' \
	says 69 'install the package gsock-experimental' in_root gsock file help
check '  an upgrade from 0.10 waits for it, if a server is enabled' \
	says 1 'gsock-file@notes.* moved to the package gsock-experimental' configure_after 0.10
check '  a later upgrade does not' configure_after 0.11
rm "$root"/etc/systemd/system/*.wants/gsock-file@notes.service
check '  nor one without such a server' configure_after 0.10
check '  the experiments can be installed again' add_debs "$next"/build/deb/gsock-experimental_*.deb

check 'the packages can be removed' in_root apt-get remove -y -q "${packages[@]}"
check 'that removes the module' no module
check 'configuration, keys, data and enabled units survive it' kept

left() { in_root find / -xdev -path /root/deb -prune -o -name '*gsock*' -print; }
# apt no longer knows the packages that have left nothing behind, and would fail.
check 'the packages can be purged' in_root dpkg --purge "${packages[@]}"
check 'that leaves only the data' diff <(left) - <<</var/lib/gsock
check 'which is intact' grep -x data "$root/var/lib/gsock/conf/data"
finish
