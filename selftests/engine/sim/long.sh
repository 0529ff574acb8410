#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs a long range of seeds in chunks, until all have passed or one fails. FILE records
# the progress, so an interrupted run resumes where it stopped, and a failed run at the
# seed that failed.
#
# 	long.sh SIM FILE	from the top directory
#
# FIRST is the first seed, and SEEDS the number that must pass. A seed that ends early
# (snapshot.c) does not count. PIECE is the length of a chunk in seconds, PIECES
# the maximum number of chunks to run now, and JOBS the number of processes.
#
# FILE has one line per chunk: the first seed, the number of seeds that passed, the
# checksum of the simulator binary, and the number of seeds that ended early.
set -u
sim=$1 file=$2
first=${FIRST:-1} seeds=${SEEDS:-300000} piece=${PIECE:-60} pieces=${PIECES:--1}
build=$(cksum <"$sim" | cut -d ' ' -f 1)
touch "$file" || exit 2

report() {
	awk -v build="$build" -v of="$seeds" -v first="$first" '
		{ n += $2; now += $3 == build ? $2 : 0; early += $4 }
		END {
			printf "long.sh: %d of %d seeds passed, starting at %d", n, of, first
			if (n != now)
				printf ", %d of them with this build", now
			printf "; %d more ended early\n", early
		}' "$file"
}

# record START COUNT: add the chunk of COUNT seeds from START to the file. The log may
# name later seeds, which another process ran while one was failing.
record() {
	local early
	early=$(awk -v end=$(($1 + $2)) '
		/^seed [0-9]+: ended early$/ && $2 + 0 < end { n++ }
		END { print n + 0 }' "$file.log")
	echo "$1 $(($2 - early)) $build $early" >>"$file"
}

while :; do
	done=$(awk '{ n += $2 } END { print n + 0 }' "$file")
	report
	[ "$done" -lt "$seeds" ] && [ "$pieces" != 0 ] || exit 0
	pieces=$((pieces - 1))
	start=$((first + $(awk '{ n += $2 + $4 } END { print n + 0 }' "$file")))
	"$sim" --seeds $((seeds - done)) --first "$start" \
		--seconds "$piece" --procs "${JOBS:-1}" >"$file.log"
	rc=$?
	count=$(sed -n 's/^sim: \([0-9]*\) consecutive seeds .*/\1/p' "$file.log")
	[ -z "$count" ] || record "$start" "$count"
	if [ $rc != 0 ] || [ -z "$count" ]; then
		cat "$file.log"
		report
		exit 1
	fi
done
