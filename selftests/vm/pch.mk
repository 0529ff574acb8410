# SPDX-License-Identifier: GPL-2.0
# Appended to Kbuild when the module is built for the tests. Halves the time of
# that build, most of which goes into parsing the same kernel headers for each file.
#
# A precompiled header hides a missing #include. Sparse does not read it, and
# reports the undeclared names.

pch-objs := $(addprefix $(obj)/,$(gsock-y))
pch-engine-objs := $(filter $(obj)/kmod/engine/%,$(pch-objs))
pch-glue-objs := $(filter-out $(pch-engine-objs),$(pch-objs))
pch-engine := gpe_env.h
pch-glue := linux/module.h net/sock.h net/netns/generic.h

# gcc uses a precompiled header only as the first include, and these flags come
# before the kernel's own -include options.
$(pch-engine-objs): private NOSTDINC_FLAGS += -Winvalid-pch -include $(obj)/pch-engine.h
$(pch-glue-objs): private NOSTDINC_FLAGS += -Winvalid-pch -include $(obj)/pch-glue.h
$(pch-engine-objs): $(obj)/pch-engine.h.gch
$(pch-glue-objs): $(obj)/pch-glue.h.gch

# The kernel includes compiler-version.h again, which refuses a second inclusion.
$(obj)/pch-engine.h $(obj)/pch-glue.h:
	$(Q)echo '#undef __LINUX_COMPILER_VERSION_H' >$@

# The flags have to be those of the module's objects.
pch-gch := $(obj)/pch-engine.h.gch $(obj)/pch-glue.h.gch
$(pch-gch): private part-of-module := y
$(pch-gch): private is-kernel-object := y
$(pch-gch): private modname := gsock
$(pch-gch) $(pch-objs): private basename_flags := -DKBUILD_BASENAME=KBUILD_MODNAME
quiet_cmd_pch = PCH     $@
      cmd_pch = $(CC) $(c_flags) $(addprefix -include ,$(pch-$*)) -x c-header -o $@ $<
$(pch-gch): $(obj)/pch-%.h.gch: $(obj)/pch-%.h FORCE
	$(call if_changed_dep,pch)
targets += $(notdir $(pch-gch))

# W=1 starts kernel-doc for each file. Start it once, for all that have changed.
$(pch-objs): private cmd_checkdoc :=
$(obj)/kernel-doc.stamp: $(pch-objs:.o=.c)
	$(Q)$(subst $<,$?,$(cmd_checkdoc))
	$(Q)touch $@
always-y += kernel-doc.stamp
