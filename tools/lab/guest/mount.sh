# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Runs in the initramfs, with BusyBox. Makes the host's file system the root, adds the places
# that a machine must be able to write, and continues with main.sh.
set -eu
# shellcheck source=/dev/null
. /root/settings
lab=/host/run/gsock-lab

# overlay DIRECTORY TARGET: show a directory of the host at TARGET, and keep changes in memory.
overlay() {
	local layers=/tmp/layers$2
	mkdir -p "$layers"/{upper,work} "$2"
	mount -t overlay -o "lowerdir=/lower$1,upperdir=$layers/upper,workdir=$layers/work" lab "$2"
}

mkdir /host /lower
mount -t virtiofs -o ro host /lower
mount --bind /lower /host
for directory in proc sys dev; do
	mount --rbind /$directory /host/$directory
done
mount -t tmpfs shm /host/dev/shm
mount -t tmpfs -o mode=755 run /host/run
ln -s fd/0 /dev/stdin
ln -s fd/1 /dev/stdout
ln -s fd/2 /dev/stderr

for directory in /etc /tmp /var/tmp; do
	overlay $directory /host$directory
done
chmod 1777 /host/tmp /host/var/tmp

# The host may belong to a real cluster, whose keys and data the nodes must not use.
mkdir -p /host/etc/gsock /host/run/gsock $lab/{cgroup,tracing}
mount -t tmpfs -o mode=755 keys /host/etc/gsock
for ((i = 1; i <= size; i++)); do
	overlay /var/lib $lab/n$i/disk
	for directory in "$lab/n$i"/disk/gsock*/; do
		[ ! -d "$directory" ] || mount -t tmpfs -o mode=755 state "$directory"
	done
done

mkdir -p "/host$workdir" "/host$prefix"
mount -t virtiofs work "/host$workdir"
# The lab's own files stay cached even if they are below the working directory.
mount --bind "/lower$prefix" "/host$prefix"

mount -t cgroup2 cgroup $lab/cgroup
cp -r /root/{guest,settings,environment} $lab

cd /host
mount --move . /
exec chroot . /bin/bash /run/gsock-lab/guest/main.sh
