# SPDX-License-Identifier: GPL-2.0
# The programs that guests run, in $(B)/bin: api/NAME.c becomes api_NAME, and
# helpers/NAME.c becomes NAME. If NAME begins with kit_, the toolkit is linked too.
.PHONY: selftests

NET_CFLAGS := $(WARN) -Wno-unused-parameter -Wno-sign-compare $(LIB_INC) -Iselftests/net/lib \
	$(TEST_DEBUG) -I$(B)/linux/tools/testing/selftests
api_bin := $(patsubst selftests/net/api/%.c,$(B)/bin/api_%,$(wildcard selftests/net/api/*.c))
helper_bin := $(patsubst selftests/net/helpers/%.c,$(B)/bin/%, \
	$(wildcard selftests/net/helpers/*.c))
copied_bin := $(addprefix $(B)/bin/,checker gsockctl.bash)

selftests: $(test_deps) tools examples $(api_bin) $(helper_bin) $(copied_bin) $(B)/guest/gsockctl \
	$(B)/guest/gsock $(B)/bin/api_abi_layout32 $(B)/bin/readme

$(eval $(call compile_rule,$(B)/obj/net, \
	@$$(CC) $$(CFLAGS) $(NET_CFLAGS) $$(NET_EXTRA) $$(NL_CFLAGS),$(B)/deps-build.stamp))
net_src := $(wildcard $(addprefix selftests/,net/api/*.c net/helpers/*.c bench/*.c))
$(call objects,$(B)/obj/net,$(net_src)): | $(B)/linux/stamp
$(api_bin): $(B)/bin/api_%: $(B)/obj/net/selftests/net/api/%.o
$(helper_bin): $(B)/bin/%: $(B)/obj/net/selftests/net/helpers/%.o
$(B)/bin/api_lsm: NET_LIBS := -lbpf
$(B)/bin/discovery_race: NET_LIBS := -lb2
$(B)/bin/outsider: NET_LIBS := -lsodium -lb2
kit_bin := $(filter $(B)/bin/kit_% $(B)/bin/api_kit_%,$(api_bin) $(helper_bin))
$(kit_bin): NET_EXTRA := $(KIT_CFLAGS)
$(kit_bin): $(archives)
$(kit_bin): NET_LIBS = -Wl,--as-needed $(SQLITE_LIBS) $(SODIUM_LIBS)
$(filter-out $(kit_bin),$(api_bin) $(helper_bin)): $(B)/lib/libgsock.a
$(api_bin) $(helper_bin):
	@mkdir -p $(@D)
	@$(CC) $(filter %.o,$^) $(filter %.a,$^) -o $@ $(NL_LIBS) -lpthread $(NET_LIBS)

# The C programs of the tutorial.
$(B)/guest/auction%: tools/examples/tutorial/auction%.c $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	@$(CC) $(CFLAGS) $(LIB_INC) $^ -o $@

# Static, because the guest has no 32-bit libraries. Not every GCC can link for i386.
$(eval $(call compile_rule,$(B)/obj/net32,@$(CLANG) -m32 $$(CFLAGS) $(NET_CFLAGS),$(B)/linux/stamp))
$(B)/bin/api_abi_layout32: $(B)/obj/net32/selftests/net/api/abi_layout.o
	@mkdir -p $(@D)
	@$(CLANG) -m32 -static $^ -o $@

# Tests start the commands thousands of times, and under emulation dynamic linking takes two
# thirds of their run time. The log hides the linker's warnings about getpwnam() etc.
$(B)/guest/gsockctl: $(gsockctl_obj) $(B)/lib/libgsock.a
$(B)/guest/gsock: $(gsock_obj) $(archives)
$(B)/guest/gsock-experimental: $(gsock_experimental_obj) $(archives)
$(B)/guest/gsockctl $(B)/guest/gsock $(B)/guest/gsock-experimental:
	@mkdir -p $(@D)
	@$(CC) -static -s $^ -o $@ \
		$(shell pkg-config --static --libs libnl-genl-3.0 json-c sqlite3) \
		2>$@.log || { cat $@.log; exit 1; }

# A program for each mutant that only a guest can catch.
$(B)/lock-mutants/gsock/list: selftests/net/toolkit/lock_mutants.txt $(gsock_obj) $(archives)
$(B)/lock-mutants/gsock-experimental/list: selftests/net/toolkit/file_mutants.txt \
	$(gsock_experimental_obj) $(archives)
$(B)/lock-mutants/%/list: selftests/net/toolkit/lock_mutants.py
	@$< $(@D) '$(CC) $(KIT_CFLAGS) -Itools/common -Itools/toolkit/gsock $(JSON_CFLAGS) $(NL_CFLAGS)' \
		'$(filter %.o %.a,$^)' '$(shell pkg-config --static --libs libnl-genl-3.0 json-c sqlite3)' \
		$(filter %.txt,$^) $*

# Likewise, the two programs of test_kit_vote.sh.
vote_mains := $(B)/obj/examples/tools/examples/tally.o $(B)/obj/net/selftests/net/helpers/kit_vote.o
$(B)/vote-mutants/list: selftests/net/toolkit/lock_mutants.py \
	selftests/net/toolkit/vote_mutants.txt $(vote_mains) $(archives)
	@for main in $(vote_mains); do \
		$< $(@D) '$(CC) $(KIT_CFLAGS)' "$$main $(archives)" \
			'$(shell pkg-config --static --libs libnl-genl-3.0 libsodium)' \
			$(word 2,$^) "$$(basename $$main .o)" || exit; \
	done

# The wrong variants of the recipes in group-examples(7).
recipe_list := selftests/net/examples/recipe_mutants.txt
recipe_mutants := $(addprefix $(B)/recipe-mutants/, \
	$(shell awk '$$1 == "mutant" { print $$2 }' $(recipe_list)))
.PHONY: recipe-mutants
recipe-mutants: $(recipe_mutants)
$(recipe_mutants): $(recipe_list) $(addprefix tools/examples/,scheduler.c cache.c meter.c) \
		$(B)/lib/libgsock.a
	@mkdir -p $(@D)
	@selftests/lib/mutate.py --print $< $(@F) >$@.c
	@$(CC) $(LIB_INC) -include fcntl.h -include signal.h $@.c $(B)/lib/libgsock.a -o $@

# A module for Linux 6.12 with all mutants of the simulator, of which a parameter selects one.
$(B)/mutant-module/gsock.ko: $(kmod_files) $(B)/mutants/stamp \
	selftests/engine/sim/mutants/mutants.h \
		selftests/net/mutants/select.c $(B)/kernels/6.12/release
	@mkdir -p $(@D)
	@cp -p --parents $(filter-out kmod/engine/%,$(kmod_files)) $(@D)
	@rm -rf $(@D)/kmod/engine
	@cp -r $(B)/mutants/engine selftests/net/mutants/select.c $(@D)/kmod
	@cat Kbuild selftests/vm/pch.mk >$(@D)/Kbuild
	+@$(call kbuild,6.12) M=$(abspath $(@D)) modules >$(@D).log 2>&1 \
		GSOCK_CFLAGS='-g0 -DGPE_MUTANTS -include $(CURDIR)/selftests/engine/sim/mutants/mutants.h' || \
		{ cat $(@D).log; exit 1; }

# A module NAME.ko for each mutant of test_success.sh. They are built in one directory, in turn.
success_list := selftests/net/success/success_mutants.txt
$(B)/success-mutants/modules/list: $(kmod_files) $(success_list) $(B)/kernels/6.12/release
	@mkdir -p $(@D) && cp --parents $(kmod_files) $(@D)/..
	@cat selftests/vm/pch.mk >>$(@D)/../Kbuild
	@sed -n 's/^mutant //p' $(success_list) >$@.new
	+@(while read -r name file _; do \
		selftests/lib/mutate.py --print $(success_list) $$name >$(@D)/../$$file && \
		$(call kbuild,6.12) M=$(abspath $(@D)/..) GSOCK_CFLAGS=-g0 modules </dev/null && \
		cp $(@D)/../gsock.ko $(@D)/$$name.ko && cp $$file $(@D)/../$$file || exit; \
	done) <$@.new >$(B)/success-mutants.log 2>&1 || { cat $(B)/success-mutants.log; exit 1; }
	@mv $@.new $@

# Guests check their own histories.
$(B)/bin/checker: $(B)/checker
$(B)/bin/gsockctl.bash: tools/gsockctl/completion.bash
$(copied_bin):
	@mkdir -p $(@D)
	@cp $^ $@

$(B)/bin/readme: README.md tools/docs/python.rst kmod/docs/group-examples.7 $(lib_pages) \
		$(wildcard tools/toolkit/man/*.3) \
		$(libraries:%=$(B)/lib/lib%.so) selftests/lib/extract_examples.sh
	@selftests/lib/extract_examples.sh
