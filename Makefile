# SPDX-License-Identifier: GPL-2.0
# `make help` lists the targets. The rules of each part are in its build.mk.
SHELL := /bin/bash
.DELETE_ON_ERROR:
MAKEFLAGS += --no-builtin-rules
# Use all CPUs unless -j is given. `clean` must not race with other goals.
ifeq ($(MAKELEVEL),0)
MAKEFLAGS += -j$(shell nproc)
endif
ifneq ($(filter clean,$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif

# The release. It is stated in the module, which DKMS builds without this file.
VERSION := $(shell sed -n 's/^MODULE_VERSION("\(.*\)");$$/\1/p' kmod/main.c)
# The time of the last commit; a release archive has the time of its change log.
SOURCE_DATE_EPOCH ?= $(shell git --git-dir=.git log -1 --format=%ct 2>/dev/null || \
	date -r CHANGELOG.md +%s)
PREFIX ?= /usr
# Not every shell expands the tilde of PREFIX=~/.local.
override PREFIX := $(patsubst ~/%,$(HOME)/%,$(PREFIX))
# An installation in the home directory, or by a user who cannot write /etc, is private. It
# omits what only root can use: the files in /etc, the systemd units, and the linker's cache.
in_home := $(filter $(or $(HOME:%/=%),/nonexistent)/%,$(PREFIX)/)
unprivileged := $(if $(DESTDIR),,$(shell [ -w /etc ] || echo yes))
private_install := $(in_home)$(unprivileged)
ifneq ($(private_install),)
LIBDIR ?= $(PREFIX)/lib
else ifneq ($(wildcard /etc/debian_version),)
LIBDIR ?= $(PREFIX)/lib/$(shell $(CC) -print-multiarch)
else
LIBDIR ?= $(abspath $(PREFIX)/lib/$(shell $(CC) -print-multi-os-directory))
endif
PYTHONDIR ?= $(shell tools/packaging/pythondir.sh $(PREFIX))
CFLAGS ?= -O2 -g
# WERROR=1 is for developers: a warning of a newer compiler must not stop a user's build.
werror := $(if $(WERROR),-Werror)
# User space is C23, for GCC 16. The Debian packages and the lab's image must be built with the
# distribution's compiler, so they lower GCC_MIN. GCC 12 and 13 know only a draft of C23. The
# module has the compiler and the standard of its kernel.
GCC_MIN ?= 16
c_standard := $(if $(filter 12 13,$(GCC_MIN)),gnu2x,gnu23)
WARN := -Wall -Wextra $(werror) -std=$(c_standard)
# The compiler for libFuzzer, for the toolkit's simulator and for the 32-bit test.
export CLANG ?= clang-22
# The output directory, and the root of the installation.
B := build
dest = $(DESTDIR)$(PREFIX)

# Neither kbuild nor these rules quote paths. The shell would split one that has a blank,
# and `make uninstall` would then remove another directory.
special_characters := ; & | * ? ' " ` $$ < > [ :
is_unsafe = $(strip $(word 2,x$(1)x) $(foreach c,$(special_characters),$(findstring $(c),$(1))))
$(foreach path,CURDIR B PREFIX DESTDIR LIBDIR,$(if $(call is_unsafe,$($(path))), \
	$(error The path "$($(path))" has a blank or a character that is special to the shell; \
	use another directory)))

# $(call install_man,PAGES): install manual pages, with the date and the release.
install_man = for f in $(1); do \
	sed -E 's/^\.TH [^ ]+ [0-9]/& $(shell date -u -d @$(SOURCE_DATE_EPOCH) +%F) "gsock $(VERSION)"/' $$f | \
	install -D -m 644 /dev/stdin $(dest)/share/man/man$${f\#\#*.}/$${f\#\#*/} || exit; done

# $(call install_man_links,HEADER,PAGE): make each function of HEADER a name of PAGE(3).
install_man_links = for f in $$(sed -nE '/^typedef/d; s/^([a-z].*[ *])?(gsock_\w+)\(.*/\2/p' $(1)); do \
	ln -sf $(2).3 $(dest)/share/man/man3/$$f.3 || exit; done

.PHONY: all install uninstall deps clean help FORCE

all: module lib tools ## build the module, the libraries and the commands (parts: module lib tools)

install: install-lib install-tools install-docs ## install all but the module and gsock-etcd; PREFIX= LIBDIR= DESTDIR=
ifeq ($(DESTDIR)$(private_install),)
	ldconfig
endif

# A scratch installation yields the list of files. Modified files in /etc are kept.
uninstall: scratch := $(abspath $(B))/uninstall
uninstall: ## undo install, install-corosync, install-etcd and dkms-install
	@rm -rf $(scratch)
	+@$(MAKE) -s install $(if $(wildcard $(dest)/bin/gsock-etcd),install-etcd) \
		$(if $(wildcard $(dest)/sbin/gsock-corosync),install-corosync) \
		DESTDIR=$(scratch) private_install='$(private_install)'
	@[ -n '$(DESTDIR)$(private_install)' ] || { tools/packaging/dkms.sh remove && \
		{ ! command -v systemctl >/dev/null || systemctl -q disable gsock; }; }
	@[ -e $(dest)/bin/gsockctl ] || echo 'gsockctl is not installed in $(dest); is PREFIX right?' >&2
	@cd $(scratch) && find . ! -type d | while read -r f; do \
		[[ $$f != ./etc/* ]] || cmp -s $$f "$(abspath $(DESTDIR))/$$f" || continue; \
		rm -f "$(abspath $(DESTDIR))/$$f"; \
	done
	@cd $(scratch) && find . -depth -type d -path '*/gsock*' | while read -r d; do \
		rmdir "$(abspath $(DESTDIR))/$$d" 2>/dev/null || true; \
	done
	@$(if $(PYTHONDIR),rm -rf "$(DESTDIR)$(PYTHONDIR)/gsock")
	@rm -r $(scratch)

# ---- packages ----

# Only these goals install packages, each those of one set of packages.sh. Any other goal
# fails and names the missing ones.
packages-dkms-install := dkms
packages-etcd := etcd
packages-deb := deb
packages-html := html
packages-demo := guest
packages-demo-pacemaker := guest corosync
packages-demo-patroni := guest etcd
packages-lab := lab
packages-play := lab
packages-deps := test
packages-check := check
packages-check-full := test
packages-check-all := test-all
packages-check-distros := chroot
$(foreach goal,bench bench-compare bench-socket bench-kit bench-store,$(eval packages-$(goal) := bench))
# A test of check-all that needs a further set has the goal deps-SET among its prerequisites.
further_sets := arm64 bench chroot lint machines
$(foreach set,$(further_sets),$(eval packages-deps-$(set) := $(set)))
goal_packages := $(strip $(foreach goal,$(MAKECMDGOALS),$(packages-$(goal))))

# One step installs all that the goals need, so the user sees one command. It runs even on
# a built tree, since a package may have been removed.
.PHONY: goal-packages
goal-packages:
	@$(if $(goal_packages),tools/packaging/packages.sh install $(goal_packages))

# The packages of a set are present. Use as an order-only prerequisite.
$(B)/deps-%.stamp: tools/packaging/packages.sh | $(if $(goal_packages),goal-packages)
	@mkdir -p $(@D)
	@tools/packaging/packages.sh check $*
	@touch $@
.PRECIOUS: $(B)/deps-%.stamp

deps: goal-packages ## install the Debian packages for building and for check-full
$(further_sets:%=deps-%): goal-packages

# ---- user-space objects ----

# Name a compiler that is too old, before it fails in a less obvious way. Only a recipe that
# compiles has this check, so installing a built tree needs no GCC_MIN. The version is read once.
cc_version = $(eval cc_version := $$(shell $(CC) -dumpversion))$(cc_version)
check_compiler = [ $(firstword $(subst ., ,$(cc_version))) -ge $(GCC_MIN) ] || { \
	echo "$(CC) has version $(cc_version), but GCC $(GCC_MIN) or later is needed. Select one with CC=," \
		"or add GCC_MIN=12 to build with the compiler of Debian 12 or 13." >&2; exit 1; }

# $(call objects,DIR,SOURCES): the objects of SOURCES under DIR.
objects = $(patsubst %.c,$(1)/%.o,$(2))

# $(eval $(call compile_rule,DIR,COMMAND,ORDER_ONLY)): compile any source into DIR
# with COMMAND, and track the headers that it includes.
define compile_rule
$(1)/%.o: %.c | $(B)/deps-build.stamp $(3)
	@$$(check_compiler)
	@mkdir -p $$(@D)
	$(2) -MMD -MP -c $$< -o $$@
-include $(shell find $(1) -name '*.d' 2>/dev/null)
endef

include kmod/build.mk libgsock/build.mk tools/build.mk tools/gateways/etcd/build.mk tools/gateways/corosync/build.mk \
	tools/packaging/build.mk selftests/build.mk tools/docs/build.mk tools/lab/build.mk

clean: ## remove build/, including the downloaded kernels
	rm -rf $(B)

# A target is described by a comment with two hash signs on its line.
help:
	@awk -F ' ## ' '/^[a-z]/ && NF == 2 && sub(/:.*/, "", $$1) { printf "make %-17s %s\n", $$1, $$2 }' \
		$(filter-out %.d,$(MAKEFILE_LIST))
