#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest of power.sh. It starts a store on its three disks, prints what they hold, and
# then writes until QEMU is killed; with the argument "last", it exits instead.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/net/lib/store.sh
. /selftests/net/lib/store.sh

i=0
for disk in /dev/vd{a,b,c}; do
	mkdir "$dir/disk$((++i))" && mount -t ext4 "$disk" "$dir/disk$i" || exit
done
# Only the first boot finds an empty disk.
first=true
[ ! -e "$dir/disk1/conf" ] || first=false
if ! replicas_up 1 2 3 || { $first && ! create_store; } || ! wait_for 60 serving 1 2 3; then
	explain
	exit 1
fi
echo "found $(on 1 gsock kv add conf /boots) $(on 1 gsock kv get conf n 2>/dev/null || echo 0)" \
	"$(tail -n 1 "$dir/disk1/unsynchronized" 2>/dev/null | grep . || echo 0)"
[ "${1-}" != last ] || exit 0
# Each line goes to a file without fsync(2) before the host can see it.
on 1 kit_history count conf | while read -r word sum; do
	echo "$sum" >>"$dir/disk1/unsynchronized"
	echo "$word $sum"
done
