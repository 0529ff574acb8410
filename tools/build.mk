# SPDX-License-Identifier: GPL-2.0
# gsockctl, gsock, gsock-experimental, gsock-decode, the examples, and the files for systemd and
# modprobe.
.PHONY: tools examples install-tools

include tools/toolkit/build.mk tools/python/build.mk
include tools/go/build.mk tools/rust/build.mk

# The "Global Lua Plugins" of `tshark -G folders`.
WIRESHARKDIR ?= $(LIBDIR)/wireshark/plugins

JSON_CFLAGS = $(shell pkg-config --cflags json-c)
JSON_LIBS = $(shell pkg-config --libs json-c)
common_obj := $(call objects,$(B)/obj/tools,$(wildcard tools/common/*.c))
gsockctl_obj := $(common_obj) $(call objects,$(B)/obj/tools, \
	$(wildcard tools/gsockctl/*.c tools/gsockctl/*/*.c))
gsock_obj := $(common_obj) $(call objects,$(B)/obj/gsock, \
	$(wildcard tools/toolkit/gsock/*.c tools/toolkit/gsock/cmd/*.c))
gsock_experimental_obj := $(common_obj) $(call objects,$(B)/obj/gsock, \
	$(addprefix tools/toolkit/gsock/,cmd.c hook.c program.c) \
	$(wildcard tools/toolkit/experimental/cmd/*.c))
example_bin := $(patsubst tools/examples/%.c,$(B)/bin/%,$(wildcard tools/examples/*.c))

commands := $(addprefix $(B)/bin/,gsockctl gsock gsock-experimental)

tools: $(commands)
examples: $(example_bin)

$(foreach dir,tools examples,$(eval $(call compile_rule,$(B)/obj/$(dir), \
	$$(CC) $$(CPPFLAGS) $$(CFLAGS) $(WARN) $(KIT_INC) -Itools/common -Itools/gsockctl \
	$$(JSON_CFLAGS) $$(version_flag),$(B)/deps-build.stamp)))
$(eval $(call compile_rule,$(B)/obj/gsock,$$(CC) $$(CPPFLAGS) $$(CFLAGS) $(WARN) $(KIT_CFLAGS) \
	-Itools/common -Itools/toolkit/gsock $$(JSON_CFLAGS) $$(NL_CFLAGS),$(B)/deps-build.stamp))

# This prints the release.
version_obj := $(B)/obj/tools/tools/common/frontend.o
$(version_obj): version_flag := -DVERSION='"$(VERSION)"'
$(version_obj): kmod/main.c

$(B)/bin/gsock: $(gsock_obj) $(archives)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) $^ -o $@ $(NL_LIBS) $(JSON_LIBS) $(SQLITE_LIBS)

$(B)/bin/gsock-experimental: $(gsock_experimental_obj) $(archives)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) $^ -o $@ $(NL_LIBS) $(JSON_LIBS)

$(B)/bin/gsockctl: $(gsockctl_obj) $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) $^ -o $@ $(NL_LIBS) $(JSON_LIBS)

$(example_bin): $(B)/bin/%: $(B)/obj/examples/tools/examples/%.o $(static_libs)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) $^ -o $@ -Wl,--as-needed $(NL_LIBS) $(SQLITE_LIBS) $(SODIUM_LIBS)

# An existing /etc/modprobe.d/gsock.conf is not overwritten. /etc/gsock.conf is left to
# `gsockctl cluster`.
install-tools: tools
	install -D -t $(dest)/bin $(commands)
	install -D tools/decode/gsock_decode.py $(dest)/bin/gsock-decode
	install -D -m 644 -t $(DESTDIR)$(WIRESHARKDIR) tools/decode/gsock.lua
	$(call install_man,tools/toolkit/*/man/*.1 \
		tools/*/*.8 tools/toolkit/*/*.8)
	for c in gsockctl toolkit/gsock; do install -D -m 644 tools/$$c/completion.bash \
		$(dest)/share/bash-completion/completions/$${c##*/} || exit; done
	install -D -m 644 -t $(dest)/share/gsock tools/packaging/alerts.yml tools/packaging/gsock.conf
	install -D -t $(dest)/share/gsock/bpftrace tools/bpftrace/*.bt
ifeq ($(private_install),)
	install -D -m 644 -t $(dest)/lib/systemd/system tools/packaging/*.{service,timer}
	install -D -t $(dest)/bin tools/toolkit/failover/gsock-failover
	install -D -t $(dest)/lib/systemd/system-generators \
		tools/toolkit/failover/gsock-failover-generator
	mkdir -p $(DESTDIR)/etc/gsock/failover
	install -D -m 644 tools/packaging/sysusers.conf $(dest)/lib/sysusers.d/gsock.conf
	[ -n '$(DESTDIR)' ] || ! command -v systemd-sysusers >/dev/null || systemd-sysusers gsock.conf
	install -d -m 700 $(DESTDIR)/etc/gsock/keys
	[ -e $(DESTDIR)/etc/modprobe.d/gsock.conf ] || \
		install -D -m 644 tools/packaging/modprobe.conf $(DESTDIR)/etc/modprobe.d/gsock.conf
endif
