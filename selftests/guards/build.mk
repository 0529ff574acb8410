# SPDX-License-Identifier: GPL-2.0
# The unit tests and both simulators, built so that any one guard can be disabled at run time.
# Only the product's sources are compiled again; the tests share their usual objects.
.PHONY: guards

guard_dir := $(B)/guards
guard_replica_src := $(wildcard $(patsubst %,tools/toolkit/store/%/*.c,consensus disk replica \
	service state))
guard_copies = $(addprefix $(guard_dir)/src/,$(1))
guard_engine := $(call guard_copies,$(engine_src)) selftests/guards/guard.c
guard_replica := $(call guard_copies,$(guard_replica_src)) selftests/guards/guard.c
GUARD_CFLAGS := -w -include selftests/guards/guard.h

$(call guard_copies,$(engine_src) $(guard_replica_src)): $(guard_dir)/src/%: % \
		selftests/guards/guards.py selftests/lib/mutate.py
	@mkdir -p $(@D)
	@selftests/guards/guards.py --instrument $< >$@

$(eval $(call sim_rule,guards/sim,$(SIM_CFLAGS) $(GUARD_CFLAGS),$(guard_engine), \
	$(call objects,$(B)/obj/sim,$(sim_src) $(filter-out $(engine_src),$(sim_lib_src)))))

$(eval $(call compile_rule,$(B)/obj/guards/unit,@$$(CC) $(SAN) $(GUARD_CFLAGS) $(WARN) $(UNIT_INC)))
$(guard_dir)/engine.a: $(call objects,$(B)/obj/guards/unit,$(guard_engine)) \
		$(filter-out $(B)/unit/obj/kmod/engine/%,$(unit_obj))
	@rm -f $@
	@$(AR) rcs $@ $^
guard_unit_bin := $(patsubst $(B)/%,$(guard_dir)/%,$(filter-out $(unit_standalone),$(unit_bin)))
$(guard_unit_bin): $(guard_dir)/%: $(B)/unit/obj/selftests/%.o $(guard_dir)/engine.a
	@mkdir -p $(@D)
	@$(CC) $(SAN) $^ -o $@ -lcmocka

$(eval $(call compile_rule,$(B)/obj/guards/kit,@$(KIT_SIM_CC) $(GUARD_CFLAGS)))
$(guard_dir)/kit-sim: $(call objects,$(B)/obj/guards/kit,$(guard_replica)) \
		$(filter-out $(call kit_objects,$(guard_replica_src)),$(kit_sim_obj))
	@$(KIT_SIM_LD) $^ -o $@

GUARDS ?= 2
GUARD_SECONDS ?= 30
guard_programs := $(guard_dir)/sim $(guard_dir)/kit-sim $(guard_unit_bin)
guards: $(guard_programs)
	@selftests/guards/guards.py --count $(GUARDS) --seed $(FIRST) --only '$(value ONLY)' \
		--seconds $(GUARD_SECONDS) --dir $(guard_dir) --unit $(guard_unit_bin) \
		-- $(engine_src) $(guard_replica_src)
