# SPDX-License-Identifier: GPL-2.0
# The simulator and its variants.
.PHONY: sim mutants-syntax

SIM_INC := $(ENGINE_INC) -Iselftests/engine/sim -Iselftests/engine/checker \
	-Ilibgsock/include -Itools/toolkit/include -Itools/toolkit/lib
sim_src := $(wildcard selftests/engine/sim/*.c selftests/engine/sim/*/*.c)
grant_src := tools/toolkit/lib/lock/grant.c
sim_lib_src := $(engine_src) $(shim_src) $(host_src) $(checker_src) $(grant_src)

# $(eval $(call sim_rule,NAME,FLAGS,SOURCES,OBJECTS)): build $(B)/NAME from SOURCES and
# from OBJECTS that it shares with another program.
define sim_rule
$(call compile_rule,$(B)/obj/$(1),@$$(CC) $(2) $(WARN) $(SIM_INC))
$(B)/$(1): $(call objects,$(B)/obj/$(1),$(3)) $(4)
	@$$(CC) $(2) $$^ -o $$@
endef

SIM_CFLAGS := -O2 $(TEST_DEBUG) $(POPCNT)
$(eval $(call sim_rule,sim,$(SIM_CFLAGS),$(sim_src) $(sim_lib_src)))
# Link-time optimization saves a quarter of the hours that long.sh takes.
$(eval $(call sim_rule,sim-lto,$(SIM_CFLAGS) -flto=auto,$(sim_src) $(sim_lib_src)))

# These variants open one group of a new epoch per step, so that any event can occur
# between two groups.
slice_src := $(shell grep -l GPE_OPEN_SLICE $(sim_src) $(sim_lib_src))
$(eval $(call sim_rule,sim-slices,$(SIM_CFLAGS) -DGPE_OPEN_SLICE=1,$(slice_src), \
	$(call objects,$(B)/obj/sim,$(filter-out $(slice_src),$(sim_src) $(sim_lib_src)))))
$(eval $(call sim_rule,sim-asan,$(SAN) -DGPE_OPEN_SLICE=1, \
	$(sort $(slice_src) $(sim_src) $(grant_src)), \
	$(call objects,$(B)/unit/obj,$(filter-out $(slice_src) $(grant_src),$(sim_lib_src)))))

# For unit/coverage.sh. Seeds run in child processes, and only exit() writes the counts.
sim_main := selftests/engine/sim/main.c
$(eval $(call sim_rule,coverage/sim,$(SIM_CFLAGS) --coverage -D_exit=exit,$(sim_main), \
	$(coverage_engine) \
	$(call objects,$(B)/obj/sim,$(filter-out $(sim_main) $(engine_src),$(sim_src) $(sim_lib_src)))))

# sim-mutants is built from a copy of the engine and of grant.c, with the mutants applied.
mutant_src := $(engine_src:kmod/engine/%=$(B)/mutants/engine/%) $(B)/mutants/grant.c
$(B)/mutants/stamp: $(wildcard kmod/engine/*.[ch] kmod/engine/*/*.[ch] \
		selftests/engine/sim/mutants/*.txt) $(grant_src) selftests/lib/mutate.py
	@selftests/lib/mutate.py --engine $(@D)
	@touch $@
$(mutant_src): $(B)/mutants/stamp ;
$(call objects,$(B)/obj/sim-mutants,$(sim_src) $(shim_src) $(host_src)): $(B)/mutants/stamp
MUTANT_CFLAGS := -DGPE_MUTANTS -include selftests/engine/sim/mutants/mutants.h -I$(B)/mutants/engine
$(eval $(call sim_rule,sim-mutants,-O2 -g $(MUTANT_CFLAGS), \
	$(sim_src) $(mutant_src) $(shim_src) $(host_src) $(checker_src)))

SEEDS ?= $(if $(SCENARIO),10,500)
FIRST ?= 1
sim: $(B)/sim ## run the engine in its simulator; SEEDS=n FIRST=seed SCENARIO=name|all
	@$< $(SCENARIO:%=--scenario %) --seeds $(SEEDS) --first $(FIRST)

mutants-syntax: $(B)/mutants/stamp
	@$(CC) -fsyntax-only $(MUTANT_CFLAGS) $(WARN) $(SIM_INC) $(mutant_src)
