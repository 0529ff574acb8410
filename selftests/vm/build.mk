# SPDX-License-Identifier: GPL-2.0
# The test kernels, the module for each of them, and the targets that boot guests.
.PHONY: sparse vm demo arm64-guest

# Debian's kernels; see kernel.sh.
KERNELS := 6.1 6.12
# Other configurations; see kernel.sh. Only 6.1-rt is booted.
BUILD_KERNELS := 6.1-rt 6.1-i386 6.1-noipv6
# The cloud kernels lack DLM and GFS2.
GENERIC_KERNEL := 6.12-generic
# The newest kernel of Debian's backports; see newest.sh.
NEWEST_KERNELS := newest newest-rt arm64
# Built from source; see ../debug/kernel.sh.
DEBUG_KERNELS := kasan kcsan
# For the benchmarks: another name of 6.12, under which the module is built as it is shipped.
BENCH_KERNEL := 6.12-production
VMKERNEL ?= 6.12

# Kernels are unpacked below $(B), once, and are not installed.
$(patsubst %,$(B)/kernels/%/release,$(KERNELS) $(BUILD_KERNELS) $(GENERIC_KERNEL)): | $(guest_deps)
	@selftests/vm/kernel.sh $(notdir $(@D)) $(@D)
$(B)/kernels/$(BENCH_KERNEL)/release: | $(B)/kernels/6.12/release
	@ln -sfn 6.12 $(@D)
# If the download fails, the file `unavailable` beside the target has the reason.
$(NEWEST_KERNELS:%=$(B)/kernels/%/release): | $(guest_deps)
	@selftests/vm/newest.sh fetch $(notdir $(@D)) $(@D)
$(foreach k,$(NEWEST_KERNELS), \
	$(eval kbuild-$(k) := selftests/vm/newest.sh run $(B)/kernels/$(k) make -C /kernel))

# Installing busybox-static would replace the machine's BusyBox, also in its initramfs.
$(B)/guest/busybox: | $(guest_deps)
	@$(unpack_packages) $@.package busybox-static
	@mv $@.package/bin/busybox $@
	@rm -r $@.package
# Scripts fork thousands of times, which under emulation costs less with a static shell.
$(B)/guest/bash: | $(guest_deps)
	@$(unpack_packages) $@.package bash-static
	@mv $@.package/bin/bash-static $@
	@rm -r $@.package
# A container runtime, for net/security/oci.sh.
$(B)/guest/runc: | $(guest_deps)
	@$(unpack_packages) $@.package runc
	@mv $$(find $@.package/usr/*bin -type f -name runc) $@
	@rm -r $@.package
# Debian 13's Podman with all that it needs, for net/security/podman.sh. It is an archive because
# VMFILES does not keep symbolic links.
podman_packages := podman apparmor catatonit crun nftables passt uidmap
$(B)/podman/debian.tar: | $(guest_deps)
	@rm -rf $(@D)
	@set -o pipefail; $(archive) trixie closure $(podman_packages) | \
		xargs $(archive) trixie unpack $(@D)/tree
	@tar -cf $@ -C $(@D)/tree --owner=0 --group=0 \
		--exclude=usr/{share/{doc,info,locale,man},lib/cni,lib/*/gconv} etc usr
	@rm -r $(@D)/tree
# No guest boots without them.
$(patsubst %,$(B)/kernels/%/release,$(KERNELS) 6.1-rt $(GENERIC_KERNEL) $(NEWEST_KERNELS) \
	$(DEBUG_KERNELS)): | $(B)/guest/busybox $(B)/guest/bash

# Debug information takes 40 % of the build time. KDEBUG=-g includes it.
KDEBUG ?= -g0
cflags-6.1-noipv6 := -include $(CURDIR)/selftests/vm/noipv6.h
# Without tail calls, a stack trace shows the function that allocates.
cflags-kasan := -fno-optimize-sibling-calls
# These are built like the shipped module, without assertions and test hooks.
NODEBUG_KERNELS := 6.1 6.1-rt 6.1-noipv6 $(BENCH_KERNEL)
# These use precompiled headers; the others use Kbuild as it is shipped.
PCH_KERNELS := $(KERNELS) $(GENERIC_KERNEL) $(BENCH_KERNEL) newest
$(foreach k,$(sort $(PCH_KERNELS) $(BUILD_KERNELS) $(NEWEST_KERNELS) $(DEBUG_KERNELS)), \
	$(eval $(call module_rule,$(k),W=1 GSOCK_CFLAGS='$(strip $(werror) $(KDEBUG) $(cflags-$(k)))' \
		CONFIG_GSOCK_DEBUG=$(if $(filter $(NODEBUG_KERNELS),$(k)),n,y), \
		$(if $(filter $(PCH_KERNELS),$(k)),selftests/vm/pch.mk))))

sparse: $(KERNELS:%=$(B)/%/gsock.ko)
	@for k in $(KERNELS); do \
		case ' $(NODEBUG_KERNELS) ' in *" $$k "*) debug=n ;; *) debug=y ;; esac; \
		$(MAKE) --no-print-directory -C $(call kdir,$$k) M=$(abspath $(B))/$$k W=1 \
			GSOCK_CFLAGS='$(werror) $(KDEBUG)' CONFIG_GSOCK_DEBUG=$$debug \
			C=2 CF=-D__CHECK_ENDIAN__ modules \
			>$(B)/sparse-$$k.log 2>&1 || { cat $(B)/sparse-$$k.log; exit 1; }; \
		if grep -E 'kmod/.*(warning|error):' $(B)/sparse-$$k.log; then exit 1; fi; \
		echo "sparse: $$k clean"; \
	done

# $(call helper_module,KERNEL): build the prerequisites under selftests/ as a module.
helper_module = mkdir -p $(@D) && cp $(filter selftests/%,$^) $(@D) && \
	{ $(call kbuild,$(1)) M=$(abspath $(@D)) W=1 KCFLAGS=$(werror) modules >$(@D).log 2>&1 || \
	{ cat $(@D).log; exit 1; }; }

# Works around a QEMU bug in guests whose CPUs run in parallel.
$(B)/%/int3/stale_int3.ko: $(wildcard selftests/vm/int3/*) $(B)/kernels/%/release
	+@$(call helper_module,$*)

demo: | $(guest_deps) ## watch three nodes in a QEMU guest survive a crash
	+@selftests/demo/demo.sh

# VMTESTS: the targets that the guest needs besides the library and the tools.
VMTESTS ?= selftests
VMDEPS := $(B)/kernels/$(VMKERNEL)/release lib tools $(VMTESTS)
ifneq ($(VMLOAD),0)
VMDEPS += $(B)/$(VMKERNEL)/gsock.ko
endif
ifeq ($(VMICOUNT)$(filter 1,$(VMSMP))$(filter arm64 $(DEBUG_KERNELS),$(VMKERNEL)),)
VMDEPS += $(B)/$(VMKERNEL)/int3/stale_int3.ko
else ifeq ($(VMKERNEL),kasan)
VMDEPS += $(B)/kasan/int3/stale_int3.ko
endif
export RUN VMKERNEL VMFILES VMTIMEOUT VMMEM VMSMP VMNAME VMVERBOSE VMLOAD VMCPU VMMODULES \
	VMUNLOAD VMPYTHON VMPARAM VMAPPEND VMSCARCE VMICOUNT VMSLEEP VMNET VMIN VMPID VMPROGRAMS \
	VMDISKS VMQEMU VMSEED VMINSTANCE VMSTANDALONE
vm_deps := $(if $(filter selftests,$(VMTESTS)),$(test_deps),$(guest_deps))
vm: | $(vm_deps) ## run RUN='command' in a QEMU guest that has the module loaded
	+@$(MAKE) --no-print-directory -s $(VMDEPS) >$(B)/vm-build.log 2>&1 || \
		{ cat $(B)/vm-build.log; exit 1; }
	@selftests/vm/vmrun.sh

# The module of a fictitious next release, for 6.12. Unchanged files keep their times.
$(B)/next/gsock.ko: $(kmod_files) selftests/vm/next_version.patch selftests/vm/pch.mk \
		$(B)/kernels/6.12/release
	@rm -rf $(@D).new && mkdir -p $(@D).new $(@D) && cp --parents $(kmod_files) $(@D).new
	@patch -s -F0 -p1 -d $(@D).new --no-backup-if-mismatch <selftests/vm/next_version.patch
	@cat selftests/vm/pch.mk >>$(@D).new/Kbuild
	@for f in $(kmod_files); do \
		cmp -s $(@D).new/$$f $(@D)/$$f || install -D -m 644 $(@D).new/$$f $(@D)/$$f; done
	@cd $(@D) && find kmod -name '*.[ch]' | while read f; do [ -e ../next.new/$$f ] || rm $$f; done
	+@$(call kbuild,6.12) M=$(abspath $(@D)) GSOCK_CFLAGS='$(werror) $(KDEBUG)' modules \
		>$(@D).log 2>&1 || { cat $(@D).log; exit 1; }
	@touch $@

# The command of a fictitious next release. The patched files take the place of the archive's.
next_store_src := $(shell sed -n 's,^+++ b/,,p' selftests/vm/next_store.patch)
$(B)/next-store/gsock-next: selftests/vm/next_store.patch $(gsock_obj) $(archives)
	@rm -rf $(@D) && mkdir -p $(@D) && cp --parents $(wildcard $(next_store_src)) $(@D)
	@patch -s -F0 -p1 -d $(@D) --no-backup-if-mismatch <$<
	$(CC) $(CPPFLAGS) $(CFLAGS) $(WARN) $(KIT_CFLAGS) -Itools/common -Itools/toolkit/gsock \
		$(JSON_CFLAGS) \
		$(LDFLAGS) $(next_store_src:%=$(@D)/%) $(gsock_obj) $(archives) -o $@ \
		$(NL_LIBS) $(JSON_LIBS) $(SQLITE_LIBS)

# The programs of the arm64 guest are static, and are built with the compiler of its kernel.
arm64_cc := selftests/vm/newest.sh run $(B)/kernels/arm64 cc
arm64_objects = $(call objects,$(B)/obj/arm64,$(1))
$(eval $(call compile_rule,$(B)/obj/arm64,@$(arm64_cc) $(NET_CFLAGS) -Ilibgsock -Itools/common \
	-Itools/gsockctl -I/usr/include/libnl3 -I/usr/include/json-c -DVERSION='"$(VERSION)"', \
	$(B)/linux/stamp $(B)/kernels/arm64/release))

# These API tests need one node and no library.
arm64_tests := $(addprefix api_,socket syscalls memcg dgram leave nomem identity \
	abi_layout flow_control permissions netlink sockopt slow_consumer)
arm64_api_bin := $(arm64_tests:%=$(B)/arm64/bin/%)
arm64_helper_bin := $(addprefix $(B)/arm64/bin/,chaos_member state_member)
$(arm64_api_bin): $(B)/arm64/bin/api_%: $(call arm64_objects,selftests/net/api/%.c)
$(arm64_helper_bin): $(B)/arm64/bin/%: $(call arm64_objects,selftests/net/helpers/%.c $(lib_src))
$(B)/arm64/bin/gsockctl: $(gsockctl_obj:$(B)/obj/tools/%=$(B)/obj/arm64/%) \
	$(call arm64_objects,$(lib_src))
# Unless it fails, the linker only warns about getpwnam() etc. in a static program.
$(arm64_api_bin) $(arm64_helper_bin) $(B)/arm64/bin/gsockctl:
	@mkdir -p $(@D)
	@log=$$($(arm64_cc) -static -s $^ -o $@ -lnl-genl-3 -lnl-3 -ljson-c 2>&1) || \
		{ echo "$$log"; exit 1; }

# api_netlink creates nodes in user namespaces.
allow_userns := sysctl -w net.group.userns_sockets=1
arm64-guest: $(B)/deps-arm64.stamp
	+@$(MAKE) -s vm VMKERNEL=arm64 VMICOUNT=2 VMSMP=1 VMTIMEOUT=2400 \
		VMTESTS='$(arm64_api_bin) $(B)/arm64/bin/gsockctl' \
		RUN='uname -mr; $(allow_userns); /selftests/net/run.sh $(arm64_tests)'
