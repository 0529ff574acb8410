# SPDX-License-Identifier: GPL-2.0
# The tests of gsock-corosync.
.PHONY: corosync-mutants demo-pacemaker

CS := $(B)/corosync

# ---- without a kernel ----

# The simulator and the fuzzers share their objects.
corosync_test_cc := $(CLANG) $(SAN) -gline-tables-only $(WARN) $(COROSYNC_CFLAGS) -Iselftests/corosync
$(CS)/obj/tools/%.o: FUZZ_GUIDE := -fsanitize-coverage=inline-8bit-counters,pc-table
$(eval $(call compile_rule,$(CS)/obj,@$(corosync_test_cc) $$(FUZZ_GUIDE),$(test_deps)))
corosync_fixture := $(call objects,$(CS)/obj,$(corosync_core_src) selftests/corosync/fixture.c)
corosync_sim_obj := $(corosync_fixture) \
	$(call objects,$(CS)/obj,$(wildcard selftests/corosync/sim/*.c))

$(CS)/sim: $(corosync_sim_obj)
	@$(CLANG) $(SAN) $^ -o $@
corosync-mutants: $(CS)/sim
	@selftests/toolkit/mutants.py --dir selftests/corosync/mutants --sim $< \
		--compile '$(corosync_test_cc)' --link '$(CLANG) $(SAN)' \
		--objects '$(corosync_sim_obj)' $(MUTANTS)

corosync_fuzzers := $(CS)/fuzz_daemon $(CS)/fuzz_config
$(corosync_fuzzers): $(CS)/fuzz_%: $(CS)/obj/selftests/corosync/fuzz/%.o $(corosync_fixture)
	@$(CLANG) $(SAN) -fsanitize=fuzzer $^ -o $@

# ---- in a guest ----

$(eval $(call compile_rule,$(CS)/client-obj,@$$(CC) -O1 $(WARN) $(COROSYNC_CFLAGS),$(test_deps)))
corosync_clients := $(patsubst selftests/corosync/clients/%.c,$(CS)/guest/cs_%, \
	$(wildcard selftests/corosync/clients/*.c))
$(corosync_clients): $(CS)/guest/cs_%: $(CS)/client-obj/selftests/corosync/clients/%.o \
		$(B)/lib/libgsock.a
	@mkdir -p $(@D)
	@$(CC) $^ -o $@ -Wl,--as-needed -pthread -lcfg -lcmap -lcpg -lquorum -lvotequorum \
		-lcorosync_common -lqb

# Installing Corosync would start it on this machine.
corosync_tools := $(patsubst %,$(CS)/guest/corosync-%,cfgtool cmapctl cpgtool quorumtool)
$(corosync_tools) &: | $(guest_deps)
	@$(unpack_packages) $(CS)/package corosync
	@install -D -t $(CS)/guest $(addprefix $(CS)/package/usr/sbin/,$(notdir $(corosync_tools)))
	@rm -r $(CS)/package

$(CS)/guest/stamp: $(B)/bin/gsock-corosync $(corosync_clients) $(corosync_tools)
	@touch $@

$(CS)/debian/usr: selftests/corosync/debian.sh | $(guest_deps)
	@$< $(@D)
$(CS)/managers/usr: selftests/corosync/managers.sh $(CS)/debian/usr
	@$< $(@D) $(CS)/debian

demo-pacemaker: | $(guest_deps) ## watch Pacemaker move a resource, on gsock-corosync
	+@selftests/corosync/demo.sh
