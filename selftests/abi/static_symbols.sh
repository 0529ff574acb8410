#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The installed static libraries define only names that begin with "gsock_", so a program
# may use any other name. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

static_libs=(build/lib/libgsock{-experimental,-store,-toolkit,}.a)
internal=build/obj/libgsock-internal.a

# unprefixed ARCHIVE...: print the other global names. A leading "_" is the compiler's.
unprefixed() {
	nm -gP --defined-only "$@" | awk 'NF > 1 && $1 !~ /^(gsock)?_/ { print $1 }'
}

# links ARCHIVE...: link an example with every member of the archives, and with functions
# of its own that have all the names that the libraries use internally.
links() {
	unprefixed "$internal" | sed 's/.*/void &(void) {}/' >"$tmp/own.c"
	# shellcheck disable=SC2046 # The flags are words.
	cc -Iuapi -Ilibgsock/include -Itools/toolkit/include \
		tools/examples/tickets.c "$tmp/own.c" -o "$tmp/tickets" \
		-Wl,--whole-archive "$@" -Wl,--no-whole-archive \
		$(pkg-config --libs libnl-genl-3.0 sqlite3 libsodium)
}

# Such functions must not take the place of the library's, either.
uses_internal_name() {
	nm -uP "${static_libs[@]}" | cut -d ' ' -f 1 | grep -xFf <(unprefixed "$internal")
}

check 'all global names have the prefix' gives 0 '^$' unprefixed "${static_libs[@]}"
check 'no library refers to an internal name without the prefix' no uses_internal_name
check 'a program may define the internal names' links "${static_libs[@]}"
check 'control: without the renaming it may not' says 1 'multiple definition' links $internal
finish
