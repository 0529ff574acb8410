# SPDX-License-Identifier: GPL-2.0
# The tests of net/ as kselftests, for a machine that has the module loaded:
#
#	make -C selftests run_tests [TEST_PROGS='test_cluster.sh api_socket']
#
# The kernel's lib.mk is not used, so that no kernel tree is needed. `config` lists the
# kernel options that the tests need, and `settings` has the time limit of one test.
.PHONY: all run_tests

all_scripts := $(shell find net -name 'test_*.sh')
scripts := $(notdir $(shell grep -L 'check: extended' $(all_scripts)))
programs := $(patsubst net/api/%.c,api_%,$(wildcard net/api/*.c))
# A program that a script runs may depend on the nodes of that script.
run_by_scripts := $(shell grep -ohw 'api_[a-z_]*' $(all_scripts))
TEST_PROGS := $(sort $(filter-out $(run_by_scripts),$(programs)) $(scripts))

all:
	@$(MAKE) --no-print-directory -C .. lib selftests

run_tests: all
	@./run_kselftest.sh $(TEST_PROGS)
