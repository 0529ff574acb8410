# SPDX-License-Identifier: GPL-2.0
# The manual. Its sources are collected in $(B)/manual/src under their paths in the tree, so
# that a relative link in README.md works in both places. index.rst is moved to the top.
.PHONY: html

SPHINX ?= /usr/bin/python3 -B -m sphinx
# The kernel's script. Name that of any kernel tree to avoid the download.
KERNEL_DOC ?= $(B)/manual/kernel-doc

manual_src := $(B)/manual/src
manual_texts := $(wildcard *.md COPYING */docs/*.rst kmod/docs/protocol/*.rst */docs/*.svg \
	tools/examples/*.* tools/go/example_test.go)
manual_pages := $(lib_pages) $(wildcard kmod/docs/*.7 tools/toolkit/man/*.[37] \
	tools/*/man/*.1 tools/toolkit/*/man/*.1 tools/*/*.8 tools/*/*/*.8)
manual_headers := $(wildcard libgsock/include/gsock/*.h tools/toolkit/include/gsock/*.h) \
	uapi/linux/group_netlink.h
manual_includes := uapi/linux/group.h uapi/linux/group_diag.h

html: $(B)/html/index.html ## build the manual, build/html/index.html

# Sphinx warns only about the files that it reads, so it always begins afresh.
$(B)/html/index.html: $(manual_texts) $(manual_pages) $(manual_headers) $(manual_includes) \
		$(wildcard tools/docs/* tools/python/gsock/*.py) $(KERNEL_DOC) \
		| $(B)/deps-html.stamp
	@rm -rf $(manual_src) $(B)/manual/doctrees $(@D)
	@mkdir -p $(manual_src)/{man,c}
	@cp --parents $(manual_texts) $(manual_headers) $(manual_includes) $(manual_src)
	@mv $(manual_src)/tools/docs/index.rst $(manual_src)
	@for page in $(manual_pages); do cp $$page $(manual_src)/man/$${page##*/}.man; done
	@for header in $(manual_headers); do \
		tools/docs/header.sh $(KERNEL_DOC) $$header \
			>$(manual_src)/c/$$(basename $$header .h).rst || exit; done
	@$(SPHINX) -q -W --keep-going -c tools/docs -D version=$(VERSION) -D release=$(VERSION) \
		-d $(B)/manual/doctrees $(manual_src) $(@D)
	@echo 'The manual is in $@'

$(B)/manual/kernel-doc: | $(B)/deps-html.stamp
	@$(unpack_packages) $@.new linux-kbuild-6.1
	@mv $@.new/usr/lib/linux-kbuild-6.1/scripts/kernel-doc $@
	@rm -r $@.new
