#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb.sh VERSION TIME DIR: build the Debian packages into DIR, from a copy of the sources
# that has tools/packaging/debian as its debian/. TIME is in seconds since 1970.
set -euo pipefail
cd "$(dirname "$0")/../.."
version=$1 time=$2 dir=$3

rm -rf "$dir"
mkdir -p "$dir"/{source,debug,corosync}
tar -c --exclude=__pycache__ Makefile Kbuild COPYING ./*.md kmod libgsock selftests tools uapi |
	tar -x -C "$dir/source"
cd "$dir/source"
cp -r tools/packaging/debian .
cat >debian/changelog <<END
gsock ($version) bookworm; urgency=medium

  * Built from the sources. The package gsock-tools has the list of changes, in
    /usr/share/doc/gsock/CHANGELOG.md.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -R -u -d "@$time")
END
dpkg-buildpackage --build=binary --no-sign --no-pre-clean >../failed.log 2>&1 || {
	tail -n 30 ../failed.log >&2
	exit 1
}
cd ..
rm -rf source ./*.changes ./*.buildinfo
# So that `apt install ./*.deb` omits the debug symbols, and does not start Corosync.
find . -maxdepth 1 -name '*-dbgsym_*' -exec mv -t debug {} +
mv gsock-corosync_*.deb corosync
mv failed.log build.log
printf '%s\n' ./*.deb ./corosync/*.deb | sed "s,^[.],$dir,"
