#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the tests of the guest in kernels with debugging checks, and walk.sh, in
# which each allocation of the module fails once. The last line says how many
# test cases passed and failed. A step fails, too, when the kernel's log shows
# trouble (vmrun.sh).
# DEBUG_ONLY="NAME ...": only these guests, of kasan, kasan-bearer, walk and
# kcsan.
set -u
cd "$(dirname "$0")/../.." || exit
logs=build/check-debug
# shellcheck source=selftests/steps.sh
. selftests/steps.sh

# guest NAME SECONDS KERNEL COMMAND [FILES]: starts a guest. Two run at a time,
# since each keeps a processor busy. In the KASAN guest waiting takes no time
# (vmrun.sh), but every look at what is waited for does. So its tests look less
# often.
guest() {
	local name=$1 limit=$2 kernel=$3 command=$4 files=${5:-} poll=500
	[ -z "${DEBUG_ONLY:-}" ] || [[ " $DEBUG_ONLY " == *" $name "* ]] || return
	[ "$kernel" != kasan ] || poll=2000
	settle 1
	begin "$name" $((limit + 300)) make -s vm VMKERNEL="$kernel" \
		VMUNLOAD=0 VMTIMEOUT="$limit" VMNAME="$name" VMPYTHON=1 \
		VMFILES="selftests/debug build/readme.py $files" \
		RUN="export TIMESCALE=5 POLL_MS=$poll CHAOS_KEEP=1; bash /root/debug/guest.sh $command"
}

# The tests of the bearer take so long that they have a guest of their own. It has
# lockdep, and so also runs test_pieces.sh, which the KCSAN kernel cannot.
mapfile -t others < <(cd selftests/net && ls test_*.sh)
others=("${others[@]/test_bearer.sh/}")
run=/selftests/net/run.sh

for kernel in kasan kcsan; do
	step "kernel-$kernel" 7200 make -s "build/kernels/$kernel/release"
	step "module-$kernel" 600 make -s "build/$kernel/gsock.ko"
done
step build 600 make -s build/kasan/failsite/failsite.ko build/kasan/sites \
	lib tools selftests bench
guest kasan 5400 kasan "$run ${others[*]}" build/kasan/failsite/nolockdep.ko
VMSCARCE=1 guest walk 3600 kasan \
	'bash /root/debug/walk.sh /lib/gsock.ko /root/failsite.ko /root/sites' \
	'build/kasan/failsite/failsite.ko build/kasan/sites'
guest kcsan 5400 kcsan "$run"
guest kasan-bearer 3600 kasan "$run group_api test_bearer.sh test_pieces.sh"
settle 0
for name in kasan kcsan; do
	[ ! -e "$logs/$name.log" ] || step "judges-$name" 600 \
		selftests/judge-py/kept.sh build/judge "build/vm/$name.out"
done
[ ! -e $logs/walk.log ] || grep -h '^# .* refused' $logs/walk.log
sum_up
