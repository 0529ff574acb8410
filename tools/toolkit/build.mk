# SPDX-License-Identifier: GPL-2.0
# The toolkit's three libraries. libgsock/build.mk has the rules that link and install one.
.PHONY: install-toolkit

KIT_INC := $(LIB_INC) -Itools/toolkit/include
KIT_CFLAGS := -D_GNU_SOURCE -Wno-unused-parameter -Wno-missing-field-initializers $(KIT_INC) \
	-Ilibgsock -Itools/toolkit/lib -Itools/toolkit/store -Itools/toolkit/experimental \
	-Itools/toolkit/experimental/flow
SQLITE_LIBS = $(shell pkg-config --libs sqlite3)
SODIUM_LIBS = $(shell pkg-config --libs libsodium)
flow_gen := $(B)/gen/flow
flow_std := $(sort $(wildcard tools/toolkit/experimental/flow/std/*.flow))
toolkit_src := $(wildcard tools/toolkit/lib/*/*.c)
store_src := $(wildcard tools/toolkit/store/*/*.c)
experimental_src := $(filter-out tools/toolkit/experimental/cmd/%, \
	$(wildcard tools/toolkit/experimental/*/*.c tools/toolkit/experimental/flow/*/*.c)) \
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

$(eval $(call compile_rule,$(B)/obj/kit, \
	$$(CC) $$(CPPFLAGS) $$(CFLAGS) $$(HASH_CFLAGS) $(WARN) $(LIB_CODE) $(KIT_CFLAGS), \
	$(B)/deps-build.stamp))
# Every page is hashed, and at -O2 GCC does not unroll the inner loop of XXH3.
$(B)/obj/kit/tools/toolkit/store/db/hash.o: HASH_CFLAGS := -O3

# The parser of the flow language includes its lexer and the standard library.
$(flow_gen)/parser.c: tools/toolkit/experimental/flow/lang/parser.y $(flow_gen)/lexer.inc \
		$(flow_gen)/std.inc
	bison -Wall $(werror) -o $@ $<
$(flow_gen)/lexer.inc: tools/toolkit/experimental/flow/lang/lexer.l | $(B)/deps-build.stamp
	@mkdir -p $(@D)
	flex -o $@ $<
$(flow_gen)/std.inc: $(flow_std) tools/toolkit/experimental/flow/std
	@mkdir -p $(@D)
	sed 's/#.*//' $(flow_std) | od -An -v -tu1 | sed 's/[0-9][0-9]*/&,/g' >$@

$(B)/lib/libgsock-toolkit.a $(B)/lib/libgsock-toolkit.so: $(toolkit_obj)
$(B)/lib/libgsock-store.a $(B)/lib/libgsock-store.so: $(store_obj)
$(B)/lib/libgsock-experimental.a $(B)/lib/libgsock-experimental.so: $(experimental_obj)
$(B)/lib/libgsock-toolkit.so: tools/toolkit/lib/gsock-toolkit.sym $(B)/lib/libgsock.so
$(B)/lib/libgsock-store.so: tools/toolkit/store/gsock-store.sym $(B)/lib/libgsock-toolkit.so
$(B)/lib/libgsock-experimental.so: tools/toolkit/experimental/gsock-experimental.sym \
	$(B)/lib/libgsock-toolkit.so
# The number 0 in a soname says that the library promises no ABI.
abi-gsock-experimental := 0
libs-gsock-store = $(SQLITE_LIBS)
libs-gsock-experimental = $(SODIUM_LIBS)

$(archives): $(lib_obj) $(toolkit_obj) $(store_obj) $(experimental_obj)
	@rm -f $@
	$(AR) rcs $@ $^

toolkit_headers := $(basename $(notdir $(wildcard tools/toolkit/include/gsock/*.h)))
# $(call page_of,HEADER): the manual page of a header, which usually has the header's name.
page-loop := gsock-toolkit
page-client := gsock-replica
page_of = $(or $(page-$(1)),gsock-$(1))

install-lib: install-toolkit
install-toolkit: lib
	$(call install_library,gsock-toolkit,tools/toolkit/lib)
	$(call install_library,gsock-store,tools/toolkit/store)
	$(call install_library,gsock-experimental,tools/toolkit/experimental)
	install -D -m 644 -t $(dest)/include/gsock tools/toolkit/include/gsock/*.h
	$(call install_man,tools/toolkit/man/*.[37])
	@$(foreach name,$(toolkit_headers), \
		$(call install_man_links,tools/toolkit/include/gsock/$(name).h,$(call page_of,$(name)));)
	install -D -m 644 -t $(dest)/share/gsock/flow $(flow_std)
