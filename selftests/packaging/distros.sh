#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# distros.sh [PATTERN]: runs README's commands as an ordinary user, from the archive of
# `make dist`, in a fresh Debian 12 and in a fresh Debian 13. Neither has git.
# SUITES selects the releases, and PATTERN the tests of `make check`.
# Needs root and a Debian mirror. The logs are in build/distros, where the root of a release
# that failed stays too. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
pattern=${1-}
top=$PWD/build/distros
root=$top/root
# shellcheck source=selftests/packaging/root.sh
. selftests/packaging/root.sh
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# The limit for each of the two commands.
readonly DOWNLOAD_MAX_MB=400

# A machine that can boot and has a compiler, with a user who has unpacked the release.
fresh_machine() {
	fresh_root &&
		add linux-image-cloud-amd64 initramfs-tools busybox systemd sudo gcc libc6-dev &&
		in_root useradd --create-home reader &&
		mkdir "$root/home/reader/gsock" || return
	tar -xf build/dist/gsock-*.tar.gz --strip-components=1 -C "$root/home/reader/gsock" &&
		in_root chown -R reader: /home/reader
}

# as_user LOG COMMAND...: run a command in the sources, with the PATH of an ordinary user.
as_user() {
	local log=$top/$suite-$1.log began=$SECONDS status=0
	shift
	in_root setpriv --reuid reader --regid reader --init-groups \
		env -i -C /home/reader/gsock HOME=/home/reader PATH=/usr/local/bin:/usr/bin:/bin \
		LANG=C.UTF-8 GCC_MIN=12 ${MIRROR:+"MIRROR=$MIRROR"} "$@" </dev/null >"$log" 2>&1 ||
		status=$?
	echo "# $*: $((SECONDS - began)) s" >>"$log"
	tail -n 40 "$log"
	return "$status"
}

installed_packages() { in_root dpkg-query -W; }

# Print what decides how the machine boots, and which services it then starts.
boot_state() {
	(
		cd "$root" || exit
		find boot -type f -exec cksum {} +
		find vmlinuz* initrd* boot etc/systemd etc/rc?.d -type l -printf '%p %l\n'
	) | sort
}

stops_without_sudo() {
	installed_packages >"$tmp/packages"
	! as_user no-sudo make demo &&
		[ "$(grep -c 'sudo apt install .*qemu-system-x86' "$top/$suite-no-sudo.log")" = 1 ] &&
		installed_packages | diff "$tmp/packages" -
}

# The user may run apt-get as root, and nothing else.
allow_apt() {
	echo 'reader ALL = NOPASSWD: SETENV: /usr/bin/apt-get' >"$root/etc/sudoers.d/reader"
}

# downloaded LOG...: print the megabytes that the apt commands in these logs have reported.
downloaded() {
	cat "$@" | awk '
		BEGIN { unit["B"] = 1e-6; unit["kB"] = 1e-3; unit["MB"] = 1; unit["GB"] = 1e3 }
		$1 == "Fetched" { gsub(/,/, "", $2); sum += $2 * unit[$3] }
		END { printf "%d\n", sum }'
}

install_privately() {
	# shellcheck disable=SC2016 # The user's shell expands this.
	as_user install bash -ec 'make -s install PREFIX=~/.local
		~/.local/bin/gsock --version
		export PKG_CONFIG_PATH=~/.local/lib/pkgconfig
		cc tools/examples/tickets.c -o ~/tickets $(pkg-config --cflags --libs gsock-store)
		! ldd ~/tickets | grep "not found"'
}

# check_cost GOAL LOG...: print the last line and the time of `make GOAL`, and check how much
# it has downloaded. Each LOG has output that the goal does not show.
check_cost() {
	local log=$top/$suite-$1.log megabytes

	tail -n 2 "$log" | sed 's/^[# ]*/# /'
	megabytes=$(downloaded "$log" "${@:2}")
	check "$suite: make $1 has downloaded $megabytes MB" \
		test "$megabytes" -gt 0 -a "$megabytes" -le $DOWNLOAD_MAX_MB
}

check_release() {
	local build=$root/home/reader/gsock/build

	check "$suite: there is a fresh machine" fresh_machine || return
	boot_state >"$tmp/boot"

	check "$suite: without sudo, make demo shows one apt command and stops" stops_without_sudo
	allow_apt
	check "$suite: make demo" as_user demo make demo || return
	check_cost demo "$build/demo/prepare.log"

	check "$suite: make check${pattern:+ T=$pattern}" as_user check make check ${pattern:+"T=$pattern"}
	check_cost check "$build"/check/*.build.log
	check "$suite: both commands have used the same kernel" gives 0 '^6\.12$' ls "$build/kernels"

	check "$suite: make install PREFIX=~/.local" install_privately
	check "$suite: /boot and the enabled services are as before" diff "$tmp/boot" <(boot_state)

	check "$suite: make deb" as_user deb make deb
	# Debian's debhelper depends on man-db, which refreshes its index by a timer.
	check "$suite: make deb has enabled nothing but the timer of man-db" \
		diff "$tmp/boot" <(boot_state | grep -v '/man-db\.timer$')
	check "$suite: nothing has installed git" test ! -e "$root/usr/bin/git"
}

mkdir -p "$top"
for suite in ${SUITES:-bookworm trixie}; do
	root=$top/$suite
	check_release
	[ "$fails" != 0 ] || rm -rf "$root"
done
finish
