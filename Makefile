# SPDX-License-Identifier: GPL-2.0
# Begin with `make demo` and `make check`. `make help` lists all targets.
SHELL := /bin/bash
.DELETE_ON_ERROR:
# Builds use all processors, unless -j says otherwise. `clean` runs alone.
ifeq ($(MAKELEVEL),0)
MAKEFLAGS += -j$(shell nproc)
endif
ifneq ($(filter clean,$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif
top := $(CURDIR)
B := build
# The running kernel, and those of the tests' guests.
HOST := $(shell uname -r)
KERNELS := 6.1 6.12
# The module is only built for these; a guest runs 6.1-rt as well. See
# selftests/vm/headers.sh.
BUILD_KERNELS := 6.1-rt 6.12-rt 6.1-i386 6.1-noipv6
# Kernels with checks for faults, built here from source. See
# selftests/debug/kernel.sh.
DEBUG_KERNELS := kasan kcsan
# The newest kernel of Debian's backports: for x86-64, with PREEMPT_RT, and for
# arm64. See selftests/vm/newest.sh.
NEWEST_KERNELS := newest newest-rt arm64
VMKERNEL ?= 6.1

# These targets print no commands, and the first build is long.
ifneq ($(filter demo play,$(MAKECMDGOALS)),)
ifeq ($(wildcard $(B)/$(VMKERNEL)/gsock.ko),)
$(info Builds the module, the tools and a guest first: this takes some minutes.)
endif
endif

CFLAGS ?= -O2 -g
WARN := -Wall -Wextra -Werror -std=gnu11
ENGINE_INC := -Iselftests/shim -Ikmod/engine -Iuapi
engine_src := $(wildcard kmod/engine/*.c kmod/engine/*/*.c)
engine_hdr := $(wildcard kmod/engine/*.h kmod/engine/*/*.h selftests/shim/*.h)
shim_src := $(wildcard selftests/shim/*.c)

# For the library and the tools; for DKMS; and what tests need besides.
PACKAGES := gcc make libc6-dev pkg-config libnl-3-dev libnl-genl-3-dev libjson-c-dev
PACKAGES_DKMS := dkms openssl
PACKAGES_TEST := gcc-multilib libelf-dev bc flex bison kmod cpio xz-utils \
	qemu-system-x86 busybox-static iproute2 tmux sparse shellcheck libcmocka-dev valgrind \
	libbpf-dev clang-format patch spin python3 pyflakes3 perl groff-base linux-headers-cloud-amd64 \
	linux-source-6.1 clang libclang-rt-14-dev

.PHONY: all help deps deps-build deps-test dkms-install uninstall dkms-test module \
	module-tests module-others sparse lib tools selftests bench unit coverage \
	sim sim-slices sim-asan sim-big sim-pauses sim-self sim-long sim-faults \
	sim-mutants \
	model vm check demo play static checker clean install check-long \
	sim-scenarios check-all check-list check-debug check-random two-guests tests layers cost
all: module lib tools

help:
	@echo 'make demo                three nodes in one guest, logs compared'
	@echo 'make play                three nodes in one guest, a prompt on each'
	@echo 'make check               each functional test once, and a smoke test on the oldest'
	@echo '                         and the newest kernel; ends with N passed, N failed'
	@echo 'make check T=PATTERN     only the tests whose names match this regular expression,'
	@echo '                         as T=test_cluster or T=unit/; builds only what they need'
	@echo 'make check-all           adds all kernels, architectures and configurations,'
	@echo '                         mutants, models, check-long and check-debug. Takes hours;'
	@echo '                         omits what has passed on the same tree. T=PATTERN'
	@echo 'make check-list          the names of the tests; T=PATTERN'
	@echo 'make check-long          half an hour of chaos, 10 minutes of full load,'
	@echo '                         and large states, on 6.1 and 6.12; SEED= CHAOS_SECONDS='
	@echo '                         LOAD_SECONDS='
	@echo 'make check-debug         the same guest in kernels that look for faults, and'
	@echo '                         each allocation failed once; builds two kernels'
	@echo 'make check-random        random system calls in the KASAN guest; ROUNDS=n FIRST=seed'
	@echo 'make vm RUN=cmd          run a command in a guest; VMKERNEL=6.1|6.12|newest'
	@echo '                         VMFILES=files (put into /root) VMTIMEOUT=s VMMEM= VMSMP='
	@echo '                         VMVERBOSE=1 VMLOAD=0 VMUNLOAD=0 VMPYTHON=1 VMICOUNT='
	@echo '                         VMNET=card, as the option -nic of QEMU takes it'
	@echo '                         Run scripts with bash: sh has the ip and tc of BusyBox'
	@echo 'make test-arm64          the module for arm64, and the single-node tests there'
	@echo 'make two-guests          two guests on one network; one stands still for 10 s'
	@echo 'make sim SEEDS=n FIRST=k the engine in the simulator; sim-slices the same,'
	@echo '                         with epochs opened one group at a time'
	@echo 'make sim-big             the largest clusters: 64 nodes, 200 groups'
	@echo 'make sim-pauses          machines that stand still, for several detection times:'
	@echo '                         how many pauses are taken for a death, and how long a'
	@echo '                         death goes unnoticed'
	@echo 'make sim-long            300,000 seeds, a minute at a time; can be stopped, and'
	@echo '                         goes on from there. Ends at a seed that fails. FIRST='
	@echo '                         LONG=seeds JOBS=processors PIECES=minutes to run now'
	@echo 'make sim-self            tests of the simulator itself: wrong options, and what'
	@echo '                         it prints about a seed that fails'
	@echo 'make sim-mutants         each rule of the protocol broken once, and caught'
	@echo 'make checker               build/checker FILE..., which checks recorded runs'
	@echo '                         (histories) of groups, and its tests'
	@echo 'make sim-scenarios          named faults in the simulator; SCENARIO=name: one of them'
	@echo 'make module lib tools    builds them, the module for the running kernel. Other'
	@echo '                         targets: unit sparse static'
	@echo 'make module-tests        the module for the kernels of the tests, 6.1 and 6.12;'
	@echo '                         KDEBUG=-g: with debug information'
	@echo 'make module-others       the module for real-time kernels, for i386 and for'
	@echo '                         a kernel without IPv6'
	@echo 'make bench             messages a second beside TIPC and UDP, and latencies,'
	@echo '                         in one boot; SECONDS_EACH= VMICOUNT= VMSMP='
	@echo 'make cost                instructions of the engine for each message; fails if'
	@echo '                         they are 5 % more than kept. COST_KEEP=1 keeps them'
	@echo 'make model               checks every state of a model of the protocol, and that'
	@echo '                         it fails without each of its rules; MODEL_ONLY=word'
	@echo 'make coverage            how much of the engine unit tests and simulator run,'
	@echo '                         and each line that they do not; COVSIM=seeds'
	@echo 'make fuzz                fuzzes the packet decoder, and engines with a'
	@echo '                         malicious peer: the same few runs each time, or'
	@echo '                         FUZZ_SECONDS=n of processor time each; FUZZERS=step'
	@echo 'make fuzz-coverage       the same; fails below 80 % of the lines of the engine'
	@echo 'make layers              checks that lower parts of the module do not use higher'
	@echo '                         ones'
	@echo 'make install DESTDIR=d   library, tools, manuals, systemd unit, configuration;'
	@echo '                         PYTHONDIR= is the directory for gsock.py'
	@echo 'make dkms-install        gives the module to DKMS, for each kernel of this host,'
	@echo '                         also for later ones'
	@echo 'make uninstall           removes both'
	@echo 'make dkms-test           both in a fresh Debian'
	@echo 'make deps-build          installs the packages that building needs;'
	@echo '                         deps-test: also those of the tests. Other targets do'
	@echo '                         so by themselves'
	@echo 'make clean'

# ---- packages and kernels that this machine lacks ----

# packages NAME...: installs those that are missing, for the shell. One at a
# time, since apt-get does not wait for another one. Without apt-get the packages
# have other names, and the user installs them.
packages = ( command -v apt-get >/dev/null || exit 0; flock 9; missing=; for p in $(1); do \
		dpkg-query -W -f '$${Status}\n' $$p 2>/dev/null | \
			grep -q '^install ok installed' || missing="$$missing $$p"; \
	done; \
	if [ -n "$$missing" ]; then \
		echo "installing:$$missing"; \
		(apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get \
		 install -y -q --no-install-recommends $$missing) \
			>$(B)/deps.log 2>&1 9>&- || { tail $(B)/deps.log; exit 1; }; \
	fi ) 9>$(B)/deps.lock

# Headers of the running kernel, for the shell: fails if apt has none, either.
host_headers = { [ -e /lib/modules/$(HOST)/build ] || \
	{ apt-cache show linux-headers-$(HOST) >/dev/null 2>&1 && \
	$(call packages,linux-headers-$(HOST)); }; }
# A package that brings the headers of each later kernel, so that DKMS can build the
# module for it: linux-headers-amd64 for 6.1.0-50-amd64.
flavour = linux-headers-$(shell echo $(HOST) | \
	sed -E 's/^[0-9.]+([+][a-z0-9]+)?(-[0-9]+)?-//')
next_headers = { ! apt-cache show $(flavour) >/dev/null 2>&1 || \
	$(call packages,$(flavour)); }

deps-build: $(B)/deps-build.stamp
$(B)/deps-build.stamp: Makefile
	@mkdir -p $(B)
	@$(call packages,$(PACKAGES))
	@touch $@

deps deps-test: $(B)/deps.stamp
$(B)/deps.stamp: Makefile | $(B)/deps-build.stamp
	@$(call packages,$(PACKAGES_TEST))
	@$(call packages,linux-headers-6.12-cloud-amd64) || \
		echo 'deps: there are no headers of Linux 6.12, so nothing can be tested on it' >&2
	@touch $@

$(B)/kernels/%/release: $(B)/deps.stamp selftests/vm/kernel.sh
	@selftests/vm/kernel.sh $* $(B)/kernels/$*
	@touch $@

$(BUILD_KERNELS:%=$(B)/kernels/%/release): $(B)/deps.stamp selftests/vm/headers.sh
	@if [ $(notdir $(@D)) = 6.1-rt ]; then \
		selftests/vm/kernel.sh 6.1-rt $(@D); fi
	@selftests/vm/headers.sh $(notdir $(@D)) $(@D)

# If the kernel cannot be fetched, the file `unavailable` beside the target says why.
$(NEWEST_KERNELS:%=$(B)/kernels/%/release): | $(B)/deps.stamp
	@selftests/vm/newest.sh fetch $(notdir $(@D)) $(@D)

$(B)/kernels/$(HOST)/release: $(B)/deps-build.stamp
	@mkdir -p $(@D)
	@echo $(HOST) >$@

# Runs each time, to see whether the configuration or the source has changed.
$(DEBUG_KERNELS:%=$(B)/kernels/%/release): $(B)/deps.stamp FORCE
	@selftests/debug/kernel.sh $(notdir $(@D)) $(@D)
FORCE:

# Files of the kernel's source that the headers packages lack.
$(B)/linux/stamp: $(B)/deps.stamp
	@mkdir -p $(B)/linux
	@tar -xJf /usr/src/linux-source-6.1.tar.xz -C $(B)/linux \
		--strip-components=1 \
		linux-source-6.1/scripts/checkpatch.pl \
		linux-source-6.1/scripts/const_structs.checkpatch \
		linux-source-6.1/scripts/spelling.txt \
		linux-source-6.1/tools/testing/selftests/kselftest.h \
		linux-source-6.1/tools/testing/selftests/kselftest_harness.h \
		linux-source-6.1/LICENSES \
		linux-source-6.1/Documentation/admin-guide/kernel-parameters.txt \
		linux-source-6.1/Documentation/admin-guide/cgroup-v2.rst \
		linux-source-6.1/Documentation/virt/kvm/api.rst \
		linux-source-6.1/Documentation/networking/ip-sysctl.rst
	@touch $@

# ---- the module, for each kernel, from a copy of the sources ----

# Containers often run a kernel that has no headers here.
module: $(B)/deps-build.stamp
	+@if $(host_headers); then \
		$(MAKE) --no-print-directory $(B)/$(HOST)/gsock.ko; \
	else \
		echo 'There are no headers for the running kernel, $(HOST):' \
			'building for $(KERNELS), as for the tests.'; \
		$(MAKE) --no-print-directory module-tests; \
	fi
module-tests: $(KERNELS:%=$(B)/%/gsock.ko)
module-others: $(BUILD_KERNELS:%=$(B)/%/gsock.ko)
kmod_files := Kbuild $(wildcard kmod/*.[ch] kmod/*/*.[ch] kmod/engine/*/*.[ch] \
	uapi/linux/*.h)

# kdir KERNEL: the directory that modules are built against, for the shell.
kdir = $$(readlink -e $(B)/kernels/$(1)/build || \
	echo /lib/modules/$$(cat $(B)/kernels/$(1)/release)/build)
# kbuild KERNEL: the command that runs its kbuild, for the shell.
kbuild = $(if $(filter $(1),$(NEWEST_KERNELS)), \
	selftests/vm/newest.sh run $(B)/kernels/$(1) make -C /kernel, \
	$(MAKE) -C $(call kdir,$(1))) --no-print-directory
# For kasan no call becomes a jump, so that the stack shows which function
# allocates memory.
cflags-6.1-noipv6 := -include $(top)/selftests/vm/noipv6.h
cflags-kasan := -fno-optimize-sibling-calls
# Debug information takes two fifths of the time of a build. KDEBUG=-g has it.
KDEBUG ?= -g0
# strict KERNEL,WORDS: the words, but not for the running kernel, where a warning
# of another compiler is no error.
strict = $(if $(filter $(HOST),$(1)),,$(2))
# pch KERNEL: what is appended to Kbuild. The other kernels use Kbuild as it is shipped.
pch = $(if $(filter $(KERNELS) newest,$(1)),selftests/vm/pch.mk)

define module_rule
$(B)/$(1)/gsock.ko: $$(kmod_files) $(call pch,$(1)) $(B)/kernels/$(1)/release
	@mkdir -p $(B)/$(1)
	@for f in $$(kmod_files); do mkdir -p $(B)/$(1)/$$$$(dirname $$$$f); \
		cmp -s $$$$f $(B)/$(1)/$$$$f || cp $$$$f $(B)/$(1)/$$$$f; done
	@cat Kbuild $(call pch,$(1)) >$(B)/$(1)/Kbuild
	@cd $(B)/$(1) && find kmod -name '*.[ch]' ! -name '*.mod.c' | \
		while read f; do [ -e $(top)/$$$$f ] || rm $$$$f; done
	+@$$(call kbuild,$(1)) M=$(top)/$(B)/$(1) \
		$(call strict,$(1),W=1 GSOCK_CFLAGS='$$(strip -Werror $(KDEBUG) $$(cflags-$(1)))') modules \
		>$(B)/$(1).log 2>&1 || { cat $(B)/$(1).log; exit 1; }
	@$(call strict,$(1),! grep -i 'warning' $(B)/$(1).log)
endef
$(foreach k,$(HOST) $(KERNELS) $(BUILD_KERNELS) $(DEBUG_KERNELS) $(NEWEST_KERNELS), \
	$(eval $(call module_rule,$(k))))

# For guests whose processors run in parallel.
$(B)/%/int3/stale_int3.ko: $(wildcard selftests/vm/int3/*) $(B)/kernels/%/release
	@mkdir -p $(@D)
	@cp selftests/vm/int3/* $(@D)
	+@$(call kbuild,$*) M=$(top)/$(@D) W=1 KCFLAGS=-Werror modules \
		>$(@D).log 2>&1 || { cat $(@D).log; exit 1; }

# For check-debug: a module that makes allocations fail, and the list of all
# places where gsock allocates memory.
failsite := $(wildcard selftests/debug/failsite/*)
$(B)/kasan/failsite/failsite.ko: $(failsite) $(B)/kernels/kasan/release
	@mkdir -p $(@D)
	@cp $(failsite) $(@D)
	+@$(MAKE) --no-print-directory -C $(B)/kernels/kasan/build \
		M=$(top)/$(@D) W=1 KCFLAGS=-Werror modules >$(B)/failsite.log 2>&1 || \
		{ cat $(B)/failsite.log; exit 1; }
$(B)/kasan/sites: $(B)/kasan/gsock.ko selftests/debug/sites.sh selftests/debug/allocators
	@selftests/debug/sites.sh $< >$@

sparse: module-tests
	@for k in $(KERNELS); do \
		$(MAKE) --no-print-directory \
			-C /lib/modules/$$(cat $(B)/kernels/$$k/release)/build \
			M=$(top)/$(B)/$$k W=1 GSOCK_CFLAGS='-Werror $(KDEBUG)' C=2 \
			CF='-D__CHECK_ENDIAN__' modules \
			>$(B)/sparse-$$k.log 2>&1 || { cat $(B)/sparse-$$k.log; exit 1; }; \
		if grep -E 'kmod/.*(warning|error):' $(B)/sparse-$$k.log; then exit 1; fi; \
		echo "sparse: $$k clean"; \
	done

# ---- library and tools ----

NL_CFLAGS = $(shell pkg-config --cflags libnl-genl-3.0)
NL_LIBS = $(shell pkg-config --libs libnl-genl-3.0)
lib_src := $(wildcard libgsock/*/*.c)
lib_obj := $(lib_src:libgsock/%.c=$(B)/obj/lib/%.o)
VERSION := 0.1

ifneq ($(lib_src),)
lib: $(B)/lib/libgsock.so $(B)/lib/libgsock.a $(B)/lib/pkgconfig/gsock.pc
else
lib:
endif

$(B)/obj/lib/%.o: libgsock/%.c $(wildcard libgsock/*/*.h uapi/linux/*.h) $(B)/deps-build.stamp
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(WARN) -fPIC -fvisibility=default -Iuapi -Ilibgsock/include $(NL_CFLAGS) -c $< -o $@

$(B)/lib/libgsock.a: $(lib_obj)
	@mkdir -p $(@D)
	@rm -f $@
	ar rcs $@ $^

$(B)/lib/libgsock.so: $(lib_obj) libgsock/gsock.sym libgsock/man/gsock.3 selftests/static/symbols.sh
	@mkdir -p $(@D)
	$(CC) -shared -Wl,-soname,libgsock.so.1 \
		-Wl,--version-script=libgsock/gsock.sym -o $(B)/lib/libgsock.so.1 \
		$(lib_obj) $(NL_LIBS)
	ln -sf libgsock.so.1 $@
	@selftests/static/symbols.sh $@

PREFIX ?= /usr
# Where Python looks for modules: on Debian, here.
PYTHONDIR ?= $(PREFIX)/lib/python3/dist-packages
$(B)/lib/pkgconfig/gsock.pc: libgsock/gsock.pc.in
	@mkdir -p $(@D)
	sed 's,@PREFIX@,$(PREFIX),; s,@VERSION@,$(VERSION),' $< >$@

tools_src := $(wildcard tools/gsockctl/*.c tools/gsockctl/*/*.c)
tools: $(if $(tools_src),$(B)/bin/gsockctl)
$(B)/obj/tools/%.o: tools/%.c $(wildcard tools/gsockctl/*.h tools/gsockctl/*/*.h libgsock/*/*.h uapi/linux/*.h) $(B)/deps-build.stamp
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(WARN) -Iuapi -Ilibgsock/include -Itools/gsockctl \
		$(shell pkg-config --cflags json-c) -c $< -o $@
$(B)/bin/gsockctl: $(tools_src:%.c=$(B)/obj/%.o) $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $^ -o $@ $(NL_LIBS) $(shell pkg-config --libs json-c)

# The same for guests, whose tests start it thousands of times: there, loading
# libraries takes two thirds of its time. The linker warns of getpwnam() and others.
$(B)/guest/gsockctl: $(tools_src:%.c=$(B)/obj/%.o) $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	@$(CC) -static -s $^ -o $@ $(shell pkg-config --static --libs libnl-genl-3.0 json-c) \
		2>$@.log || { cat $@.log; exit 1; }

install: lib tools
	install -d $(DESTDIR)$(PREFIX)/{bin,lib/pkgconfig,lib/systemd/system,include/linux,share/man/man3,share/man/man7,share/man/man8}
	install $(B)/bin/gsockctl $(DESTDIR)$(PREFIX)/bin
	cp -a $(B)/lib/libgsock.* $(DESTDIR)$(PREFIX)/lib
	install -m 644 $(B)/lib/pkgconfig/gsock.pc $(DESTDIR)$(PREFIX)/lib/pkgconfig
	install -m 644 libgsock/include/gsock.h $(DESTDIR)$(PREFIX)/include
	install -d $(DESTDIR)$(PYTHONDIR)
	install -m 644 libgsock/python/gsock.py $(DESTDIR)$(PYTHONDIR)
	install -m 644 libgsock/man/gsock.3 $(DESTDIR)$(PREFIX)/share/man/man3
	install -m 644 kmod/docs/group.7 $(DESTDIR)$(PREFIX)/share/man/man7
	install -m 644 tools/gsockctl/gsockctl.8 $(DESTDIR)$(PREFIX)/share/man/man8
	install -m 644 uapi/linux/*.h $(DESTDIR)$(PREFIX)/include/linux
	install -D -m 644 tools/gsockctl/completion.bash \
		$(DESTDIR)$(PREFIX)/share/bash-completion/completions/gsockctl
	install -m 644 tools/packaging/gsock.service $(DESTDIR)$(PREFIX)/lib/systemd/system
	install -d $(DESTDIR)/etc/modprobe.d
	[ -e $(DESTDIR)/etc/modprobe.d/gsock.conf ] || \
		install -m 644 tools/packaging/modprobe.conf $(DESTDIR)/etc/modprobe.d
	[ -e $(DESTDIR)/etc/gsock.conf ] || \
		install -m 644 tools/packaging/gsock.conf $(DESTDIR)/etc
	[ -n '$(DESTDIR)' ] || ldconfig

# DKMS runs make with a -j of its own, which would warn of the one here.
dkms-install: $(B)/deps-build.stamp
	@$(call packages,$(PACKAGES_DKMS))
	@$(host_headers) || true
	@$(next_headers)
	@MAKEFLAGS= tools/packaging/dkms.sh install $(VERSION) $(kmod_files)

# Installs into an empty directory to see which files there are. Files in /etc
# that were changed stay.
uninstall: to := $(top)/$(B)/uninstall
uninstall:
	@rm -rf $(to)
	+@$(MAKE) -s install DESTDIR=$(to)
	@[ -n '$(DESTDIR)' ] || { tools/packaging/dkms.sh remove && \
		{ ! command -v systemctl >/dev/null || systemctl -q disable gsock; }; }
	@cd $(to) && find . ! -type d | while read -r f; do \
		[[ $$f != ./etc/* ]] || cmp -s $$f "$(abspath $(DESTDIR))/$$f" || continue; \
		rm -f "$(abspath $(DESTDIR))/$$f"; \
	done
	@rm -f $(DESTDIR)$(PYTHONDIR)/__pycache__/gsock.*.pyc
	@rm -r $(to)

dkms-test: $(B)/deps-build.stamp
	@$(call packages,debootstrap)
	@selftests/packaging/dkms.sh

# ---- tests that run in the guest ----

net_bin := $(patsubst selftests/net/api/%.c,$(B)/bin/api_%,$(wildcard selftests/net/api/*.c)) \
	$(patsubst selftests/net/helpers/%.c,$(B)/bin/%,$(wildcard selftests/net/helpers/*.c))
selftests: tools $(B)/guest/gsockctl \
	$(net_bin) $(B)/bin/api_abi_layout32 \
	$(B)/bin/readme $(B)/bin/sim $(B)/bin/checker $(B)/bin/gsockctl.bash \
	$(patsubst tools/examples/%.c,$(B)/bin/%,$(wildcard tools/examples/*.c))
# The guest replays its recordings and checker its histories itself.
$(B)/bin/sim $(B)/bin/checker: $(B)/bin/%: $(B)/%
	@mkdir -p $(@D)
	cp $< $@
$(B)/bin/gsockctl.bash: tools/gsockctl/completion.bash
	@mkdir -p $(@D)
	@cp $< $@
$(B)/bin/readme: README.md kmod/docs/group.7 libgsock/man/gsock.3 selftests/lib/extract_examples.sh \
		$(B)/lib/libgsock.so
	@selftests/lib/extract_examples.sh
$(B)/bin/%: tools/examples/%.c $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(WARN) -Iuapi -Ilibgsock/include $< -o $@ $(B)/lib/libgsock.a $(NL_LIBS)
# The same source as a 32-bit program; static, since the guest has no 32-bit
# libraries.
$(B)/bin/api_abi_layout32: selftests/net/api/abi_layout.c $(B)/linux/stamp $(wildcard uapi/linux/*.h selftests/net/*/*.h)
	@mkdir -p $(@D)
	$(CC) -m32 -static $(CFLAGS) $(WARN) -Wno-unused-parameter -Wno-sign-compare -Iuapi \
		-Iselftests/net/lib -I$(B)/linux/tools/testing/selftests $< -o $@
net_dep := $(B)/linux/stamp $(wildcard uapi/linux/*.h selftests/net/*/*.h) $(B)/lib/libgsock.a
define net_program
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(WARN) -Wno-unused-parameter -Wno-sign-compare -Iuapi -Ilibgsock/include \
		$(NL_CFLAGS) -Iselftests/net/lib -I$(B)/linux/tools/testing/selftests $< -o $@ \
		$(B)/lib/libgsock.a $(NL_LIBS) -lpthread $(libs-$*)
endef
$(B)/bin/api_%: selftests/net/api/%.c $(net_dep)
	$(net_program)
$(B)/bin/%: selftests/net/helpers/%.c $(net_dep)
	$(net_program)
libs-lsm := -lbpf

bench_bin := $(B)/bin/bench_throughput $(B)/bin/bench_latency
selftests: $(bench_bin)
$(B)/bin/bench_%: selftests/bench/%.c $(wildcard uapi/linux/*.h) $(B)/deps.stamp
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(WARN) -Iuapi $< -o $@ -lpthread

# ---- tests that run on this machine ----

SAN := -O1 -g -fsanitize=address,undefined -fno-sanitize-recover=all
unit_src := $(wildcard selftests/unit/*/test_*.c)
unit_hdr := $(wildcard selftests/unit/lib/*.h selftests/checker/*.h selftests/net/helpers/fuzz_packets.h)
unit_bin := $(unit_src:selftests/unit/%.c=$(B)/unit/%) $(B)/unit/checker/test_checker
checker_src := $(filter-out %/main.c selftests/checker/history_% selftests/checker/test_%, \
	$(wildcard selftests/checker/*.c))
unit_obj := $(patsubst %.c,$(B)/unit/obj/%.o,$(engine_src) $(shim_src) \
	$(checker_src) $(wildcard selftests/unit/lib/*.c))
sim_src := $(wildcard selftests/sim/*.c selftests/sim/*/*.c) $(checker_src)
UNIT_INC := $(ENGINE_INC) -Iselftests/unit -Iselftests/sim -Iselftests/checker -Itools/gsockctl -Ilibgsock/include

$(B)/unit/obj/%.o: %.c $(engine_hdr) $(unit_hdr) $(B)/deps.stamp
	@mkdir -p $(@D)
	@$(CC) $(SAN) $(WARN) $(UNIT_INC) -c $< -o $@
$(B)/unit/engine.a: $(unit_obj)
	@rm -f $@
	@ar rcs $@ $^

# A test with "unit: standalone" in its first lines includes the sources that it
# needs.
unit_alone := $(patsubst selftests/unit/%.c,$(B)/unit/%, \
	$(shell grep -l 'unit: standalone' $(unit_src)))
$(filter-out $(unit_alone),$(unit_bin)): $(B)/unit/engine.a
$(B)/unit/%: selftests/unit/%.c $(engine_src) $(engine_hdr) $(unit_hdr) $(shim_src) $(sim_src) $(wildcard tools/gsockctl/*.[ch]) $(B)/deps.stamp
	@mkdir -p $(@D)
	@$(CC) $(SAN) $(WARN) $(UNIT_INC) $< $(or $(filter %.a,$^),$(shim_src)) -o $@ -lcmocka

$(B)/unit/checker/test_checker: selftests/checker/test_checker.c
	@mkdir -p $(@D)
	@$(CC) $(SAN) $(WARN) $(UNIT_INC) $^ -o $@ -lcmocka

# All programs of the tests that run on this machine.
tests: $(unit_bin) $(B)/sim $(B)/sim-slices $(B)/sim-asan $(B)/sim-faults $(B)/checker

unit: $(unit_bin)
	@set -e; for t in $(unit_bin); do $$t; done

# Lines of the engine that the unit tests run, and the simulator with COVSIM
# seeds.
COVSIM ?= 300
coverage: $(B)/deps.stamp
	@selftests/unit/coverage.sh $(B)/coverage $(COVSIM) 95

# As in the kernel, the bits of a node set are counted by one instruction.
COST_CPU := $(if $(filter x86_64,$(shell uname -m)),-mpopcnt)
# Instructions of the engine for each message, compared with selftests/bench/cost.txt.
cost: $(B)/cost/cost
	@COST_KEEP=$(COST_KEEP) selftests/bench/cost.sh $<
$(B)/cost/cost: selftests/bench/cost.c $(wildcard selftests/unit/lib/*.c) \
		$(engine_src) $(shim_src) $(engine_hdr) $(unit_hdr) $(B)/deps.stamp
	@mkdir -p $(@D)
	@$(CC) -O2 -g $(COST_CPU) $(WARN) $(UNIT_INC) -Wl,--wrap=gpe_step $(filter %.c,$^) \
		-o $@ -lcmocka

SIM_INC := -Iselftests/sim -Iselftests/checker
sim_dep := $(sim_src) $(wildcard selftests/sim/*.h selftests/sim/*/*.h selftests/checker/*.h) $(engine_src) $(engine_hdr) $(shim_src)
# sim_rule NAME,FLAGS[,SOURCES[,OBJECTS]]: a simulator, from sources that it compiles
# itself and from objects of other programs
define sim_rule
$(B)/obj/$(1)/%.o: %.c $(filter %.h,$(sim_dep))
	@mkdir -p $$(@D)
	@$(CC) $(2) $(WARN) $(ENGINE_INC) $(SIM_INC) -c $$< -o $$@
$(B)/$(1): $(patsubst %.c,$(B)/obj/$(1)/%.o,$(or $(3),$(filter %.c,$(sim_dep)))) $(4)
	$(CC) $(2) $$^ -o $$@
endef
# sim-long runs for hours: link-time optimization saves a quarter of them.
SIM_CFLAGS := -O2 -g -flto=auto $(COST_CPU)
$(eval $(call sim_rule,sim,$(SIM_CFLAGS)))
# Opens one group of an epoch in each step, so that everything happens that can
# happen between two groups.
slice_src := $(shell grep -l GPE_OPEN_SLICE $(filter %.c,$(sim_dep)))
$(eval $(call sim_rule,sim-slices,$(SIM_CFLAGS) -DGPE_OPEN_SLICE=1,$(slice_src), \
	$(patsubst %.c,$(B)/obj/sim/%.o,$(filter-out $(slice_src),$(filter %.c,$(sim_dep))))))
$(eval $(call sim_rule,sim-asan,$(SAN) -DGPE_OPEN_SLICE=1, \
	$(sort $(slice_src) $(filter-out $(checker_src),$(sim_src))), \
	$(patsubst %.c,$(B)/unit/obj/%.o, \
		$(filter-out $(slice_src),$(engine_src) $(shim_src) $(checker_src)))))
# A copy of the engine with its deliberate faults.
faults_src := $(engine_src:kmod/engine/%=$(B)/faults/engine/%)
$(B)/faults/stamp: $(engine_src) $(engine_hdr) $(wildcard selftests/sim/mutants/*.patch) selftests/sim/mutants/patch.sh
	@selftests/sim/mutants/patch.sh make $(B)/faults
	@touch $@
$(faults_src): $(B)/faults/stamp ;
$(patsubst %.c,$(B)/obj/sim-faults/%.o,$(sim_src) $(shim_src)): $(B)/faults/stamp
$(eval $(call sim_rule,sim-faults,-O2 -g -DGPE_MUTANTS -include selftests/sim/mutants/mutants.h \
	-I$(B)/faults/engine,$(sim_src) $(faults_src) $(shim_src)))

# Judges histories of the simulator and of the kernel.
hist_src := $(wildcard selftests/checker/history_*.c)
checker: $(B)/checker $(B)/sim $(B)/sim-faults
	@selftests/checker/test_checker.sh $^
$(B)/checker: $(checker_src) $(hist_src) selftests/checker/main.c $(wildcard selftests/checker/*.h) $(B)/deps.stamp
	@mkdir -p $(@D)
	$(CC) -O2 -g $(WARN) $(shell pkg-config --cflags json-c) $(checker_src) \
		$(hist_src) selftests/checker/main.c -o $@ \
		$(shell pkg-config --libs json-c)

SEEDS ?= 500
FIRST ?= 1
sim: $(B)/sim
	@$(B)/sim --seeds $(SEEDS) --first $(FIRST)
SCENARIO ?= all
SCENARIO_SEEDS ?= 10
sim-scenarios: $(B)/sim
	@$(B)/sim --scenario $(SCENARIO) --seeds $(SCENARIO_SEEDS) --first $(FIRST)
sim-slices: $(B)/sim-slices
	@$(B)/sim-slices --seeds $(SEEDS) --first $(FIRST)
# As many nodes and groups as there may be. Only one seed in 300,000 draws so
# many by itself.
sim-big: $(B)/sim
	@set -o pipefail; \
		$(B)/sim --nodes 64 --groups 200 --seeds 2 --first 3 | \
		tee $(B)/sim-big.log
	@grep -q 'up to 64 nodes, 200 groups' $(B)/sim-big.log
	@$(B)/sim --nodes 24 --groups 200 --seeds 20
sim-pauses: $(B)/sim
	@$(B)/sim --pauses
sim-self: $(B)/sim $(B)/sim-faults
	@selftests/sim/test_sim.sh $^
# $(B)/sim-long.FIRST notes which seeds were run.
LONG ?= 300000
sim-long: $(B)/sim
	@FIRST=$(FIRST) SEEDS=$(LONG) selftests/sim/long.sh $< $(B)/sim-long.$(FIRST)
sim-asan: $(B)/sim-asan
	@$(B)/sim-asan --seeds 60 --first 10001
sim-faults: $(B)/sim-faults
	@$(B)/sim-faults --faults --seeds 1500
# MUTANTS="NAME ...": only these.
sim-mutants: $(B)/sim $(B)/sim-faults
	@selftests/sim/mutants/run.sh $^ $(MUTANTS)

include selftests/fuzz/build.mk

model: $(B)/deps.stamp
	@MODEL_ONLY='$(MODEL_ONLY)' selftests/model/run.sh $(B)/model

# ---- the guest ----

# VMTESTS: programs that the guest needs besides the tools; all unless given.
VMTESTS ?= selftests
VMDEPS := $(B)/kernels/$(VMKERNEL)/release lib tools $(VMTESTS)
ifneq ($(VMLOAD),0)
VMDEPS += $(B)/$(VMKERNEL)/gsock.ko
endif
ifeq ($(VMICOUNT)$(filter 1,$(VMSMP))$(filter arm64 $(DEBUG_KERNELS),$(VMKERNEL)),)
VMDEPS += $(B)/$(VMKERNEL)/int3/stale_int3.ko
endif
export RUN VMKERNEL VMFILES VMTIMEOUT VMMEM VMSMP VMNAME VMVERBOSE VMLOAD \
	VMUNLOAD VMPYTHON VMPARAM VMAPPEND VMSCARCE VMICOUNT VMNET VMIN VMPID VMPROGRAMS
vm:
	@mkdir -p $(B)
	+@$(MAKE) --no-print-directory -s $(VMDEPS) >$(B)/vm-build.log 2>&1 || \
		{ cat $(B)/vm-build.log; exit 1; }
	@selftests/vm/vmrun.sh

# The arm64 guest runs the test programs that need one node and no library.
arm64_tests := $(addprefix api_,socket syscalls memcg dgram leave nomem filter identity \
	abi_layout flow_control permissions netlink sockopt slow_consumer)
$(B)/arm64/bin/api_%: selftests/net/api/%.c $(wildcard uapi/linux/*.h selftests/net/*/*.h) \
		$(B)/linux/stamp $(B)/kernels/arm64/release
	@mkdir -p $(@D)
	@selftests/vm/newest.sh run $(B)/kernels/arm64 cc -static -s $(WARN) \
		-Wno-unused-parameter -Wno-sign-compare -Iuapi \
		-Iselftests/net/lib -I$(B)/linux/tools/testing/selftests $< -o $@
.PHONY: test-arm64
test-arm64: $(B)/deps.stamp
	@$(call packages,qemu-system-arm)
	+@$(MAKE) -s vm VMKERNEL=arm64 VMICOUNT=2 VMSMP=1 VMTIMEOUT=600 \
		VMTESTS='$(arm64_tests:%=$(B)/arm64/bin/%)' \
		RUN='uname -mr; /selftests/net/run.sh $(arm64_tests)'

two-guests: module-tests lib tools selftests $(B)/checker
	@selftests/vm/two.sh

demo: $(B)/linux/stamp
	+@selftests/demo/demo.sh

play:
	@selftests/demo/play.sh

# By the guest's instructions; with VMICOUNT= VMSMP=2 by this machine's time.
bench: VMICOUNT := 0
bench: VMSMP := 1
bench:
	+@$(MAKE) -s vm VMTIMEOUT=600 VMNAME=bench \
		RUN='SECONDS_EACH=$(SECONDS_EACH) COUNTED=$(VMICOUNT) bash /root/run.sh' \
		VMFILES=selftests/bench/run.sh

static: $(B)/linux/stamp
	@selftests/static/style.sh

# Fails if lower layers use higher ones in more places than these numbers say.
# The numbers may only become smaller.
layers: $(unit_obj) $(B)/6.1/gsock.ko
	@selftests/static/layers.sh $(B)

# selftests/suite.py lists the tests. A T of the environment is not meant for them.
check check-all check-list: export CHECK_PATTERN := \
	$(if $(filter command,$(origin T)),$(value T))
check: $(B)/deps.stamp
	@selftests/check.py -- "$$CHECK_PATTERN"
check-all: $(B)/deps.stamp
	@selftests/check.py --all -- "$$CHECK_PATTERN"
check-list:
	@selftests/check.py --list -- "$$CHECK_PATTERN"

check-long: export KERNELS := $(KERNELS)
check-long: $(B)/deps.stamp $(B)/checker
	@selftests/run_long.sh

check-debug: $(B)/deps.stamp
	@selftests/check.py --all '^(kasan|kcsan)/'

ROUNDS ?= 40
check-random:
	+@$(MAKE) -s vm VMKERNEL=kasan VMNAME=random VMUNLOAD=0 VMTIMEOUT=$$((600 + 300 * $(ROUNDS))) \
		VMTESTS=$(B)/bin/fuzz_syscalls VMPROGRAMS=fuzz_syscalls VMFILES=selftests/debug/guest.sh \
		VMSCARCE=1 VMAPPEND='oops=panic panic_on_warn=1' \
		RUN='TIMESCALE=5 bash guest.sh bash /selftests/net/test_random.sh $(FIRST) $(ROUNDS) 2000'

clean:
	rm -rf $(B)
