#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The engine with its deliberate faults (mutants/mutants.h), each behind GPE_BROKEN(). They
# are a patch, so that the engine itself reads without them.
#
#	mutants/patch.sh make DIR	copies the engine to DIR/engine and applies the patch
#	mutants/patch.sh keep DIR	writes the patch anew, from what was edited there
#
# When a change of the engine moves lines that the patch needs, `make` names the file
# and leaves the rejected part beside it: mend it there, then `keep`.
set -eu
cd "$(dirname "$0")/../../.." || exit
dir=$2
patch=selftests/sim/mutants/mutants.patch

case $1 in
make)
	rm -rf "$dir"
	mkdir -p "$dir"
	cp -r kmod/engine "$dir"
	patch -s -F0 -p2 -d "$dir/engine" --no-backup-if-mismatch <"$patch"
	;;
keep)
	find "$dir/engine" \( -name '*.rej' -o -name '*.orig' \) -delete
	# File dates say nothing here, and would change each time.
	{ diff -r -U1 kmod/engine "$dir/engine" || true; } |
		sed -E 's/^diff -r -U1 .*//; /^$/d; s/^(---|\+\+\+) ([^\t]*)\t.*/\1 \2/' |
		sed -E "s,^\+\+\+ $dir/,+++ kmod/," >"$patch"
	;;
esac
