#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Counts the engine's instructions per message with callgrind, and compares them with
# cost.txt. Fails if a count exceeds the baseline by more than 5 % and 20 instructions.
# With COST_KEEP=1, updates the baseline instead.
#
#	cost.sh PROGRAM		PROGRAM is built from cost.c
#
# Columns: submitting a message; receiving packets, including ACKs and timers;
# returning consumed messages. Rows: the sender's node, each receiver's node, and their
# sum.
#
# Only gpe_step() and its callees are counted, not the rest of the module, UDP, or
# payload copies other than reassembly. The engine is built for user space with -O2, and uses the trees and
# lists of selftests/engine/shim. The counts depend on the compiler.
#
# For a profile by function:
#	callgrind_annotate --threshold=100 --auto=no build/cost/out.1
set -eu
cd "$(dirname "$0")/../.." || exit
prog=$1
dir=$(dirname "$prog")
kept=selftests/bench/cost.txt

rm -f "$dir"/out*
valgrind -q --tool=callgrind --callgrind-out-file="$dir/out" \
	"$prog" >"$dir/log" 2>&1 || { cat "$dir/log"; exit 1; }

# Callgrind spells out a function name once and then refers to it by number. The line
# after "calls=" has the inclusive cost of the callee.
awk '
	FNR == 1 { delete name }
	/^desc: Trigger: Client Request: / {
		row[++rows] = sprintf("%-5s %5d", $5, $6)
		count = $7
	}
	/^c?fn=/ {
		id = substr($1, index($1, "("))
		if (NF > 1)
			name[id] = $2
		if (/^fn/)
			fn = name[id]
	}
	called { cost[rows, fn] += $2 / count }
	{ called = /^calls=/ }

	function line(who, submit, receive, read) {
		printf "%s %-9s %7s %7d %7d %7d\n", row[r], who,
			submit ? int(submit) : "-", receive, read,
			submit + receive + read
	}
	END {
		print "order bytes node       submit receive    read     all"
		for (r = 1; r <= rows; r++) {
			submit = receive = read = 0
			for (i = 0; i < 4; i++) {
				line(i ? "receiver" i : "sender",
					cost[r, "submit_" i],
					cost[r, "receive_" i],
					cost[r, "read_" i])
				submit += cost[r, "submit_" i]
				receive += cost[r, "receive_" i]
				read += cost[r, "read_" i]
			}
			line("together", submit, receive, read)
		}
	}' "$dir"/out.? >"$dir/table"

if [ -n "${COST_KEEP:-}" ]; then
	cp "$dir/table" $kept
	cat $kept
	exit
fi
awk '
	FNR == 1 { split($0, title) }
	NR == FNR {
		for (i = 4; i <= NF; i++)
			was[$1, $2, $3, i] = $i
		next
	}
	FNR == 1 {
		print $0 "   change"
		next
	}
	{
		for (i = 4; i <= NF; i++) {
			old = was[$1, $2, $3, i]
			if ($i == "-")
				continue
			if ($i > old * 1.05 && $i > old + 20)
				worse[++n] = sprintf("%s %s B, %s, %s: %d, was %d (%+.1f %%)",
					$1, $2, $3, title[i], $i, old,
					old ? 100 * ($i / old - 1) : 100)
			better += $i < old * 0.95 && $i < old - 20
		}
		printf "%s %+6.1f %%\n", $0, old ? 100 * ($NF / old - 1) : 100
	}
	END {
		for (i = 1; i <= n; i++)
			print "cost: more instructions: " worse[i]
		if (better)
			print "cost: " better " counts are more than 5 % lower;" \
				" make check-all T=^cost COST_KEEP=1 updates the baseline"
		exit n > 0
	}' $kept "$dir/table"
