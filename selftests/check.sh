#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs every test; the last line says how many test cases passed and failed.
set -u
cd "$(dirname "$0")/.." || exit
logs=build/check
# shellcheck source=selftests/steps.sh
. selftests/steps.sh

# Tests of the guest that need two processors which run at the same time.
parallel='group_api test_chaos.sh test_glue.sh'

# Counted time: the clock of the guest counts its instructions. So other work on
# this machine makes nothing in the guest late, and waiting takes no time.
counted=(VMICOUNT=2 VMSMP=1)

step deps 1200 make -s build/linux/stamp build/kernels/6.1/release \
	build/kernels/6.12/release
step build 2400 make -s module-tests module-others lib tools selftests bench tests

# These steps have one thread each. Two of them run at a time, the longest
# first.
pair unit 900 make -s unit
pair sparse 900 make -s sparse
pair coverage 900 make -s coverage
pair static 900 make -s static
pair layers 100 make -s layers
pair cost 200 make -s cost
pair install 60 selftests/check-install.sh
pair sim 900 make -s sim SEEDS=500 FIRST=1
pair sim-scenes 900 make -s sim-scenes
pair sim-slices 900 make -s sim-slices SEEDS=300 FIRST=20001
pair sim-asan 900 make -s sim-asan
pair sim-big 600 make -s sim-big
pair sim-self 300 make -s sim-self
pair sim-faults 900 make -s sim-faults
pair sim-mutants 900 make -s sim-mutants
pair judge 300 make -s judge
pair judge-py 300 make -s judge-py
pair judges 300 make -s judges GOOD=20 \
	MUTANTS='VIEW_RANKS STAMP_OLD CAUSAL_FREE TOTAL_LOCAL MARK_EARLY STATE_TWO STATE_NONE'
settle 0

for kernel in 6.1 6.12; do
	pair "guest-$kernel" 2400 make -s vm "${counted[@]}" \
		VMKERNEL=$kernel VMTIMEOUT=2300 VMNAME="check-$kernel" VMPYTHON=1 \
		VMFILES=build/readme.py \
		RUN="POLL_MS=200 /selftests/net/run.sh -x $parallel"
done
# One slow processor under full load.
for kernel in 6.1 6.12; do
	pair "guest-slow-$kernel" 800 make -s vm VMKERNEL=$kernel \
		VMTIMEOUT=780 VMNAME="check-slow-$kernel" VMICOUNT=6 VMSMP=1 \
		RUN='LOAD_SECONDS=20 LOAD_STILL=100000 bash /selftests/net/load.sh'
done
pair guest-many 800 make -s vm "${counted[@]}" VMKERNEL=6.12 \
	VMTIMEOUT=780 VMNAME=check-many \
	RUN='POLL_MS=200 bash /selftests/net/many.sh && group_exit 4000 1000 && group_delay'
# A real-time kernel: spinlocks sleep, softirqs are threads.
pair guest-rt 800 make -s vm "${counted[@]}" VMKERNEL=6.1-rt \
	VMTIMEOUT=780 VMNAME=check-rt \
	RUN='POLL_MS=200 /selftests/net/run.sh group_api test_cluster.sh'
pair figures 620 make -s figures SECONDS_EACH=0.2
pair demo 600 make -s demo
pair witness 300 selftests/vm/test_witness.sh
pair play 600 selftests/play/check.sh
settle 0

# Two processors that run at the same time, by the clock of this machine.
for kernel in 6.1 6.12; do
	pair "guest-smp-$kernel" 900 make -s vm VMKERNEL=$kernel VMTIMEOUT=880 \
		VMNAME="check-smp-$kernel" \
		RUN="CHAOS_KEEP=1 /selftests/net/run.sh $parallel"
done
settle 0
step judges-guest 300 selftests/judge-py/kept.sh build/judge \
	build/vm/check-smp-6.1.out build/vm/check-smp-6.12.out
step two-guests 500 make -s two-guests
sum_up
