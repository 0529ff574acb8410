# SPDX-License-Identifier: GPL-2.0
# The release archive and the Debian packages.
.PHONY: dist deb install-module-source

dist_archive := $(B)/dist/gsock-$(VERSION).tar.gz
dist: ## make a reproducible archive of the sources in build/dist
	@rm -rf $(B)/dist && mkdir -p $(B)/dist
	@tools/packaging/dist.sh gsock-$(VERSION) $(SOURCE_DATE_EPOCH) >$(dist_archive).new
	@mv $(dist_archive).new $(dist_archive)
	@sha256sum $(dist_archive)

# For the package gsock-dkms. dh_dkms adds dkms.conf.
install-module-source:
	install -d $(dest)/src/gsock-$(VERSION)
	cp --parents $(kmod_files) $(dest)/src/gsock-$(VERSION)

# Before a release, the version sorts below it and grows with each commit.
DEB_VERSION ?= $(VERSION)$(if $(shell grep -F ' $(VERSION) (unreleased)' CHANGELOG.md),~$(shell \
	date -u -d @$(SOURCE_DATE_EPOCH) +%Y%m%d.%H%M%S))
# A plain `tools` would name the phony target, and the packages would never be up to date.
deb_inputs := Makefile Kbuild COPYING $(wildcard *.md) \
	$(shell find kmod libgsock tools/. uapi ! -name '*.pyc' ! -name __pycache__)

deb: $(B)/deb/build.log ## build the Debian packages in build/deb
$(B)/deb/build.log: $(deb_inputs) | $(B)/deps-build.stamp $(B)/deps-deb.stamp
	@MAKEFLAGS= MAKELEVEL= tools/packaging/deb.sh $(DEB_VERSION) $(SOURCE_DATE_EPOCH) $(@D)
