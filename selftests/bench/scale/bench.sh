#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The part "scale" of `make bench`: rates of simulated clusters. Prints a line for each row, with
# its name SERIES/CASE/X and its figures; tools/docs/performance.rst explains them.
#
#	bench.sh PROGRAM		see main.c
set -euo pipefail
scale=$1
SNDBUF=212992
# A LAN, on which each node has a processor of its own.
LAN=(groups:1 wait:3000 delay=50)
LAN_PROCESSOR=(control_ns=2000 data_ns=2000)
declare -A ORDER=([fifo]=1 [causal]=2 [total]=3 [safe]=4)

# measure NODES ARGUMENT...: set the array $sent to the figures of each phase "send". The first
# phase, and the first after each change of the path, lets the windows adapt.
measure() {
	local log
	log=$("$scale" "$1" autotune=1 sndbuf=$SNDBUF size=1000 gap=0 "${@:2}") ||
		{ echo "scale $*: $log" >&2; exit 1; }
	mapfile -t sent < <(sed -n 's/^send: \(.*\) #.*/\1/p' <<<"$log")
}

# Offer more and more safe messages, for 0.2 s each, until their mean latency reaches 1 ms.
safe_capacity() {
	local gap best=rate=0
	for gap in 200 140 100 70 50 35 28 24 21 18 15 12 10 8 6 5; do
		measure 16 cold "${LAN[@]}" "${LAN_PROCESSOR[@]}" senders=16 size=64 \
			order="${ORDER[safe]}" gap=$gap count=$((200000 / gap)) send
		[[ ${sent[0]} =~ mean_us=([0-9]+) ]]
		((BASH_REMATCH[1] < 1000)) || break
		best=${sent[0]}
	done
	echo "capacity/safe/16 $best"
}

full_links() {
	local n flood=(cold "${LAN[@]}" mbit=1000 size=8000 count=600 send send)
	for n in 9 16 17 32; do
		measure $n senders=$n "${flood[@]}"
		echo "links/all/$n ${sent[1]}"
		measure $n from=1 "${flood[@]}"
		echo "links/one/$n ${sent[1]}"
		measure $n from=1 mcast=1 "${flood[@]}"
		echo "links/multicast/$n ${sent[1]}"
	done
}

# sweep_point NAME: a flood of about 4 MB, with the variables of sweep()
sweep_point() {
	local count=$((4000000 / (size + 200) + 100))
	measure "$nodes" mtu="$mtu" cold "${LAN[@]}" "${LAN_PROCESSOR[@]}" mbit=10000 from=1 \
		senders="$senders" size="$size" order="${ORDER[$order]}" \
		count=$((count / 4)) send count=$count send
	echo "$1 ${sent[1]}"
}

# sweep VARIABLE VALUE...: vary it in each order, with one sender and with all nodes sending.
sweep() {
	local nodes=8 size=1000 mtu=1500 senders order value
	[ "$1" != mtu ] || size=8000
	[ "$1" != senders ] || nodes=16

	for value in "${@:2}"; do
		local "$1=$value"
		for order in fifo causal total safe; do
			if [ "$1" = senders ]; then
				sweep_point "sweep-$1/$order/$value"
				continue
			fi
			senders=1 sweep_point "sweep-$1/$order,one/$value"
			senders=$nodes sweep_point "sweep-$1/$order,all/$value"
		done
	done
}

large_cluster() {
	measure 256 mcast=1 cold groups:1 mbit=10000 count=4096 send send \
		loss=1000 count=2048 send count=8192 send sndbuf=0 send sndbuf=$SNDBUF \
		control_ns=3000 data_ns=700 count=4096 send loss=0 send \
		control_ns=0 data_ns=0 block:0:255 count=1024 send count=2048 send
	echo "large/ideal/256 ${sent[1]}"
	echo "large/loss/256 ${sent[3]}"
	echo "large/loss-unlimited/256 ${sent[4]}"
	echo "large/loss-processor/256 ${sent[5]}"
	echo "large/processor/256 ${sent[6]}"
	echo "large/tree/256 ${sent[8]}"
}

# The case is the number of groups. The first message to a group fetches its credit, so each
# round is sent twice.
quicksilver() {
	measure 192 mcast=1 cold wait:4000 groups:1 mbit=100 count=4096 send send
	echo "quicksilver/1/192 ${sent[1]}"

	measure 32 mcast=1 cold wait:4000 count=8192 groups:1 mbit=100 send send \
		mbit=0 groups:1023 send mbit=100 send mbit=0 groups:7168 send mbit=100 send
	echo "quicksilver/1/32 ${sent[1]}"
	echo "quicksilver/1024/32 ${sent[3]}"
	echo "quicksilver/8192/32 ${sent[5]}"
}

echo '# simulated nodes, without a key'
safe_capacity
full_links
# The steps are small, so that a rate in proportion to X changes by a factor of two at most.
sweep nodes 2 3 4 6 8 12 16 17 24 32
sweep size 64 100 160 250 400 640 1000 1600 2500 4000 6400 10000 16000 25000 40000 64000
sweep mtu 1280 1500 2500 4000 6000 9000
sweep senders 1 2 3 4 6 8 12 16
large_cluster
quicksilver
