#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# style.sh [checkpatch|hints]: static checks of the sources. Prints TAP. An argument selects one of
# the two slow checks instead: checkpatch, or the analysis of each script together with the files
# that it sources, which ShellCheck needs for its hints.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
shopt -s nullglob globstar

c_files=(kmod/**/*.[ch] uapi/**/*.h libgsock/**/*.[ch] tools/**/*.[ch] selftests/**/*.[ch])
py_files=(tools/python/*/*.py tools/**/*.py selftests/**/*.py)

spdx() {
	local f bad=0
	for f in "${c_files[@]}" "${py_files[@]}" selftests/**/*.sh tools/**/*.{sh,lua} Makefile Kbuild \
		{kmod,libgsock,tools,selftests}/**/*.{mk,go}; do
		head -n 2 "$f" | grep -q 'SPDX-License-Identifier' || {
			echo "$f: no SPDX line"
			bad=1
		}
	done
	return "$bad"
}

# scripts [hints]
scripts() {
	local ignored=SC2317,SC2001
	local files=(selftests/**/*.sh tools/**/*.sh .ci/run tools/toolkit/failover/gsock-failover{,-generator}
		tools/lab/gsock-lab tools/packaging/debian/*.{postinst,prerm,postrm})

	if [ "${1-}" = hints ]; then
		shellcheck -x -e "$ignored" "${files[@]}"
		return
	fi
	# A file on its own seems to have variables that are unused or never assigned, and the
	# hints on quoting and style are wrong for the variables of a library.
	printf '%s\n' "${files[@]}" | xargs -n 1 shellcheck -S warning -e "$ignored,SC2034,SC2154"
}

# Releases of clang-format disagree, so the tree follows one that Debian 12 and 13 both have.
format() {
	printf '%s\n' {kmod,libgsock,tools,selftests}/**/*.[ch] |
		grep -vxFf selftests/static/unformatted.txt |
		xargs clang-format-22 --dry-run -Werror 2>&1 |
		sed -n 's/: error: .*/: not formatted; run clang-format-22 -i on this file/p' |
		sort -u -t : -k 1,1
	return "${PIPESTATUS[2]}"
}

# A new file must not inherit the exemption of one that has gone.
exempt_files_exist() { grep -v '^#' selftests/static/unformatted.txt | xargs ls >/dev/null; }

rust_format() {
	/usr/bin/rustfmt --check --edition 2021 --config-path tools/rust {tools,selftests}/**/*.rs
}

pyflakes() {
	pyflakes3 "${py_files[@]}"
}

# Ignored checkpatch types: FILE_PATH_CHANGES and LINUX_VERSION_CODE apply to in-tree
# patches. Most others are deliberate style choices: a line may end with an open
# parenthesis, and X-macros cannot be parenthesized. Fields are documented in the
# kernel-doc of their structure (UNCOMMENTED_DEFINITION). BRACKET_SPACE and
# CONSTANT_COMPARISON misparse X-macros and static_assert.
patch() {
	# In a Git tree, checkpatch leaves a cache file in the current directory.
	GIT_DIR=build/no-git perl build/linux/scripts/checkpatch.pl --no-tree --strict --terse -q \
		--show-types --no-summary --ignore \
		FILE_PATH_CHANGES,LINUX_VERSION_CODE,OPEN_ENDED_LINE,PARENTHESIS_ALIGNMENT,COMPLEX_MACRO,MACRO_ARG_REUSE,MULTISTATEMENT_MACRO_USE_DO_WHILE,TRAILING_STATEMENTS,SPDX_LICENSE_TAG,CAMELCASE,MACRO_ARG_PRECEDENCE,PREFER_KERNEL_TYPES,CONST_STRUCT,SPLIT_STRING,LONG_LINE_COMMENT,UNCOMMENTED_DEFINITION,UNNECESSARY_PARENTHESES,TYPO_SPELLING,BRACKET_SPACE,CONSTANT_COMPARISON \
		-f kmod/**/*.[ch]
}

# The manual pages must format without any warning.
manuals() {
	local out
	out=$(groff -ww -man -Tutf8 -z kmod/docs/*.7 build/man/*.3 tools/**/*.[1378] 2>&1)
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
		tools/{common,gsockctl}/**/*.c | cut -d '"' -f 2 | sort -u)
	return "$bad"
}

# So is each counter.
counter_names() {
	local name text bad=0
	text=$(sed -n '/^\.SH COUNTERS/,/^\.SH JSON/p' tools/gsockctl/gsockctl.8)
	while read -r name; do
		[[ $name == hb_late_* ]] || grep -qw "$name" <<<"$text" || {
			echo "tools/gsockctl/gsockctl.8: the counter $name is missing"
			bad=1
		}
	done < <(grep -E '^.X\(' kmod/engine/gpe_stats.h | cut -d '"' -f 2)
	return "$bad"
}

# packets.rst describes the version of the packets that the engine sends.
packet_version() {
	local is
	is=$(awk '$2 == "GPE_VERSION_MAX" { print $3 }' kmod/engine/gpe_limits.h)
	grep -q " version, $is\$" kmod/docs/packets.rst ||
		{ echo "packets.rst does not describe version $is"; return 1; }
}

# A reboot undoes these commands. The two overrides for a failed disk are meant to end then.
# A lower bootstrap-expect must not outlast the first start; the record that it forms does.
lasting_remedies() {
	local commands='(peer|bearer|key|access) (add|del|use)|node set [a-z-]+'

	! cat tools/gsockctl/diagnose/*.[ch] | tr -d '\n' | sed 's/"[[:space:]\\]*"//g' |
		grep -oE "gsockctl ($commands)" |
		grep -vE 'set (standalone|epoch-limit|bootstrap-expect)$'
}

# MIN() and MAX() evaluate an argument twice. If the clock advances in between,
# MAX(deadline - now(), 0) can be negative, and poll() then waits for ever.
no_clock_in_min_or_max() {
	! grep -HzoP '\b(MIN|MAX)\([^;{]*now(_[a-z]+)?\(.*' {libgsock,tools}/**/*.[ch] |
		tr '\0' '\n' | grep .
}

case ${1-} in
checkpatch) check 'checkpatch --strict' patch ;;&
hints) check 'shellcheck has no hint' scripts hints ;;&
?*) finish ;;
esac

check 'every source has an SPDX line' spdx
check 'files include and call only what they may' selftests/static/includes.sh
check 'the documents name only identifiers and files that exist' selftests/static/references.sh
check 'the table of protocol.rst lists each rule' selftests/static/rules.py
check 'each published program is tested through a partition' selftests/static/published.sh
check 'group-examples(7) shows the recipes as they are' env -C tools/examples \
	python3 ../../selftests/lab/follow_tutorial.py ../../kmod/docs/group-examples.7 listings
check 'the documents name only goals and tests that exist' selftests/static/goals.py
check 'the C sources are formatted' format
check 'unformatted.txt names only files that exist' exempt_files_exist
check 'the Rust sources are formatted' rust_format
check 'no argument of MIN() or MAX() reads the clock' no_clock_in_min_or_max
check 'shellcheck' scripts
check 'pyflakes' pyflakes
check 'groff has no warning about the manual pages' manuals
check 'packets.rst describes this version of the packets' packet_version
check 'the patch of the upgrade test applies' \
	command patch --dry-run -s -f -F0 -p1 -i selftests/vm/next_version.patch
check 'so does that of the store' \
	command patch --dry-run -s -f -F0 -p1 -i selftests/vm/next_store.patch
check 'the remedies of gsockctl status outlast a reboot' lasting_remedies
check 'gsockctl(8) documents every JSON key' json_names
check 'gsockctl(8) documents every counter' counter_names
finish
