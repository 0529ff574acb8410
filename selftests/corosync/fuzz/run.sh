#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh DIR [SECONDS]: run the fuzzers DIR/fuzz_*, and print TAP. Without SECONDS, each makes
# a fixed number of runs with a fixed seed. With SECONDS, it extends its corpus in DIR. A failing
# input is saved there too; pass it to the fuzzer to replay it.
set -u
here=$(dirname "$0") dir=$1 seconds=${2-}
# shellcheck source=selftests/lib/tap.sh
. "$here/../../lib/tap.sh"

fuzz_target() {
	"$dir/fuzz_$target" "$corpus" "${limit[@]}" -max_len=2048 -len_control=0 -reload=0 \
		-artifact_prefix="$dir/$target-" >"$dir/$target.log" 2>&1
}
explain() { grep -v '^INFO\|^#[0-9]\|NEW_FUNC' "$dir/$target.log" | head -n 40; }

for target in daemon config; do
	corpus=$dir/$target.corpus
	limit=(-max_total_time="$seconds")
	if [ -z "$seconds" ]; then
		corpus=$tmp/$target
		limit=(-seed=1 -runs=6000)
	fi

	mkdir -p "$corpus"
	[ $target != config ] || cp "$here/corosync.conf" "$corpus"
	check "$target" fuzz_target
	grep 'DONE' "$dir/$target.log" | sed 's/^/# /'
done
finish
