# SPDX-License-Identifier: GPL-2.0
# The history checker. The simulator and the unit tests link checker_src, too.

checker_cli_src := selftests/engine/checker/main.c $(wildcard selftests/engine/checker/history_*.c)
checker_src := $(filter-out $(checker_cli_src) selftests/engine/checker/test_%, \
	$(wildcard selftests/engine/checker/*.c))

$(eval $(call compile_rule,$(B)/obj/checker, \
	@$$(CC) -O2 -g $(WARN) $$(JSON_CFLAGS),$(B)/deps-build.stamp))
$(B)/checker: $(call objects,$(B)/obj/checker,$(checker_src) $(checker_cli_src))
	@$(CC) $^ -o $@ $(JSON_LIBS)
