# SPDX-License-Identifier: GPL-2.0
# The KASAN and KCSAN kernels, and allocation fault injection.

# Always runs: the script detects a change of the configuration or the source.
$(DEBUG_KERNELS:%=$(B)/kernels/%/release): $(B)/source/linux-source-6.12.tar.xz FORCE | $(test_deps)
	@selftests/debug/kernel.sh $(notdir $(@D)) $(@D) $<

# A module that fails selected allocations, and the list of gsock's allocation sites.
$(B)/kasan/failsite/failsite.ko: $(wildcard selftests/debug/failsite/*) $(B)/kernels/kasan/release
	+@$(call helper_module,kasan)
$(B)/kasan/sites: $(B)/kasan/gsock.ko selftests/debug/sites.sh selftests/debug/allocators
	@selftests/debug/sites.sh $< >$@
