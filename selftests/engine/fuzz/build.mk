# SPDX-License-Identifier: GPL-2.0
# The libFuzzer targets.
.PHONY: fuzz-programs
F := $(B)/fuzz
fuzz_step_src := selftests/engine/fuzz/fuzz_step.c $(wildcard selftests/engine/fuzz/step_*.c) \
	$(host_src)
FUZZ_WRAP := -Wl,--wrap=gpe_cell_put

# Only the engine's branches guide libFuzzer. Comparisons are not traced: that
# is several times slower, and makes runs depend on addresses.
$(F)/obj/kmod/%.o: FUZZ_GUIDE := -fsanitize-coverage=inline-8bit-counters,pc-table
$(eval $(call compile_rule,$(F)/obj, \
	@$(CLANG) $(SAN) -gline-tables-only $$(FUZZ_GUIDE) $(WARN) $(ENGINE_INC),$(test_deps)))
$(F)/fuzz_decode: $(F)/obj/selftests/engine/fuzz/fuzz_decode.o
$(F)/fuzz_step: $(patsubst %.c,$(F)/obj/%.o,$(fuzz_step_src) selftests/engine/fuzz/mutate.c)
$(F)/fuzz_step: FUZZ_LINK := $(FUZZ_WRAP)
$(F)/fuzz_decode $(F)/fuzz_step: $(patsubst %.c,$(F)/obj/%.o,$(engine_src) $(shim_src))
	@$(CLANG) $(SAN) -fsanitize=fuzzer $(FUZZ_LINK) $^ -o $@

$(F)/seeds/stamp: $(B)/sim
	@rm -rf $(@D)
	@mkdir -p $(F)
	@$< --corpus $(@D) --seeds 30 --nodes 4 --groups 3 --procs 1 >$(F)/seeds.log || \
		{ cat $(F)/seeds.log; exit 1; }
	@touch $@

fuzz-programs: $(F)/fuzz_decode $(F)/fuzz_step $(F)/seeds/stamp

$(eval $(call compile_rule,$(F)/gcov,@$$(CC) -O0 --coverage $(WARN) $(ENGINE_INC)))
$(F)/replay_step: $(patsubst %.c,$(F)/gcov/%.o,$(engine_src) $(shim_src) \
		$(fuzz_step_src) selftests/engine/fuzz/replay.c)
	@$(CC) --coverage $(FUZZ_WRAP) $^ -o $@
