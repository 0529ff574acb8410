#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The part "scale" of `make bench`: one sender of 1,000 B in total order, in large simulated
# clusters. "Scale" in kmod/docs/performance.rst explains the rows. Fails if a target is missed.
#
#	bench.sh PROGRAM		see main.c
set -euo pipefail
scale=$1
SNDBUF=212992
PROCESSOR=(control_ns=3000 data_ns=700)
NO_PROCESSOR=(control_ns=0 data_ns=0)
LOSS_TARGET=150000

# measure NODES ARGUMENT...: set the array $rate to the messages/s of each phase "send".
measure() {
	local log
	log=$("$scale" "$1" mcast=1 autotune=1 sndbuf=$SNDBUF size=1000 gap=0 cold "${@:2}") ||
		{ echo "$log" >&2; exit 1; }
	mapfile -t rate < <(sed -n 's/^send: rate=\([0-9]*\).*/\1/p' <<<"$log")
}

row() { printf '  %-48s %8d%s\n' "$@"; }

# link_row TEXT RATE: a message has 8,000 bits of payload, and the link 100 Mbit/s.
link_row() { row "$1" "$2" "  $((($2 * 8 + 500) / 1000)) % of the link"; }

# The first phase, and the first after each change of the path, lets the windows adapt.
echo '256 nodes, 10 Gbit/s, IP multicast, default buffers; messages/s'
measure 256 groups:1 mbit=10000 count=4096 send send \
	loss=1000 count=2048 send count=8192 send sndbuf=0 send sndbuf=$SNDBUF \
	"${PROCESSOR[@]}" count=4096 send loss=0 send \
	"${NO_PROCESSOR[@]}" block:0:255 count=1024 send count=2048 send
row 'no loss' "${rate[1]}"
row 'no loss, processor cost' "${rate[6]}"
row '0.1 % loss' "${rate[3]}"
row '0.1 % loss, processor cost' "${rate[5]}"
verdict=met
[ "${rate[4]}" -ge $LOSS_TARGET ] || verdict=MISSED
row '0.1 % loss, unlimited send buffer' "${rate[4]}" "  target $LOSS_TARGET or more  $verdict"
row 'no loss, no IP multicast' "${rate[8]}"

echo '192 nodes, 100 Mbit/s, IP multicast, as in QuickSilver; messages/s'
measure 192 wait:4000 groups:1 mbit=100 count=4096 send send
link_row '1 group' "${rate[1]}"

# The first message to a group fetches its credit, so each round is sent twice.
echo '32 nodes, 100 Mbit/s, IP multicast, all groups in turn; messages/s'
measure 32 wait:4000 count=8192 groups:1 mbit=100 send send \
	mbit=0 groups:1023 send mbit=100 send mbit=0 groups:7168 send mbit=100 send
link_row '1 group' "${rate[1]}"
link_row '1,024 groups' "${rate[3]}"
link_row '8,192 groups' "${rate[5]}"

[ $verdict = met ]
