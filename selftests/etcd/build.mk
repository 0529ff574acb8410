# SPDX-License-Identifier: GPL-2.0
# gsock-etcd with sanitizers, its fuzzer, and the clients that test it.
.PHONY: etcd-fuzz etcd-suites check-etcd demo-patroni

etcd_test := $(B)/etcd-test
etcd_test_obj := $(call objects,$(etcd_test)/obj,$(etcd_src))

# Both programs share their objects. Clang 14's AddressSanitizer may fail to start in a PIE.
$(eval $(call compile_rule,$(etcd_test)/obj, \
	@clang $(SAN) -gline-tables-only $$(kit_coverage) $(WARN) $$(ETCD_CFLAGS), \
	$(etcd_gen)/etcd.pb-c.h $(test_deps)))
$(etcd_test)/gsock-etcd: $(etcd_test_obj) $(llhttp_archive) $(archives)
	@clang $(SAN) -no-pie $^ -o $@ $(ETCD_LIBS)
$(etcd_test)/fuzz: $(filter-out %/main.o,$(etcd_test_obj)) $(etcd_test)/obj/selftests/etcd/fuzz.o \
		$(llhttp_archive) $(archives)
	@clang $(SAN) -no-pie -fsanitize=fuzzer -Wl,--wrap=kit_watch $^ -o $@ $(ETCD_LIBS)

etcd-fuzz: $(etcd_test)/fuzz $(etcd_bin)/etcd ### fuzz both protocols of gsock-etcd; FUZZ_SECONDS=n
	@FUZZ_SECONDS='$(FUZZ_SECONDS)' selftests/etcd/fuzz.py

# ---- the clients of other projects ----

etcd_clients := $(B)/etcd-clients

$(etcd_clients)/root: | $(test_deps)
	@selftests/etcd/unpack.sh $@ $(addprefix python3-,etcd3 etcd3gw hypothesis mock oslotest \
		pytest testtools)
# Only the sources have the tests.
$(etcd_clients)/etcd3 $(etcd_clients)/etcd3gw: | $(test_deps)
	@$(archive) trixie source $@ python-$(@F)

$(etcd_clients)/patroni-root/bin: selftests/etcd/patroni/debian.sh | $(guest_deps)
	@$< $(@D)

etcd-suites: $(B)/bin/gsock-etcd $(etcd_bin)/etcd $(addprefix $(etcd_clients)/,root etcd3 etcd3gw)
check-etcd: $(test_deps) ### the tests of gsock-etcd, and those of etcd's clients against it
	@selftests/check.py --all 'etcd/'

demo-patroni: | $(guest_deps) $(etcd_deps) ## watch Patroni fail PostgreSQL over, on gsock-etcd
	+@selftests/etcd/patroni/demo.sh
