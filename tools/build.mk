# SPDX-License-Identifier: GPL-2.0
# gsockctl, the examples, and the files for systemd and modprobe.
.PHONY: tools examples install-tools

JSON_CFLAGS = $(shell pkg-config --cflags json-c)
JSON_LIBS = $(shell pkg-config --libs json-c)
gsockctl_obj := $(call objects,$(B)/obj/tools, \
	$(wildcard tools/common/*.c tools/gsockctl/*.c tools/gsockctl/*/*.c))
example_bin := $(patsubst tools/examples/%.c,$(B)/bin/%,$(wildcard tools/examples/*.c))

tools: $(B)/bin/gsockctl ### build gsockctl
examples: $(example_bin) ### build tools/examples into build/bin

$(foreach dir,tools examples,$(eval $(call compile_rule,$(B)/obj/$(dir), \
	$$(CC) $$(CFLAGS) $(WARN) $(LIB_INC) -Itools/common -Itools/gsockctl $$(JSON_CFLAGS), \
	$(B)/deps-build.stamp)))

$(B)/bin/gsockctl: $(gsockctl_obj) $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) $^ -o $@ $(NL_LIBS) $(JSON_LIBS)

$(example_bin): $(B)/bin/%: $(B)/obj/examples/tools/examples/%.o $(B)/lib/libgsock.a
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) $^ -o $@ $(NL_LIBS)

# Existing configuration files are not overwritten.
install-tools: tools
	install -D -t $(dest)/bin $(B)/bin/gsockctl
	install -D -m 644 -t $(dest)/share/man/man8 tools/gsockctl/gsockctl.8
	install -D -m 644 tools/gsockctl/completion.bash \
		$(dest)/share/bash-completion/completions/gsockctl
	install -D -m 644 -t $(dest)/lib/systemd/system tools/packaging/*.service
	[ -e $(DESTDIR)/etc/modprobe.d/gsock.conf ] || \
		install -D -m 644 tools/packaging/modprobe.conf $(DESTDIR)/etc/modprobe.d/gsock.conf
	[ -e $(DESTDIR)/etc/gsock.conf ] || \
		install -D -m 644 tools/packaging/gsock.conf $(DESTDIR)/etc/gsock.conf
