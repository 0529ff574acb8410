#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# record.sh RELEASE [COMMIT]: build the programs of a release, have them fill a disk and read it, and
# put both results into the folder RELEASE beside this script. COMMIT is by default the one in
# ../releases.txt. The programs run on this tree's module.
# This needs the git history, e2fsprogs, and a run of "make check T=stored".
set -euo pipefail
cd "$(dirname "$0")/../.."
PATH+=:/usr/sbin:/sbin

release=${1-}
commit=$(awk -v release="$release" '$1 == release "" { print $2 }' selftests/releases.txt)
[ $# != 2 ] || commit=$(git rev-parse --verify "$2")
if [[ $# -gt 2 || -z $commit ]]; then
	echo "usage: $0 RELEASE [COMMIT]; without COMMIT, selftests/releases.txt must list it" >&2
	exit 2
fi
tree=build/stored/$commit work=build/stored/work-$release result=selftests/stored/$release

build_programs() {
	if [ ! -d "$tree" ]; then
		mkdir -p "$tree"
		git archive "$commit" | tar -x -C "$tree"
	fi
	WERROR='' make -C "$tree" tools build/bin/tickets

	mkdir -p "$work/release"
	cp "$tree"/build/bin/{gsock*,tickets} "$work/release"

	# The gsockctl of 0.9 cannot run a node on a later module. It only writes the configuration.
	[ "$release" != 0.9 ] || mv "$work"/release/gsockctl{,-init}
}

# guest SCRIPT IMAGE: run SCRIPT with the programs of the release, and with IMAGE as its disk.
guest() {
	VMNAME=stored-record VMICOUNT=2 VMSMP=1 VMPROGRAMS='gsock gsockctl tickets' \
		VMFILES="selftests/stored tools/packaging $work/release" \
		VMQEMU="-drive file=$2,format=raw,if=virtio" \
		RUN="PATH=/root/release:\$PATH POLL_MS=400 bash /root/stored/$1" selftests/vm/vmrun.sh
}

rm -rf "$work"
build_programs

# Inodes of 256 bytes have a time of birth.
mke2fs -q -t ext4 -O ^has_journal,^resize_inode -b 4096 -I 256 -N 256 "$work/written.img" 256M
guest stored_write.sh "$work/written.img"

# Leave out the blocks of deleted files.
e2image -ra "$work/written.img" "$work/disk.img"
xz -k "$work/disk.img"

guest stored_read.sh "$work/disk.img"
mkdir -p "$result"
cp "$work/disk.img.xz" "$result"
cp build/vm/stored-record.out "$result/contents.txt"
