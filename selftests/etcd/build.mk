# SPDX-License-Identifier: GPL-2.0
# gsock-etcd with sanitizers, and its fuzzer.
.PHONY: etcd-fuzz

etcd_test := $(B)/etcd-test
etcd_test_obj := $(call objects,$(etcd_test)/obj,$(etcd_src))

# Both programs share their objects. Clang 14's AddressSanitizer may fail to start in a PIE.
$(eval $(call compile_rule,$(etcd_test)/obj, \
	@clang $(SAN) -gline-tables-only $$(kit_coverage) $(WARN) $$(ETCD_CFLAGS), \
	$(etcd_gen)/etcd.pb-c.h $(test_deps)))
$(etcd_test)/gsock-etcd: $(etcd_test_obj) $(archives)
	@clang $(SAN) -no-pie $^ -o $@ $(ETCD_LIBS)
$(etcd_test)/fuzz: $(filter-out %/main.o,$(etcd_test_obj)) $(etcd_test)/obj/selftests/etcd/fuzz.o \
		$(archives)
	@clang $(SAN) -no-pie -fsanitize=fuzzer -Wl,--wrap=kit_watch $^ -o $@ $(ETCD_LIBS)

etcd-fuzz: $(etcd_test)/fuzz $(etcd_bin)/etcd ### fuzz both protocols of gsock-etcd; FUZZ_SECONDS=n
	@FUZZ_SECONDS='$(FUZZ_SECONDS)' selftests/etcd/fuzz.py
