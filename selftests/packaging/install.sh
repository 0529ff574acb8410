#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that `make install` puts every file into its place. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
to=$tmp/root
lib=lib/$(cc -print-multiarch)

check 'make install succeeds' make -s install DESTDIR="$to" PREFIX=/usr
installed=(bin/gsockctl "$lib"/libgsock.{so,so.1,a} "$lib"/pkgconfig/gsock.pc \
	include/gsock.h include/linux/group{,_netlink}.h share/ynl/specs/gsock.yaml \
	lib/python3/dist-packages/gsock/__init__.py \
	share/man/man{3/gsock.3,7/group{,-query,-state,-tutorial}.7,8/gsockctl.8} \
	share/man/man7/group-{access,client,dgram,hold,limits,send,tap}.7 \
	share/doc/gsock/{containers,etcd,install,monitoring,networks,published,troubleshooting}.rst \
	share/doc/gsock/protocol{,/cluster,/detect,/directory,/group,/stream}.rst \
	bin/gsock-decode share/man/man8/gsock-decode.8 \
	bin/gsock "$lib"/libgsock-{toolkit,store}.so{,.1} \
	"$lib"/libgsock-experimental.so{,.0} "$lib"/pkgconfig/gsock-{toolkit,store,experimental}.pc \
	include/gsock/{admin,loop,lock,service,client,replica,kv,commit}.h \
	lib/python3/dist-packages/gsock/_{loop,lock,kv,client,replica,commit}.py \
	share/man/man1/gsock{,-lock,-service,-store,-kv,-commit,-backup}.1 \
	share/man/man3/gsock-{toolkit,lock,service,replica,kv,commit}.3 \
	include/gsock/flow.h share/man/man1/gsock-flow.1 share/gsock/flow/{lock,elect}.flow \
	share/man/man7/gsock-flow{,-tutorial}.7 bin/gsock-experimental \
	include/gsock/channel.h share/man/man1/gsock-channel.1 share/gsock/flow/atomic.flow \
	share/bash-completion/completions/gsock{,ctl} share/doc/gsock/admin-guide.rst \
	share/gsock/alerts.yml lib/systemd/system/gsock-{metrics,store-metrics@}.{service,timer} \
	lib/systemd/system/gsock{,-track,-store@,-file@,-register@,-failover@}.service \
	lib/sysusers.d/gsock.conf bin/gsock-failover lib/systemd/system-generators/gsock-failover-generator)
all_installed() {
	local f status=0
	for f in "${installed[@]}"; do
		[ -s "$to/usr/$f" ] || { echo "$f is missing"; status=1; }
	done
	return "$status"
}
check 'programs, libraries, headers, manual pages and units are installed' all_installed
mapfile -t installed < <(nm -D --defined-only "$to/usr/$lib"/libgsock*.so |
	sed -n 's,.* T \(gsock_\w*\).*,share/man/man3/\1.3,p')
check 'each function is a name of its manual page' all_installed
check 'which is gsock(3) for gsock_send()' cmp "$to"/usr/share/man/man3/gsock{,_send}.3
check 'gsock-etcd is left out' test -z "$(find "$to" -name '*gsock-etcd*')"
check 'make install-etcd succeeds' make -s install-etcd DESTDIR="$to" PREFIX=/usr
installed=(bin/gsock-etcd share/man/man8/gsock-etcd.8 lib/systemd/system/gsock-etcd@.service
	lib/sysusers.d/gsock-etcd.conf)
check 'it installs the gateway, its page, its unit and its user' all_installed
# The page also names an option each of systemctl and etcdctl.
etcd_options() { grep -oE -- '--[a-z-]+' | grep -vxE -- '--(help|version|now|stream)' | sort -u; }
check 'its help text and its page have the same options' diff \
	<("$to/usr/bin/gsock-etcd" --help | etcd_options) \
	<(sed 's/\\-/-/g' "$to/usr/share/man/man8/gsock-etcd.8" | etcd_options)
check 'the Python package is marked as typed' test -f "$to/usr/lib/python3/dist-packages/gsock/py.typed"
check 'the dissector is where Wireshark looks for it' \
	test -s "$to$(tshark -G folders 2>/dev/null | sed -n 's/^Global Lua Plugins:\s*//p')/gsock.lua"
check 'etc/modprobe.d/gsock.conf is installed' \
	test -s "$to/etc/modprobe.d/gsock.conf"
# example NAME PACKAGE: build an example with the command that its header comment gives.
example() {
	local -x PKG_CONFIG_PATH=$to/usr/$lib/pkgconfig PKG_CONFIG_SYSROOT_DIR=$to
	# shellcheck disable=SC2046
	cc "tools/examples/$1.c" -o "$to/$1" $(pkg-config --cflags --libs "$2")
}
check 'an example can be built with what is installed' example chat gsock
check 'so can an example of the toolkit' example tickets gsock-store

macros_work_in_cxx() {
	"${CLANG:-clang-22}" -x c++ -std=c++20 -pedantic -Wall -Werror \
		-I"$to/usr/include" -o "$to/macros" - <<-END &&
		#include <gsock.h>
		#include <gsock/lock.h>
		int main()
		{
			struct { group_view head; group_member member[2]; } view = {};
			gsock_loop_options options = GSOCK_INIT(options, .mode = 0660);

			view.head.header_len = sizeof(view.head);
			view.head.entry_len = sizeof(group_member);
			const group_member *member = GROUP_ENTRY(&view.head, 1);
			const void *address = GROUP_ENTRY(&view.head, 1);

			return member != &view.member[1] || address != member ||
			       !GROUP_ENTRY_OK(&view.head, 1, sizeof(view)) ||
			       options.size != sizeof(options);
		}
	END
		"$to/macros"
}
check 'the macros work in C++' macros_work_in_cxx
LD_LIBRARY_PATH=$to/usr/$lib check 'the help texts agree with the pages of gsock' \
	selftests/static/help_gsock.sh "$to/usr/bin/gsock"
check 'the help texts agree with man gsockctl' \
	selftests/static/help.sh "$to/usr/bin/gsockctl"
# points_to COMMAND OTHER: COMMAND names OTHER for each noun that only OTHER has.
points_to() {
	local -x LD_LIBRARY_PATH=$to/usr/$lib PATH=$to/usr/bin:$PATH
	local noun nouns

	nouns=$("$2" --complete | grep -v '^-' | grep -vxF -f <("$1" --complete)) || return
	for noun in $nouns; do
		"$1" "$noun" show --all 2>&1 | grep -qF "see '$2 $noun --help'" && continue
		echo "$1 $noun does not name $2"
		return 1
	done
}
check 'gsockctl points to gsock for its nouns' points_to gsockctl gsock
check 'gsock points to gsockctl for its nouns' points_to gsock gsockctl
check 'libraries, headers and man gsock list the same functions' \
	selftests/static/symbols.sh "$to/usr/$lib" "$to/usr/share/man/man3"
check 'the configuration is installed only as a template' \
	test -s "$to/usr/share/gsock/gsock.conf" -a ! -e "$to/etc/gsock.conf"

# Print the release as each part states it.
releases() {
	"$to/usr/bin/gsockctl" --version | cut -d ' ' -f 2
	"$to/usr/bin/gsock" --version | cut -d ' ' -f 2
	"$to/usr/bin/gsock-etcd" --version | cut -d ' ' -f 2
	sed -n 's/^Version: //p' "$to/usr/$lib"/pkgconfig/*.pc
	PYTHONPATH=$to/usr/lib/python3/dist-packages python3 -c \
		'import importlib.metadata as m; print(m.version("gsock"))' 2>&1
	sed -n 's/^version = "\(.*\)"$/\1/p' tools/python/pyproject.toml
	sed -n '/^\.TH/{s/.*"gsock \(.*\)"$/\1/;p}' "$to"/usr/share/man/*/*
	awk '$1 == "##" { print $2; exit }' CHANGELOG.md
}
check 'all parts state the release of the module' \
	grep -qxF "MODULE_VERSION(\"$(releases | sort -u | xargs)\");" kmod/main.c

# Verify the unit in a minimal root that has the programs and targets it refers to.
unit() {
	local sys=$to.systemd/usr/lib/systemd/system
	mkdir -p "$sys" "$to.systemd/usr/bin"
	printf '[Unit]\nDescription=x\n' | tee "$sys"/{sysinit,basic}.target \
		"$sys"/{shutdown,network-online}.target >/dev/null
	cp "$to"/usr/lib/systemd/system/gsock* "$sys"
	cp "$to"/usr/bin/gsock{,ctl,-failover,-etcd} "$to.systemd/usr/bin"
	cp "$(type -P true)" "$to.systemd/usr/bin/modprobe"
	cp "$(type -P true)" "$to.systemd/usr/bin/kill"
	! systemd-analyze verify --man=no --root="$to.systemd" \
		gsock{,-track,-store@conf,-file@index,-register@routes,-failover@web,-etcd@conf}.service \
		gsock-{metrics,store-metrics@conf}.{service,timer} 2>&1 |
		grep -E 'gsock.*[.](service|timer)'
}
if command -v systemd-analyze >/dev/null; then
	check 'systemd accepts the units' unit
fi

echo 'node set cluster mine' >"$to/etc/gsock.conf"
reinstall() {
	make -s install DESTDIR="$to" PREFIX=/usr &&
		grep -qx 'node set cluster mine' "$to/etc/gsock.conf"
}
check 'make install keeps a modified configuration' reinstall
uninstall() {
	python3 -m py_compile "$to/usr/lib/python3/dist-packages/gsock/__init__.py" &&
		make -s uninstall DESTDIR="$to" PREFIX=/usr &&
		[ "$(cd "$to" && find etc usr ! -type d)" = etc/gsock.conf ]
}
check 'make uninstall removes everything else' uninstall
finish
