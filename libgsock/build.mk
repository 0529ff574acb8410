# SPDX-License-Identifier: GPL-2.0
# The four libraries, each with its own folder, the Python module, and the uapi headers.
.PHONY: lib install-lib install-python

LIB_INC := -Iuapi -Ilibgsock/include
# objcopy cannot rename the symbols of code for link-time optimization.
LIB_CODE := -fPIC -fno-lto
NL_CFLAGS = $(shell pkg-config --cflags libnl-genl-3.0)
NL_LIBS = $(shell pkg-config --libs libnl-genl-3.0)
lib_src := $(wildcard libgsock/core/*.c libgsock/core/*/*.c)
lib_obj := $(call objects,$(B)/obj/lib,$(lib_src))

KIT_CFLAGS := -D_GNU_SOURCE -Wno-unused-parameter -Wno-missing-field-initializers $(LIB_INC) \
	-Ilibgsock -Ilibgsock/toolkit -Ilibgsock/store -Ilibgsock/experimental \
	-Ilibgsock/experimental/flow
SQLITE_LIBS = $(shell pkg-config --libs sqlite3)
flow_gen := $(B)/gen/flow
flow_std := $(sort $(wildcard libgsock/experimental/flow/std/*.flow))
toolkit_src := $(wildcard libgsock/toolkit/*/*.c)
store_src := $(wildcard libgsock/store/*/*.c)
experimental_src := $(wildcard libgsock/experimental/*/*.c libgsock/experimental/flow/*/*.c) \
	$(flow_gen)/parser.c
toolkit_obj := $(call objects,$(B)/obj/kit,$(toolkit_src))
store_obj := $(call objects,$(B)/obj/kit,$(store_src))
experimental_obj := $(call objects,$(B)/obj/kit,$(experimental_src))
# In the order of linking.
libraries := gsock-experimental gsock-store gsock-toolkit gsock
static_libs := $(libraries:%=$(B)/lib/lib%.a)
# All objects under their own names, for the command and the tests that use internal functions.
archives := $(B)/obj/libgsock-internal.a

lib: $(libraries:%=$(B)/lib/lib%.so) $(static_libs)

$(eval $(call compile_rule,$(B)/obj/lib, \
	$$(CC) $$(CPPFLAGS) $$(CFLAGS) $(WARN) $(LIB_CODE) $(LIB_INC) -Ilibgsock $$(NL_CFLAGS), \
	$(B)/deps-build.stamp))
$(eval $(call compile_rule,$(B)/obj/kit, \
	$$(CC) $$(CPPFLAGS) $$(CFLAGS) $$(HASH_CFLAGS) $(WARN) $(LIB_CODE) $(KIT_CFLAGS), \
	$(B)/deps-build.stamp))
# Every page is hashed, and at -O2 GCC does not unroll the inner loop of XXH3.
$(B)/obj/kit/libgsock/store/db/hash.o: HASH_CFLAGS := -O3

# The parser of the flow language includes its lexer and the standard library.
$(flow_gen)/parser.c: libgsock/experimental/flow/lang/parser.y $(flow_gen)/lexer.inc \
		$(flow_gen)/std.inc
	bison -Wall $(werror) -o $@ $<
$(flow_gen)/lexer.inc: libgsock/experimental/flow/lang/lexer.l | $(B)/deps-build.stamp
	@mkdir -p $(@D)
	flex -o $@ $<
$(flow_gen)/std.inc: $(flow_std) libgsock/experimental/flow/std
	@mkdir -p $(@D)
	sed 's/#.*//' $(flow_std) | od -An -v -tu1 | sed 's/[0-9][0-9]*/&,/g' >$@

$(B)/lib/libgsock.a $(B)/lib/libgsock.so: $(lib_obj)
$(B)/lib/libgsock-toolkit.a $(B)/lib/libgsock-toolkit.so: $(toolkit_obj)
$(B)/lib/libgsock-store.a $(B)/lib/libgsock-store.so: $(store_obj)
$(B)/lib/libgsock-experimental.a $(B)/lib/libgsock-experimental.so: $(experimental_obj)
$(B)/lib/libgsock.so: libgsock/core/gsock.sym
$(B)/lib/libgsock-toolkit.so: libgsock/toolkit/gsock-toolkit.sym $(B)/lib/libgsock.so
$(B)/lib/libgsock-store.so: libgsock/store/gsock-store.sym $(B)/lib/libgsock-toolkit.so
$(B)/lib/libgsock-experimental.so: libgsock/experimental/gsock-experimental.sym \
	$(B)/lib/libgsock-toolkit.so
# The number 0 in a soname says that the library promises no ABI.
soname = $(@F).$(if $(findstring experimental,$(@F)),0,1)
libs-gsock = $(NL_LIBS)
libs-gsock-store = $(SQLITE_LIBS)

$(archives): $(lib_obj) $(toolkit_obj) $(store_obj) $(experimental_obj)
	@rm -f $@
	$(AR) rcs $@ $^

# An archive has no version script, so its internal names could collide with a program's.
# They get the prefix "gsock__", both where they are defined and, for the toolkit's "kit_"
# names, where another library uses them. Names with a leading "_" are the compiler's.
NM ?= $(shell $(CC) -print-prog-name=nm)
OBJCOPY ?= $(shell $(CC) -print-prog-name=objcopy)
renaming := NF > 1 && $$1 !~ /^(gsock)?_/ && ($$2 != "U" || $$1 ~ /^kit_/) && !seen[$$1]++ \
	{ print $$1, "gsock__" $$1 }
$(static_libs):
	@mkdir -p $(@D)
	@rm -f $@
	$(AR) rcs $@ $^
	@set -o pipefail; $(NM) -gP $@ | awk '$(renaming)' >$(B)/obj/$(@F).names
	$(OBJCOPY) --redefine-syms=$(B)/obj/$(@F).names $@

$(libraries:%=$(B)/lib/lib%.so): $(B)/lib/lib%.so:
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) -shared -Wl,-z,defs -Wl,-soname,$(soname) -o $(@D)/$(soname) \
		-Wl,--no-undefined-version,--version-script=$(filter %.sym,$^) \
		$(filter %.o,$^) $(filter %.so,$^) $(libs-$*)
	ln -sf $(soname) $@

# The dynamic linker does not search a private LIBDIR. Programs get it as DT_RPATH, which
# unlike DT_RUNPATH also applies to the libraries' own dependencies.
private_libdir := $(if $(private_install),$(LIBDIR))
rpath_flag := -Wl,--disable-new-dtags,-rpath,$${libdir}

install-lib: lib
	install -d $(DESTDIR)$(LIBDIR)/pkgconfig
	cp -a $(libraries:%=$(B)/lib/lib%.*) $(DESTDIR)$(LIBDIR)
	for l in $(libraries); do \
		sed -e 's,@PREFIX@,$(PREFIX),; s,@VERSION@,$(VERSION),' \
			-e 's| @RPATH@|$(if $(private_libdir), $(rpath_flag))|' \
			-e 's,@LIBDIR@,$(LIBDIR:$(PREFIX)/%=$${prefix}/%),' libgsock/*/$$l.pc.in | \
		install -m 644 /dev/stdin $(DESTDIR)$(LIBDIR)/pkgconfig/$$l.pc || exit; done
	install -D -m 644 -t $(dest)/include/gsock libgsock/include/gsock/*.h
	install -D -m 644 -t $(dest)/include libgsock/include/gsock.h
	install -D -m 644 -t $(dest)/include/linux uapi/linux/*.h
	install -D -m 644 -t $(dest)/share/ynl/specs uapi/specs/gsock.yaml
	$(call install_man,libgsock/man/*.[37])
	install -D -m 644 -t $(dest)/share/gsock/flow $(flow_std)
	+@$(if $(PYTHONDIR),$(MAKE) --no-print-directory install-python, \
		echo 'Python is missing, so its module was not installed.' >&2)

install-python:
	install -D -m 644 -t $(DESTDIR)$(PYTHONDIR)/gsock libgsock/python/gsock/*.py \
		libgsock/python/gsock/py.typed
	sed -i 's,^LIBDIR = "",LIBDIR = "$(private_libdir)",' $(DESTDIR)$(PYTHONDIR)/gsock/_native.py
	printf 'Metadata-Version: 2.1\nName: gsock\nVersion: $(VERSION)\n' | \
		install -m 644 /dev/stdin $(DESTDIR)$(PYTHONDIR)/gsock.egg-info
