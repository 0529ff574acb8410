#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# `make check-all T=^long`: half an hour of random faults, ten minutes of full load, and large
# state transfers, on all KERNELS concurrently. The load test runs in virtual time on a
# slow CPU, so host load does not affect it. The last line has the totals.
#
# SEED selects the random faults; CHAOS_SECONDS and LOAD_SECONDS set the durations. The
# histories are saved in build/long/*.out, and checked after the guests exit.
set -u
cd "$(dirname "$0")/.." || exit
chaos=${CHAOS_SECONDS:-1800}
load=${LOAD_SECONDS:-600}
# The default seed changes daily.
seed=${SEED:-$(date +%Y%m%d)00}
for n in "$chaos" "$load" "$seed"; do
	[[ $n =~ ^[0-9]+$ ]] || {
		echo "run_long.sh: not a number: $n" >&2
		exit 2
	}
done
logs=build/long
rm -rf "$logs"
mkdir -p "$logs"
passed=0 failed=0
export MAKEFLAGS=
unset MAKELEVEL

# guest KERNEL NAME LIMIT COMMAND [VARIABLE...]
guest() {
	make -s vm VMKERNEL="$1" VMNAME="long-$2-$1" VMTIMEOUT="$3" RUN="$4" \
		"${@:5}" 2>&1 |
		stdbuf -oL tr -d '\r' | tee "$logs/$2-$1.log" | sed -u "s/^/$1: /"
	echo "${PIPESTATUS[0]}" >"$logs/$2-$1.rc"
	cp "build/vm/long-$2-$1.kmsg" "$logs/$2-$1.kmsg"
	[ ! -s "build/vm/long-$2-$1.out" ] ||
		cp "build/vm/long-$2-$1.out" "$logs/$2-$1.out"
}

# count KERNEL NAME: add the results of this log to the totals
count() {
	local ok bad
	ok=$(grep -cE '^ok [0-9]' "$logs/$2-$1.log")
	bad=$(grep -cE '^not ok [0-9]' "$logs/$2-$1.log")
	[ "$(cat "$logs/$2-$1.rc")" != 0 ] && [ "$bad" = 0 ] && bad=1
	passed=$((passed + ok))
	failed=$((failed + bad))
}

kernels=${KERNELS:-6.1 6.12}
start=$SECONDS
if [ "$chaos" != 0 ]; then
	for kernel in $kernels; do
		guest "$kernel" chaos $((3 * chaos + 300)) \
			"CHAOS_KEEP=1 CHAOS_SECONDS=$chaos CHAOS_SEED=$seed bash /selftests/net/cluster/test_chaos.sh" &
	done
	wait
	for kernel in $kernels; do
		count "$kernel" chaos
		selftests/engine/checker/guest_histories.sh build/checker \
			"$logs/chaos-$kernel.out" 2>&1 |
			tee "$logs/checker-$kernel.log"
		echo "${PIPESTATUS[0]}" >"$logs/checker-$kernel.rc"
		count "$kernel" checker
	done
fi
if [ "$load" != 0 ]; then
	for kernel in $kernels; do
		guest "$kernel" load $((10 * load + 300)) \
			"LOAD_SECONDS=$load LOAD_PAUSE_MS=100000 bash /selftests/net/cluster/long_load.sh" \
			VMICOUNT=6 VMSMP=1 &
	done
	wait
	for kernel in $kernels; do count "$kernel" load; done
fi
for kernel in $kernels; do
	guest "$kernel" state 900 "STATE_LONG=1 bash /selftests/net/socket/test_xfer.sh" \
		VMICOUNT=2 VMSMP=1 &
done
wait
for kernel in $kernels; do count "$kernel" state; done
echo "# $((SECONDS - start)) s"
echo "$passed passed, $failed failed"
[ "$failed" = 0 ] && [ "$passed" -gt 0 ]
