# SPDX-License-Identifier: GPL-2.0
# The KASAN and KCSAN kernels, and allocation fault injection.
.PHONY: check-random

# Always runs: the script detects a change of the configuration or the source.
$(DEBUG_KERNELS:%=$(B)/kernels/%/release): $(B)/source/linux-source-6.1.tar.xz FORCE | $(test_deps)
	@selftests/debug/kernel.sh $(notdir $(@D)) $(@D) $<

# A module that fails selected allocations, and the list of gsock's allocation sites.
$(B)/kasan/failsite/failsite.ko: $(wildcard selftests/debug/failsite/*) $(B)/kernels/kasan/release
	+@$(call helper_module,kasan)
$(B)/kasan/sites: $(B)/kasan/gsock.ko selftests/debug/sites.sh selftests/debug/allocators
	@selftests/debug/sites.sh $< >$@

ROUNDS ?= 40
check-random: $(test_deps) ### fuzz system calls under KASAN; ROUNDS=n FIRST=seed
	+@$(MAKE) -s vm VMKERNEL=kasan VMNAME=random VMUNLOAD=0 VMSCARCE=1 \
		VMTIMEOUT=$$((600 + 300 * $(ROUNDS))) VMAPPEND='oops=panic panic_on_warn=1' \
		VMTESTS=$(B)/bin/fuzz_syscalls VMPROGRAMS='fuzz_syscalls gsockctl' \
		VMFILES=selftests/debug/guest.sh \
		RUN='TIMESCALE=15 bash guest.sh bash /selftests/net/test_random.sh $(FIRST) $(ROUNDS) 700'
