# SPDX-License-Identifier: GPL-2.0
# Unit tests: selftests/unit/DIR/test_FILE.c becomes $(B)/unit/DIR/test_FILE.
.PHONY: unit-mutants coverage-programs

UNIT_INC := $(ENGINE_INC) $(addprefix -Iselftests/,unit engine/sim engine/checker) $(LIB_INC) \
	-Itools/common -Itools/gsockctl -Itools/toolkit/lib -Itools/toolkit/include
unit_src := $(wildcard selftests/unit/*/test_*.c)
unit_lib_src := $(wildcard selftests/unit/lib/*.c) $(host_src)
unit_bin := $(unit_src:selftests/unit/%.c=$(B)/unit/%)
unit_obj := $(call objects,$(B)/unit/obj,$(engine_src) $(shim_src) $(checker_src) $(unit_lib_src))
# A test that is marked "unit: standalone" includes the sources that it needs.
unit_standalone := $(patsubst selftests/unit/%.c,$(B)/unit/%, \
	$(shell grep -l 'unit: standalone' $(unit_src)))

$(eval $(call compile_rule,$(B)/unit/obj,@$$(CC) $(SAN) $(WARN) $(UNIT_INC),$(check_deps)))
$(B)/unit/engine.a: $(unit_obj)
	@rm -f $@
	@$(AR) rcs $@ $^

$(unit_bin): $(B)/unit/%: $(B)/unit/obj/selftests/unit/%.o
$(unit_standalone): $(call objects,$(B)/unit/obj,$(shim_src))
$(filter-out $(unit_standalone),$(unit_bin)): $(B)/unit/engine.a
$(B)/unit/checker/test_checker: \
	$(call objects,$(B)/unit/obj,selftests/engine/checker/test_checker.c $(checker_src))
$(unit_bin) $(B)/unit/checker/test_checker:
	@mkdir -p $(@D)
	@$(CC) $(SAN) $^ -o $@ -lcmocka

unit_mutant_bin := $(addprefix $(B)/unit/, \
	$(sort $(shell awk '$$1 == "mutant" { print $$4 }' selftests/unit/mutants.txt)))
unit-mutants: $(unit_mutant_bin)
	@selftests/unit/mutants.py --compile '$(CC) $(SAN) $(WARN) $(UNIT_INC)' --build $(B)/unit $(MUTANTS)

# For coverage.sh: the unit tests and the simulator, with an engine that counts its lines. The
# tests share their usual objects.
coverage_dir := $(B)/coverage
$(eval $(call compile_rule,$(coverage_dir)/obj,@$$(CC) -Og --coverage $(POPCNT) $(ENGINE_INC)))
coverage_engine := $(call objects,$(coverage_dir)/obj,$(engine_src))
coverage_unit_bin := $(patsubst $(B)/%,$(coverage_dir)/%,$(filter-out $(unit_standalone),$(unit_bin)))

$(coverage_dir)/engine.a: $(coverage_engine) $(filter-out $(B)/unit/obj/kmod/engine/%,$(unit_obj))
	@rm -f $@
	@$(AR) rcs $@ $^
$(coverage_unit_bin): $(coverage_dir)/%: $(B)/unit/obj/selftests/%.o $(coverage_dir)/engine.a
	@mkdir -p $(@D)
	@$(CC) $(SAN) --coverage $^ -o $@ -lcmocka
coverage-programs: $(coverage_unit_bin) $(coverage_dir)/sim
