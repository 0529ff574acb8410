#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Kills QEMU while clients write to a store whose replicas are on three virtual disks
# with ext4. After the next boot, every acknowledged write must be there. Prints TAP.
#
# The kill loses the guest's page cache, and with it all that fsync(2) has not written.
# It does not lose what the guest has sent to a disk without a flush, because that is in
# the host's cache. So this tests the use of fsync(2), but not the kernel's barriers.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

rounds=${POWER_ROUNDS:-3}
RANDOM=${VMSEED:-1}
echo "# VMSEED=${VMSEED:-1}"
export VMDISKS="$tmp/1.img $tmp/2.img $tmp/3.img" VMFILES=selftests/vm/power_guest.sh \
	VMKERNEL=6.12 VMNAME=power VMSMP=1 VMICOUNT=2 VMMEM=1G VMTIMEOUT=900 VMPID=$tmp/pid
for disk in $VMDISKS; do
	mke2fs -q -t ext4 "$disk" 64M >/dev/null || exit
done

# guest WRITES [last]: boot, and kill QEMU when it has acknowledged so many writes.
guest() {
	local line left=$1
	RUN="POLL_MS=400 bash /root/power_guest.sh ${2-}" VMINSTANCE=$round \
		selftests/vm/vmrun.sh 2>&1 |
		while read -r line; do
			echo "$line"
			[[ $line = acknowledged* ]] && [ $((--left)) = 0 ] && kill -9 "$(<"$VMPID")"
		done >"$tmp/log"
	grep -v '^acknowledged' "$tmp/log" >"$tmp/out"
}

explain() { head -n 40 "$tmp/out"; }

acknowledged=0 dropped=0
has_every_write() { [ "${boots:-0}" = $((round + 1)) ] && [ "$found" -ge "$acknowledged" ]; }

for ((round = 0; round <= rounds; round++)); do
	# The first kill comes soon after the databases were created.
	writes=$((round ? 300 + RANDOM % 1500 : 10))
	if [ $round -lt "$rounds" ]; then guest $writes; else guest 0 last; fi
	read -r _ boots found unsynchronized < <(grep '^found' "$tmp/out")
	echo "# $acknowledged acknowledged, ${found:-none} in the store," \
		"${unsynchronized:-none} in a file without fsync"
	check "boot $((round + 1)): the store serves, and has every acknowledged write" \
		has_every_write
	[ "${unsynchronized:-0}" -ge "$acknowledged" ] || dropped=1
	[ $round -lt "$rounds" ] || break
	# The kill can cut the last line short, which only lowers its number.
	acknowledged=$(awk '/^acknowledged/ && $2 > max { max = $2 } END { print max + 0 }' "$tmp/log")
	check "boot $((round + 1)): QEMU is killed under load" \
		test "$acknowledged" -ge $((${found:-0} + writes))
done
check 'the kills did lose writes that were not synchronized' test $dropped = 1
finish
