#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Installs the Go package, and builds a user's module with the commands of go.rst, without a
# network. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
top=$PWD

check 'the package and the examples are installed' \
	make -s install-go install-docs DESTDIR="$tmp/root" PREFIX=/usr
check 'the licence is beside it' \
	test -s "$tmp/root/usr/share/gocode/src/gsock.invalid/gsock/LICENSE"

# Only our own files are in the scratch installation.
sed -n '/^Without a network/,/^With a network/s/^   \$ //p' tools/docs/go.rst |
	sed -E "s,/usr/share/(gocode/src/gsock|doc/gsock),$tmp/root&," >"$tmp/commands"

as_user() {
	env -i -C "$tmp" PATH="$PATH" HOME="$tmp/home" GOPROXY=off \
		GOCACHE="$top/build/go-module/cache" bash -ex commands
}
check 'the commands of go.rst succeed' says 0 '^func Join\(' as_user
check 'the program runs' says 1 '^usage: group NAME' "$tmp/chat/chat"
finish
