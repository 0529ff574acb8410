#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks `make install PREFIX=~/.local`, in a scratch home directory. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
unset MAKEFLAGS MAKELEVEL LD_LIBRARY_PATH PYTHONPATH PYTHONUSERBASE
export HOME=$tmp/home PATH=/usr/bin:/bin
mkdir "$HOME"

# The tilde is quoted, since dash and zsh do not expand it here.
# shellcheck disable=SC2088
private_make() { make -s "$1" PREFIX='~/.local'; }

stays_at_home() { ! make -n install PREFIX="$HOME/.local" | grep -E ' /etc|ldconfig'; }
check 'a private installation changes nothing in /etc' stays_at_home
[ "$fails" = 0 ] || finish

check 'make install PREFIX=~/.local succeeds' private_make install
check 'the commands run' "$HOME/.local/bin/gsock" --version

example() {
	local -x PKG_CONFIG_PATH=$HOME/.local/lib/pkgconfig
	# shellcheck disable=SC2046
	cc tools/examples/tickets.c -o "$tmp/tickets" $(pkg-config --cflags --libs gsock-store) &&
		[ "$(ldd "$tmp/tickets" | grep -c "=> $HOME/.local/lib/libgsock")" = 3 ]
}
check 'a C program finds the three libraries' example
check 'Python finds the module, and the module its libraries' \
	python3 -c 'import gsock; gsock._replica.store.load()'

refuses_blank() {
	mkdir -p "$tmp/my/data" "$tmp/my src" && cp Makefile "$tmp/my src" &&
		says 2 'has a blank' make -C "$tmp/my src" uninstall &&
		says 2 'has a blank' make -n uninstall PREFIX="$tmp/my prefix" && [ -d "$tmp/my/data" ]
}
check 'a path with a blank is refused before anything is removed' refuses_blank

uninstall() { private_make uninstall && no grep . <(find "$HOME" ! -type d); }
check 'make uninstall removes every file' uninstall
finish
