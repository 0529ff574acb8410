#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Maintains the code of the mutants (mutants.h). It is kept in patches, one for each
# folder of the engine, so that it does not clutter the engine's sources.
#
#	patch.sh make DIR	copies the engine to DIR/engine and applies the patches
#	patch.sh keep DIR	regenerates the patches from what was edited there
#
# When the engine has changed lines that a patch needs, `make` names the file and leaves
# the rejected hunk beside it. Apply the hunk by hand, then run `keep`.
set -eu
cd "$(dirname "$0")/../../.." || exit
dir=$2
patches=selftests/sim/mutants

case $1 in
make)
	rm -rf "$dir"
	mkdir -p "$dir"
	cp -r kmod/engine "$dir"
	cat "$patches"/*.patch | patch -s -F0 -p2 -d "$dir/engine" --no-backup-if-mismatch
	;;
keep)
	find "$dir/engine" \( -name '*.rej' -o -name '*.orig' \) -delete
	rm -f "$patches"/*.patch
	for f in kmod/engine/*.[ch] kmod/engine/*/*.[ch]; do
		cmp -s "$f" "$dir/${f#kmod/}" ||
			diff -U1 --label "$f" --label "$f" "$f" "$dir/${f#kmod/}" \
				>>"$patches/$(basename "${f%/*}").patch" || true
	done
	;;
esac
