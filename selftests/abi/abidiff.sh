#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Compares the ABI of the stable libraries with their records, *.abi in libgsock. Prints TAP.
#
#	abidiff.sh [update]
#
# The debug information of a library also describes its private structures and those of the
# C library, which differ between builds and systems. So abidiff examines a stub instead. It
# has the library's soname and version script, and an empty function for each prototype of the
# public headers. static/symbols.sh checks that the real library exports the same functions.
# abidiff does not see macros, so the values of the constants are recorded as text.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
export LC_ALL=C

[ "$(getconf LONG_BIT)" = 64 ] || skip_all 'the ABI is recorded for 64-bit systems'

declare -A folder=([gsock]=core [gsock-toolkit]=toolkit [gsock-store]=store)
declare -A headers=(
	[gsock]='gsock.h'
	[gsock-toolkit]='gsock/loop.h gsock/lock.h gsock/service.h gsock/client.h gsock/kv.h'
	[gsock-store]='gsock/replica.h gsock/commit.h'
)

# The stub is compiled with a copy of the headers, in which FILE is opaque.
copy_headers() {
	rm -rf "$tmp/include"
	cp -r libgsock/include "$tmp" && cp -r uapi/linux "$tmp/include" &&
		echo 'typedef struct _IO_FILE FILE;' >"$tmp/include/stdio.h"
}

# ccache does not keep the output of -aux-info.
compile() { CCACHE_DISABLE=1 gcc -std=gnu2x -I"$tmp/include" "$@"; }

# shellcheck disable=SC2048,SC2086 # The arguments are lists.
include() { printf '#include <%s>\n' $*; }

# describe LIBRARY: write the ABI, without any path, to $tmp/LIBRARY.abi.
describe() {
	include "${headers[$1]}" >"$tmp/stub.c"
	compile -fsyntax-only -aux-info "$tmp/prototypes" "$tmp/stub.c" || return
	grep -E "/include/(${headers[$1]// /|}):" "$tmp/prototypes" | sed 's/;$/ {}/' >>"$tmp/stub.c"

	compile -w -g -shared -fPIC "$tmp/stub.c" -o "$tmp/stub.so" \
		-Wl,-soname,"$(readlink "build/lib/lib$1.so")" \
		-Wl,--version-script="libgsock/${folder[$1]}/$1.sym" || return
	abidw --no-corpus-path --no-comp-dir-path --no-show-locs --short-locs --no-architecture \
		--no-elf-needed --type-id-style hash --out-file "$tmp/$1.abi" "$tmp/stub.so"
}

# Print the name and value of each enumerator, and of each macro that stands for a number.
constants() {
	local name='(GSOCK|GROUP)_[A-Z0-9_]+'

	include "${headers[@]}" >"$tmp/constants.c"
	{
		compile -E -P "$tmp/constants.c" | grep -owE "$name"
		compile -E -dM "$tmp/constants.c" | sed -nE "s/^#define ($name) [^\"]+\$/\1/p"
	} | sort -u | sed 's/.*/__builtin_printf("& %ld\\n", (long)(&));/' >"$tmp/statements"

	echo "int main(void) { $(cat "$tmp/statements") }" >>"$tmp/constants.c"
	compile "$tmp/constants.c" -o "$tmp/constants" && "$tmp/constants"
}

# unchanged LIBRARY|constants: even an addition must be recorded, or its removal would go
# unnoticed.
unchanged() {
	if [ "$1" = constants ]; then
		constants | diff libgsock/constants.abi - && return
	else
		describe "$1" || return
		abidiff --harmless "libgsock/${folder[$1]}/$1.abi" "$tmp/$1.abi" && return
	fi
	echo "If this change is intended, run '$0 update'; see kmod/docs/stability.rst."
	return 1
}

# notices RECORD HEADER SED-SCRIPT PATTERN: the comparison must report this edit of a header.
notices() {
	copy_headers && sed -i "$3" "$tmp/include/$2" && says 1 "$4" unchanged "$1"
}

# A later field would take the place of padding, which older programs have not cleared.
no_tail_padding() {
	local tag last tags

	tags=$(cat "$tmp"/include/{.,gsock}/*.h | grep -B 1 -P '^\tuint32_t size;' |
		sed -n 's/^struct \(.*\) {$/\1/p')
	[ -n "$tags" ] || return

	include "${headers[@]}" >"$tmp/padding.c"
	for tag in $tags; do
		# A field is "TYPE NAME;" or "TYPE (*NAME)(...);".
		last=$(cat "$tmp"/include/{.,gsock}/*.h | sed -n "/^struct $tag {/,/^};/p" |
			grep -oP '^\t\w[^(]*?\K(\(\*\K\w+|\w+(?=;))' | tail -n 1)
		echo "_Static_assert(sizeof(struct $tag) == offsetof(struct $tag, $last) +
			sizeof(((struct $tag *)0)->$last), \"$tag ends in padding\");"
	done >>"$tmp/padding.c"
	compile -fsyntax-only "$tmp/padding.c"
}

copy_headers || exit
if [ "${1-}" = update ]; then
	for library in "${!folder[@]}"; do
		describe "$library" && cp "$tmp/$library.abi" "libgsock/${folder[$library]}" || exit
	done
	constants >libgsock/constants.abi
	exit
fi

for library in gsock gsock-toolkit gsock-store; do
	check "lib$library has the recorded ABI" unchanged "$library"
done
check 'the constants have the recorded values' unchanged constants
check 'the records name no directory' no grep "path='[^']*/" libgsock/*/*.abi
check 'no structure with a size ends in padding' no_tail_padding
sed -i 's/^\tconst char \*value;$/&\n\tchar last;/' \
	"$tmp/include/gsock/lock.h"
check 'the check notices such padding' says 1 'gsock_lock_spec ends in padding' no_tail_padding

check 'abidiff notices a field of the socket that has moved' \
	notices gsock linux/group.h 's/^struct group_member {/& __u64 first;/' group_member
check 'abidiff notices a callback with other parameters' \
	notices gsock-store gsock/replica.h 's/(\*durable)(void \*arg,/& int,/' durable
check 'the check notices another value of a constant' \
	notices constants gsock/loop.h 's/\(define GSOCK_LOOP_SECURE\) 1/\1 2/' GSOCK_LOOP_SECURE
check 'abidiff notices a function that is gone' \
	notices gsock-toolkit gsock/loop.h '/^int gsock_loop_fd/d' gsock_loop_fd
finish
