#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the fuzzers, and prints TAP.
#
# 	run.sh DIR [SECONDS [FUZZER...]]
#
# DIR has the programs and the seed corpora. Without SECONDS, each fuzzer makes a fixed,
# deterministic number of runs. With SECONDS it runs for that much CPU time with a
# random seed, and extends the corpus in DIR/corpus. A failing input is saved as
# DIR/FUZZER-crash-*; pass it to DIR/fuzz_FUZZER to reproduce the failure.
set -u
# shellcheck source=selftests/lib/tap.sh
. "$(dirname "$0")/../../lib/tap.sh"
dir=$1
seconds=${2:-}
fuzzers=${*:3}
declare -A runs=([decode]=200000 [step]=600) max_len=([decode]=2048 [step]=1024)

# fuzz FUZZER CORPUS OPTION...: run libFuzzer, and append its output to DIR/FUZZER.log.
# The fuzzers count the engine's allocations, so LeakSanitizer is not needed. With this
# many features, the entropic schedule would take half of the time.
fuzz() {
	ASAN_OPTIONS=detect_leaks=0:quarantine_size_mb=16:malloc_context_size=6 \
		"$dir/fuzz_$1" "$2" "$dir/seeds/$1" "${@:3}" \
		-max_len="${max_len[$1]}" -len_control=0 -reload=0 -detect_leaks=0 \
		-entropic=0 -artifact_prefix="$dir/$1-" >>"$dir/$1.log" 2>&1
}

# libFuzzer limits elapsed time, so restart it until the CPU time is used up.
fuzz_for_seconds() {
	local left=$seconds TIMEFORMAT='%0U %0S' user system
	while [ "$left" -gt 0 ]; do
		{ time fuzz "$1" "$dir/corpus/$1" -max_total_time="$left"; } 2>"$tmp/time" ||
			return
		read -r user system <"$tmp/time"
		left=$((left - (user + system > 0 ? user + system : 1)))
	done
}

explain() { grep -v '^INFO\|^#[0-9]\|NEW_FUNC' "$dir/$name.log" | head -n 40; }

for name in ${fuzzers:-decode step}; do
	rm -rf "$dir/$name.log" "$dir/fixed/$name"
	mkdir -p "$dir/corpus/$name" "$dir/fixed/$name"
	if [ -n "$seconds" ]; then
		check "fuzz_$name" fuzz_for_seconds "$name"
	else
		check "fuzz_$name" fuzz "$name" "$dir/fixed/$name" -seed=1 -runs="${runs[$name]}"
	fi
	grep 'DONE\|^artifact_prefix' "$dir/$name.log" | sed 's/^/# /'
done
finish
