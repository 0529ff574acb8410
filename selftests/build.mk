# SPDX-License-Identifier: GPL-2.0
# The tests. suite.py lists them; tools/docs/testing.rst explains them.
.PHONY: check check-full check-all check-list check-distros

# The packages of `make check`, and those of `make check-full`.
check_deps := $(B)/deps-check.stamp
test_deps := $(B)/deps-test.stamp
guest_deps := $(B)/deps-guest.stamp

# The engine in user space, on top of the shim.
ENGINE_INC := -Iselftests/engine -Iselftests/engine/shim -Ikmod/engine -Iuapi
engine_src := $(wildcard kmod/engine/*.c kmod/engine/*/*.c)
shim_src := $(wildcard selftests/engine/shim/*.c)
host_src := $(wildcard selftests/engine/host/*.c)
# Line tables are enough for stack traces. Full debug information would add a third to the
# time of the compiler; TEST_DEBUG=-g includes it.
TEST_DEBUG ?= -g1
SAN := -O1 $(TEST_DEBUG) -fsanitize=address,undefined -fno-sanitize-recover=all
# Use the population count instruction for node sets, as the kernel does.
POPCNT := $(if $(filter x86_64,$(shell uname -m)),-mpopcnt)

# These variables count only on the command line: a T in the environment is unrelated.
argument = $(if $(filter command,$(origin $(1))),$(value $(1)))
check check-full check-all check-list check-distros: export CHECK_PATTERN := $(call argument,T)
check_options = $(if $(call argument,REST),--rest) $(if $(call argument,SEED),--seed='$(SEED)') \
	$(if $(call argument,SHARD),--shard='$(SHARD)') \
	$(if $(call argument,MINUTES),--minutes='$(MINUTES)') -- "$$CHECK_PATTERN"

check: $(check_deps) ## run the basic tests, in about 10 minutes; T=REGEX selects some
	@selftests/check.py $(check_options)
check-full: $(test_deps) ## add each kind of fault, the gateways, fuzzers and lint; T=REGEX
	@selftests/check.py --full $(check_options)
check-all: $(B)/deps-test-all.stamp ## add all kernels and long tests, for hours; SHARD=n T=REGEX MINUTES=n
	@selftests/check.py --all $(check_options)
check-list: ## list the names of the tests, each with its goal and its shard
	@selftests/check.py --list $(check_options)

etcd_bin := $(B)/etcd/usr/bin

include $(addprefix selftests/,$(addsuffix /build.mk,engine/checker unit engine/sim \
	engine/fuzz toolkit etcd guards net net/go net/rust abi bench vm debug corosync upgrade))

check-distros: dist $(B)/deps-chroot.stamp ## try the release archive in a fresh Debian 12 and 13; needs root
	@SUITES='$(SUITES)' selftests/packaging/distros.sh "$$CHECK_PATTERN"

# The Debian packages are built with GCC 12, which knows only a part of C23.
.PHONY: gcc-12-syntax packaged-objects
gcc-12-syntax: $(test_deps)
	@$(MAKE) B=$(B)/gcc-12 CC=gcc-12 GCC_MIN=12 CFLAGS=-fsyntax-only WERROR=1 packaged-objects
packaged-objects: $(lib_obj) $(toolkit_obj) $(store_obj) $(experimental_obj) $(gsockctl_obj) \
	$(gsock_obj) $(gsock_experimental_obj) $(corosync_obj) $(etcd_obj) \
	$(call objects,$(B)/obj/examples,$(wildcard tools/examples/*.c))

# Packages that are unpacked, and not installed; see archive.sh. They come from Debian 12,
# whose programs also run on later systems.
archive := selftests/vm/archive.sh
unpack_packages := $(archive) bookworm unpack

# etcd 3.5 and etcdctl, for the gateway's tests and the benchmark. Only Debian 13 has that
# version, but its programs run on Debian 12 too. Installing them would start a server.
$(etcd_bin)/etcd: | $(test_deps)
	@rm -rf $(B)/etcd $(B)/etcd.new
	@$(archive) trixie unpack $(B)/etcd.new etcd-server etcd-client
	@mv $(B)/etcd.new $(B)/etcd

# OpenVPN of a release of Debian, for net/transport/tunnel.sh.
$(B)/openvpn/%/openvpn: selftests/vm/openvpn.sh | $(guest_deps)
	@$< $* $@

# Debian's kernel source.
$(B)/source/linux-source-%.tar.xz: | $(guest_deps)
	@$(unpack_packages) $@.new linux-source-$*
	@mv $@.new/usr/src/$(@F) $@
	@rm -r $@.new
.PRECIOUS: $(B)/source/linux-source-%.tar.xz

# $(call extract,VERSION,PATHS): unpack parts of the kernel source beside the target.
extract = mkdir -p $(@D) && tar -I 'xz -T0' -xf $(B)/source/linux-source-$(1).tar.xz -C $(@D) \
	--strip-components=1 $(addprefix linux-source-$(1)/,$(2)) && touch $@

# checkpatch and the kselftest harness.
$(B)/linux/stamp: | $(B)/source/linux-source-6.1.tar.xz
	@$(call extract,6.1, \
		$(addprefix scripts/,checkpatch.pl const_structs.checkpatch spelling.txt) \
		$(addprefix tools/testing/selftests/,kselftest.h kselftest_harness.h))

# Installing Prometheus would start a server on this machine.
$(B)/prometheus/promtool: | $(test_deps)
	@$(unpack_packages) $(@D)/package prometheus
	@mv $(@D)/package/usr/bin/promtool $@
	@rm -r $(@D)/package

# The newest SQLite that Debian has, with the C library that it needs. As for the newest
# kernel, the file `unavailable` has the reason if the download fails.
$(B)/sqlite/release: | $(test_deps)
	@rm -rf $(@D) && mkdir -p $(@D)/newest
	@$(archive) sid unpack $(@D)/packages libsqlite3-0 libc6 2>$(@D)/log || \
		{ tail -n 1 $(@D)/log | tee $(@D)/unavailable >&2; exit 1; }
	@cp -L $(addprefix $(@D)/packages/usr/lib/x86_64-linux-gnu/, \
		libsqlite3.so.0 libc.so.6 libm.so.6 libpthread.so.0 ld-linux-x86-64.so.2) $(@D)/newest
	@rm -r $(@D)/packages
	@$(archive) sid apt-cache show --no-all-versions libsqlite3-0 | \
		sed -n 's/^Version: //p' | tee $(@D)/newest/version >$@
$(B)/sqlite/newest/gsock: $(B)/bin/gsock $(B)/sqlite/release
	@cp $< $@

# The kernel's YNL client and generator, and the schemas of netlink specs.
$(B)/ynl/stamp: | $(B)/source/linux-source-6.12.tar.xz $(test_deps)
	@$(call extract,6.12,tools/net/ynl Documentation/netlink)
