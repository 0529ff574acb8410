#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks the sources without running them. Prints TAP.
# static/style.sh quick: without checkpatch, which takes twice as long as all the rest.
set -u
cd "$(dirname "$0")/../.." || exit
n=0 failed=0
shopt -s nullglob globstar

step() {
	local name=$1 out
	shift
	n=$((n + 1))
	if out=$("$@" 2>&1); then
		echo "ok $n - $name"
	else
		failed=1
		printf '%s\n' "$out" | head -n 40 | sed 's/^/# /'
		echo "not ok $n - $name"
	fi
}

c_files=(kmod/**/*.[ch] uapi/**/*.h libgsock/**/*.[ch] tools/**/*.[ch] selftests/**/*.[ch])
py_files=(libgsock/python/*.py selftests/**/*.py)

spdx() {
	local f bad=0
	for f in "${c_files[@]}" "${py_files[@]}" selftests/**/*.sh tools/*/*.sh Makefile Kbuild \
		{kmod,libgsock,tools,selftests}/**/*.mk; do
		head -n 2 "$f" | grep -q 'SPDX-License-Identifier' || {
			echo "$f: no SPDX line"
			bad=1
		}
	done
	return "$bad"
}

long_files() {
	wc -l "${c_files[@]}" "${py_files[@]}" selftests/**/*.sh | awk '$2 != "total" && $1 > 1000 { print; bad = 1 } END { exit bad }'
}

scripts() {
	shellcheck -x -e SC2317,SC2001 selftests/**/*.sh tools/*/*.sh .ci/run
}

pyflakes() {
	pyflakes3 "${py_files[@]}"
}

# Warnings of checkpatch that are off: FILE_PATH_CHANGES and LINUX_VERSION_CODE
# are meant for patches to the kernel. Most others are questions of style that
# this tree answers in another way: a line may end with an open parenthesis, so
# that names stay whole, and X-macros cannot be put into parentheses. Fields are
# described in the kernel-doc of their structure (UNCOMMENTED_DEFINITION).
# BRACKET_SPACE and CONSTANT_COMPARISON misread X-macros and static_assert.
patch() {
	perl build/linux/scripts/checkpatch.pl --no-tree --strict --terse -q \
		--show-types --no-summary --ignore \
		FILE_PATH_CHANGES,LINUX_VERSION_CODE,OPEN_ENDED_LINE,PARENTHESIS_ALIGNMENT,COMPLEX_MACRO,MACRO_ARG_REUSE,MULTISTATEMENT_MACRO_USE_DO_WHILE,TRAILING_STATEMENTS,SPDX_LICENSE_TAG,CAMELCASE,MACRO_ARG_PRECEDENCE,PREFER_KERNEL_TYPES,CONST_STRUCT,SPLIT_STRING,LONG_LINE_COMMENT,UNCOMMENTED_DEFINITION,UNNECESSARY_PARENTHESES,TYPO_SPELLING,BRACKET_SPACE,CONSTANT_COMPARISON \
		-f kmod/**/*.[ch]
}

# All warnings of groff are on, and no page may cause one.
manuals() {
	local out
	out=$(groff -ww -man -Tutf8 -z kmod/docs/*.7 libgsock/man/*.3 tools/*/*.8 2>&1)
	[ -z "$out" ] || { echo "$out"; return 1; }
}

# Each name in the JSON that gsockctl prints is explained in its manual page.
json_names() {
	local name text bad=0
	text=$(sed -n '/^\.SH JSON/,/^\.SH EXIT/p' tools/gsockctl/gsockctl.8)
	while read -r name; do
		grep -qw "$name" <<<"$text" || {
			echo "tools/gsockctl/gsockctl.8: JSON has \"$name\""
			bad=1
		}
	done < <(grep -ohE '(\{ "[a-z_]+", GSOCK_A_[A-Z_]+, FIELD|\(obj, "[a-z_]+")' \
		tools/gsockctl/**/*.c | cut -d '"' -f 2 | sort -u)
	return "$bad"
}

# packets.rst describes the version of the packets that the engine sends.
packet_version() {
	local is
	is=$(awk '$2 == "GPE_VERSION" { print $3 }' kmod/engine/gpe_limits.h)
	grep -q " version, $is\$" kmod/docs/packets.rst ||
		{ echo "packets.rst does not describe version $is"; return 1; }
}

step 'every source has an SPDX line' spdx
step 'no file is longer than 1,000 lines' long_files
step 'files include and call only what they may' selftests/static/includes.sh
step 'shellcheck' scripts
step 'pyflakes' pyflakes
[ "${1-}" = quick ] || step 'checkpatch --strict' patch
step 'groff has no warning about the manual pages' manuals
step 'packets.rst describes this version of the packets' packet_version
step 'the manual of gsockctl names all that its JSON has' json_names
exit $failed
