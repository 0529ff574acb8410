# SPDX-License-Identifier: GPL-2.0
# gsock-etcd with sanitizers, its fuzzer, and the clients that test it.
.PHONY: etcd-suites etcd-examples demo-patroni

etcd_test := $(B)/etcd-test
etcd_test_obj := $(call objects,$(etcd_test)/obj,$(etcd_src))

# Both programs share their objects.
$(eval $(call compile_rule,$(etcd_test)/obj, \
	@$(CLANG) $(SAN) -gline-tables-only $$(kit_coverage) $(WARN) $$(ETCD_CFLAGS), \
	$(etcd_gen)/etcd.pb-c.h $(test_deps)))
$(etcd_test)/gsock-etcd: $(etcd_test_obj) $(llhttp_archive) $(archives)
	@$(CLANG) $(SAN) $^ -o $@ $(ETCD_LIBS)
$(etcd_test)/fuzz: $(filter-out %/main.o,$(etcd_test_obj)) $(etcd_test)/obj/selftests/etcd/fuzz.o \
		$(llhttp_archive) $(archives)
	@$(CLANG) $(SAN) -fsanitize=fuzzer -Wl,--wrap=kit_watch $^ -o $@ $(ETCD_LIBS)

# ---- the clients of other projects ----

etcd_clients := $(B)/etcd-clients

$(etcd_clients)/root: | $(test_deps)
	@selftests/etcd/unpack.sh $@ $(addprefix python3-,dnspython etcd3 etcd3gw hypothesis mock \
		oslotest pytest testtools)
# Only the sources have the tests.
$(etcd_clients)/etcd3 $(etcd_clients)/etcd3gw: | $(test_deps)
	@$(archive) trixie source $@ python-$(@F)
$(etcd_clients)/patroni: | $(test_deps)
	@$(archive) trixie source $@ patroni

$(etcd_clients)/patroni-root/bin: selftests/etcd/patroni/debian.sh | $(guest_deps)
	@$< $(@D)
$(etcd_clients)/conda/release: selftests/etcd/conda.sh
	@$< $(@D)

etcd-suites: $(B)/bin/gsock-etcd $(etcd_bin)/etcd $(addprefix $(etcd_clients)/,root etcd3 etcd3gw)

# ---- the examples in Go and Rust ----

# Only Debian 13 has the client of etcd 3.5, and a compiler for it. Both run on Debian 12 too.
$(B)/go/stamp: | $(guest_deps)
	@rm -rf $(@D)
	@set -o pipefail; $(archive) trixie closure golang-go golang-etcd-server-dev | grep ^golang- | \
		xargs $(archive) trixie unpack $(@D)
	@touch $@

$(B)/examples/group-go: $(go_sources) | $(B)/go/usr/share/gocode/src/$(go_module)
$(B)/go/usr/share/gocode/src/$(go_module): $(B)/go/stamp
	@mkdir -p $(@D) && ln -sfnr tools/go $@

# Debian's sources are not modules, and nothing is fetched from the network.
go_build = GO111MODULE=off GOENV=off GOFLAGS= CGO_ENABLED=0 GOROOT=$(abspath $(B))/go/usr/lib/go \
	GOPATH=$(abspath $(B))/go/usr/share/gocode GOCACHE=$(abspath $(B))/go/cache \
	XDG_CONFIG_HOME=$(abspath $(B))/go/config $(B)/go/usr/lib/go/bin/go build -ldflags=-w

$(B)/examples/%-go: tools/examples/%.go $(B)/go/stamp
	$(go_build) -o $@ $<

etcd-examples: $(addprefix $(B)/examples/,group-go group-rs counter-go)

demo-patroni: | $(guest_deps) $(etcd_deps) ## watch Patroni fail PostgreSQL over, on gsock-etcd
	+@selftests/etcd/patroni/demo.sh
