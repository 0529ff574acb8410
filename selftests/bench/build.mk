# SPDX-License-Identifier: GPL-2.0
# Benchmarks: throughput and latency in a guest, instruction counts on the host.
.PHONY: bench cost

bench_bin := $(B)/bin/bench_throughput $(B)/bin/bench_latency
selftests: $(bench_bin)
$(bench_bin): $(B)/bin/bench_%: $(B)/obj/net/selftests/bench/%.o
	@mkdir -p $(@D)
	@$(CC) $^ -o $@ -lpthread

# In virtual time by default; VMICOUNT= VMSMP=2 measures in real time.
bench: VMICOUNT := 0
bench: VMSMP := 1
bench: ### throughput and latency, compared with TIPC and UDP; SECONDS_EACH=
	+@$(MAKE) -s vm VMTIMEOUT=600 VMNAME=bench VMFILES=selftests/bench/run.sh \
		RUN='SECONDS_EACH=$(SECONDS_EACH) COUNTED=$(VMICOUNT) bash /root/run.sh'

$(eval $(call compile_rule,$(B)/obj/cost,@$$(CC) -O2 -g $(POPCNT) $(WARN) $(UNIT_INC),$(test_deps)))
$(B)/cost/cost: $(call objects,$(B)/obj/cost, \
		selftests/bench/cost.c $(unit_lib_src) $(engine_src) $(shim_src))
	@mkdir -p $(@D)
	@$(CC) -Wl,--wrap=gpe_step $^ -o $@ -lcmocka
cost: $(B)/cost/cost ### instructions per message; fails 5 % above the baseline; COST_KEEP=1
	@COST_KEEP=$(COST_KEEP) selftests/bench/cost.sh $<
