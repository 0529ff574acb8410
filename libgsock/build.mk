# SPDX-License-Identifier: GPL-2.0
# libgsock, its Python module, and the uapi headers.
.PHONY: lib install-lib

LIB_INC := -Iuapi -Ilibgsock/include
NL_CFLAGS = $(shell pkg-config --cflags libnl-genl-3.0)
NL_LIBS = $(shell pkg-config --libs libnl-genl-3.0)
lib_obj := $(call objects,$(B)/obj/lib,$(wildcard libgsock/*/*.c))

lib: $(B)/lib/libgsock.so $(B)/lib/libgsock.a ### build libgsock

$(eval $(call compile_rule,$(B)/obj/lib, \
	$$(CC) $$(CFLAGS) $(WARN) -fPIC $(LIB_INC) $$(NL_CFLAGS),$(B)/deps-build.stamp))

$(B)/lib/libgsock.a: $(lib_obj)
	@mkdir -p $(@D)
	@rm -f $@
	$(AR) rcs $@ $^

$(B)/lib/libgsock.so: $(lib_obj) libgsock/gsock.sym
	@mkdir -p $(@D)
	$(CC) $(LDFLAGS) -shared -Wl,-soname,libgsock.so.1 \
		-Wl,--version-script=libgsock/gsock.sym -o $@.1 $(lib_obj) $(NL_LIBS)
	ln -sf libgsock.so.1 $@

install-lib: lib
	install -d $(dest)/lib/pkgconfig
	cp -a $(B)/lib/libgsock.* $(dest)/lib
	sed 's,@PREFIX@,$(PREFIX),; s,@VERSION@,$(VERSION),' libgsock/gsock.pc.in | \
		install -m 644 /dev/stdin $(dest)/lib/pkgconfig/gsock.pc
	install -D -m 644 -t $(dest)/include libgsock/include/gsock.h
	install -D -m 644 -t $(dest)/include/linux uapi/linux/*.h
	install -D -m 644 -t $(dest)/share/ynl/specs uapi/specs/gsock.yaml
	install -D -m 644 -t $(dest)/share/man/man3 libgsock/man/gsock.3
	install -D -m 644 -t $(DESTDIR)$(PYTHONDIR)/gsock libgsock/python/gsock/*.py
