# SPDX-License-Identifier: GPL-2.0
# gsock-lab. It runs from this tree, and makes these files itself when it starts.
.PHONY: lab play

lab: | $(B)/deps-lab.stamp ## prepare tools/lab/gsock-lab, which runs your programs on a cluster
	+@tools/lab/gsock-lab env >/dev/null
	@echo 'The lab is ready. To use it in this shell: eval "$$($(CURDIR)/tools/lab/gsock-lab env)"'
play: | $(B)/deps-lab.stamp ## get a prompt on each of three nodes of gsock-lab
	+@tools/lab/gsock-lab

# The virtiofsd of Debian 12 needs root. That of Debian 13 does not, and with its own
# libraries it runs on both.
$(B)/lab/virtiofsd: | $(guest_deps)
	@$(archive) trixie unpack $@.new virtiofsd libc6 libcap-ng0 libgcc-s1 libseccomp2
	@mv $@.new $@

# A private installation, which programs use both in the lab and on the host. The guest
# cannot write Python's bytecode there.
lab_prefix := $(abspath $(B))/lab/usr
$(B)/lab/installed: $(commands) $(libraries:%=$(B)/lib/lib%.so) \
		$(static_libs) $(manual_pages) $(wildcard tools/python/gsock/*.py)
	@$(MAKE) -s install private_install=yes DESTDIR= PREFIX=$(lab_prefix) \
		LIBDIR=$(lab_prefix)/lib PYTHONDIR=$(lab_prefix)/python
	@/usr/bin/python3 -m compileall -q $(lab_prefix)/python
	@install -m 644 -t $(lab_prefix)/share/man/man1 tools/lab/man/gsock-lab.1
	@ln -sfr tools/lab/gsock-lab $(lab_prefix)/bin
	@touch $@
