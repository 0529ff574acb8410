# SPDX-License-Identifier: GPL-2.0
# The simulator and its variants.
.PHONY: sim sim-scenarios sim-slices sim-asan sim-big sim-pauses sim-long sim-self \
	sim-common-mutants sim-mutants mutants-apply mutants-syntax

SIM_INC := $(ENGINE_INC) -Iselftests/sim -Iselftests/checker
sim_src := $(wildcard selftests/sim/*.c selftests/sim/*/*.c)
sim_lib_src := $(engine_src) $(shim_src) $(host_src) $(checker_src)

# $(eval $(call sim_rule,NAME,FLAGS,SOURCES,OBJECTS)): build $(B)/NAME from SOURCES and
# from OBJECTS that it shares with another program.
define sim_rule
$(call compile_rule,$(B)/obj/$(1),@$$(CC) $(2) $(WARN) $(SIM_INC))
$(B)/$(1): $(call objects,$(B)/obj/$(1),$(3)) $(4)
	@$$(CC) $(2) $$^ -o $$@
endef

# The programs of `make cost` and `make scale` link these objects of the engine too.
SIM_CFLAGS := -O2 $(TEST_DEBUG) $(POPCNT)
$(eval $(call sim_rule,sim,$(SIM_CFLAGS),$(sim_src) $(sim_lib_src)))
# Link-time optimization saves a quarter of the hours that sim-long takes.
$(eval $(call sim_rule,sim-lto,$(SIM_CFLAGS) -flto=auto,$(sim_src) $(sim_lib_src)))

# These variants open one group of a new epoch per step, so that any event can occur
# between two groups.
slice_src := $(shell grep -l GPE_OPEN_SLICE $(sim_src) $(sim_lib_src))
$(eval $(call sim_rule,sim-slices,$(SIM_CFLAGS) -DGPE_OPEN_SLICE=1,$(slice_src), \
	$(call objects,$(B)/obj/sim,$(filter-out $(slice_src),$(sim_src) $(sim_lib_src)))))
$(eval $(call sim_rule,sim-asan,$(SAN) -DGPE_OPEN_SLICE=1,$(sort $(slice_src) $(sim_src)), \
	$(call objects,$(B)/unit/obj,$(filter-out $(slice_src),$(sim_lib_src)))))

# sim-mutants is built from a copy of the engine to which the mutants are applied.
mutant_src := $(engine_src:kmod/engine/%=$(B)/mutants/engine/%)
$(B)/mutants/stamp: $(wildcard kmod/engine/*.[ch] kmod/engine/*/*.[ch] \
		selftests/sim/mutants/*.txt) selftests/lib/mutate.py
	@selftests/lib/mutate.py --engine $(@D)
	@touch $@
$(mutant_src): $(B)/mutants/stamp ;
$(call objects,$(B)/obj/sim-mutants,$(sim_src) $(shim_src) $(host_src)): $(B)/mutants/stamp
MUTANT_CFLAGS := -DGPE_MUTANTS -include selftests/sim/mutants/mutants.h -I$(B)/mutants/engine
$(eval $(call sim_rule,sim-mutants,-O2 -g $(MUTANT_CFLAGS), \
	$(sim_src) $(mutant_src) $(shim_src) $(host_src) $(checker_src)))

SEEDS ?= 500
FIRST ?= 1
SCENARIO ?= all
SCENARIO_SEEDS ?= 10
LONG ?= 300000
sim: $(B)/sim ### random runs in the simulator; SEEDS=n FIRST=seed
	@$< --seeds $(SEEDS) --first $(FIRST)
sim-scenarios: $(B)/sim ### scripted failures; SCENARIO=name SCENARIO_SEEDS=n
	@$< --scenario $(SCENARIO) --seeds $(SCENARIO_SEEDS) --first $(FIRST)
sim-slices: $(B)/sim-slices ### like sim, but an epoch opens one group per step
	@$< --seeds $(SEEDS) --first $(FIRST)
sim-asan: $(B)/sim-asan ### 60 seeds under ASan and UBSan
	@$< --seeds 60 --first 10001
# Only one seed in 300,000 reaches 64 nodes by itself, and none has more. Odd seeds grow
# to the requested size before their faults begin.
sim-big: $(B)/sim ### random runs with up to 80 nodes, 200 groups
	@set -o pipefail; $< --nodes 80 --seeds 2 | tee $(B)/sim-big.log
	@grep -q 'up to 80 nodes' $(B)/sim-big.log
	@set -o pipefail; $< --nodes 64 --groups 200 --seeds 2 --first 3 | tee $(B)/sim-big.log
	@grep -q 'up to 64 nodes, 2[0-9][0-9] groups' $(B)/sim-big.log
	@$< --nodes 24 --groups 200 --seeds 20
sim-pauses: $(B)/sim ### false suspicions and detection latency for several timeouts
	@$< --pauses
# $(B)/sim-long.FIRST records the progress.
sim-long: $(B)/sim-lto ### 300,000 seeds, resumable; FIRST= LONG=seeds JOBS= PIECES=minutes
	@FIRST=$(FIRST) SEEDS=$(LONG) selftests/sim/long.sh $< $(B)/sim-long.$(FIRST)
sim-self: $(B)/sim $(B)/sim-mutants ### test the simulator's options and failure reports
	@selftests/sim/test_sim.sh $^
sim-common-mutants: $(B)/sim-mutants ### check that the common mutants are caught
	@$< --mutants --seeds 1500
sim-mutants: $(B)/sim $(B)/sim-mutants ### check that each mutant is caught; MUTANTS="NAME ..."
	@selftests/sim/mutants/run.sh $^ $(MUTANTS)
mutants-apply: ### check that all mutants, also the toolkit's, still apply
	@selftests/lib/mutate.py
mutants-syntax: $(B)/mutants/stamp ### check that the engine still compiles with its mutants
	@$(CC) -fsyntax-only $(MUTANT_CFLAGS) $(WARN) $(SIM_INC) $(mutant_src)
