# SPDX-License-Identifier: GPL-2.0
# A program that runs on libraries whose structures have grown.

# The headers of an imagined later release, and the libraries as built with them.
$(B)/abi/include/stamp: selftests/abi/grow.awk \
		$(wildcard libgsock/include/*.h libgsock/include/*/*.h \
		tools/toolkit/include/*/*.h uapi/linux/*.h)
	@mkdir -p $(@D)/gsock $(@D)/linux
	@for h in $(filter %.h,$^); do name=$${h#uapi/}; \
		awk -f $< $$h >$(@D)/$${name#*/include/} || exit; done
	@touch $@
$(eval $(call compile_rule,$(B)/obj/grown, \
	@$$(CC) -w -fPIC -I$(B)/abi/include $(KIT_CFLAGS) $$(NL_CFLAGS),$(B)/abi/include/stamp))

grown := $(B)/abi/grown
grown_libs := $(grown)/libgsock.so.1 $(grown)/libgsock-toolkit.so.1 $(grown)/libgsock-store.so.1
$(grown)/libgsock.so.1: libgsock/core/gsock.sym $(call objects,$(B)/obj/grown,$(lib_src))
$(grown)/libgsock-toolkit.so.1: tools/toolkit/lib/gsock-toolkit.sym $(grown)/libgsock.so.1 \
	$(call objects,$(B)/obj/grown,$(toolkit_src))
$(grown)/libgsock-store.so.1: tools/toolkit/store/gsock-store.sym $(grown)/libgsock-toolkit.so.1 \
	$(call objects,$(B)/obj/grown,$(store_src))
$(grown_libs): $(grown)/lib%.so.1:
	@mkdir -p $(@D)
	@$(CC) -shared -Wl,-soname,$(@F),--version-script=$(filter %.sym,$^) \
		$(filter %.o,$^) $(filter %.so.1,$^) $(libs-$*) -o $@

# The program knows only today's headers and libraries.
old_program_obj := $(B)/obj/net/selftests/abi/old_program.o
$(old_program_obj): NET_EXTRA := $(KIT_INC) -Ilibgsock
$(old_program_obj): | $(B)/linux/stamp
$(B)/abi/old_program: $(old_program_obj) $(libraries:%=$(B)/lib/lib%.so) | $(grown_libs)
	@$(CC) -Wl,--as-needed $^ -o $@
