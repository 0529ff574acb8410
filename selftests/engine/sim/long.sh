#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs a long range of seeds in chunks, until all have passed or one fails. FILE records
# the progress, so an interrupted run resumes where it stopped, and a failed run at the
# seed that failed.
#
# 	long.sh SIM FILE	from the top directory
#
# FIRST and SEEDS select the seeds. PIECE is the length of a chunk in seconds, PIECES
# the maximum number of chunks to run now, and JOBS the number of processes.
#
# FILE has one line per chunk: the first seed, the number of seeds that passed, and the
# checksum of the simulator binary.
set -u
sim=$1 file=$2
first=${FIRST:-1} seeds=${SEEDS:-300000} piece=${PIECE:-60} pieces=${PIECES:--1}
build=$(cksum <"$sim" | cut -d ' ' -f 1)
touch "$file" || exit 2

report() {
	awk -v build="$build" -v of="$seeds" -v first="$first" '
		{ n += $2; now += $3 == build ? $2 : 0 }
		END {
			printf "long.sh: %d of %d seeds passed, starting at %d", n, of, first
			print (n == now ? "" : ", " now " of them with this build")
		}' "$file"
}

while :; do
	done=$(awk '{ n += $2 } END { print n + 0 }' "$file")
	report
	[ "$done" -lt "$seeds" ] && [ "$pieces" != 0 ] || exit 0
	pieces=$((pieces - 1))
	"$sim" --seeds $((seeds - done)) --first $((first + done)) \
		--seconds "$piece" --procs "${JOBS:-1}" >"$file.log"
	rc=$?
	passed=$(sed -n 's/^sim: \([0-9]*\) consecutive seeds passed.*/\1/p' "$file.log")
	[ -z "$passed" ] || echo "$((first + done)) $passed $build" >>"$file"
	if [ $rc != 0 ] || [ -z "$passed" ]; then
		cat "$file.log"
		report
		exit 1
	fi
done
