#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The part "scale" of `make bench`: rates of simulated clusters. It measures the rows whose
# names $ROWS matches, and prints a line for each, with its name SERIES/CASE/X and its figures.
# tools/docs/performance.rst explains them. With LIST=1 it only prints the names.
#
#	bench.sh PROGRAM		see main.c
set -euo pipefail
scale=${1-}
rows="^(${ROWS:-.*})\$"
SNDBUF=212992
# A LAN, on which each node has a processor of its own.
LAN=(wait:3000 delay=50)
LAN_PROCESSOR=(control_ns=2000 data_ns=2000)
declare -A ORDER=([fifo]=1 [causal]=2 [total]=3 [safe]=4)

# ---- rows ----

# selected NAME: succeed if this row is to be measured
selected() {
	[[ $1 =~ $rows ]] || return
	[ -z "${LIST-}" ] && return
	echo "$1"
	return 1
}

# measure NODES ARGUMENT...: set the array $sent to the figures of each phase "send" or "flood".
# The first phase, and the first after each change of the path, lets the windows adapt.
declare -A logs
measure() {
	# The pairs of the sweep have some runs in common.
	[ -n "${logs[$*]-}" ] ||
		logs[$*]=$("$scale" "$1" autotune=1 sndbuf=$SNDBUF size=1000 gap=0 "${@:2}") ||
		{ echo "scale $*: ${logs[$*]}" >&2; exit 1; }
	mapfile -t sent < <(sed -En 's/^(send|flood): (.*) #.*/\2/p' <<<"${logs[$*]}")
}

# run NODES ARGUMENT...: an argument @NAME makes a row of the messages that precede it. The run
# ends with the last row that is selected.
run() {
	local arg args=() needed=() phases=0 size=1000 row name
	local -a wanted=()

	for arg; do
		case $arg in
		send | flood) phases=$((phases + 1)) ;;
		size=*) size=${arg#*=} ;;
		esac
		if [[ $arg != @* ]]; then
			args+=("$arg")
		elif selected "${arg#@}"; then
			wanted+=("${arg#@} $((phases - 1)) $size")
			needed=("${args[@]}")
		fi
	done
	((${#wanted[@]})) || return 0

	measure "${needed[@]}"
	for row in "${wanted[@]}"; do
		read -r name phases size <<<"$row"
		echo "$name size=$size ${sent[phases]}"
	done
}

# ---- single settings ----

# Offer more and more safe messages, for 0.2 s each, until their mean latency reaches 1 ms.
safe_capacity() {
	local gap best=rate=0
	selected capacity/safe/16 || return 0

	for gap in 200 140 100 70 50 35 28 24 21 18 15 12 10 8 6 5; do
		measure 16 cold groups:1 "${LAN[@]}" "${LAN_PROCESSOR[@]}" senders=16 size=64 \
			order="${ORDER[safe]}" gap=$gap count=$((200000 / gap)) send
		[[ ${sent[0]} =~ mean_us=([0-9]+) ]]
		((BASH_REMATCH[1] < 1000)) || break
		best=${sent[0]}
	done
	echo "capacity/safe/16 $best"
}

full_links() {
	local n load=(cold groups:1 "${LAN[@]}" mbit=1000 size=8000 count=600 send send)
	for n in 9 16 17 32 64; do
		run $n senders=$n "${load[@]}" @links/all/$n
		run $n from=1 "${load[@]}" @links/one/$n
		run $n from=1 mcast=1 "${load[@]}" @links/multicast/$n
	done
}

# X is the size. Each phase has 16 MB, and two messages for each sender at least.
large_messages() {
	local size
	for size in 16000 64000 256000 1048576; do
		run 16 cold groups:1 "${LAN[@]}" mbit=10000 senders=16 size=$size \
			count=$((16000000 / size + 32)) send send @sizes/all/$size
	done
}

# Independent senders, 32 MB in all. The case is PATTERN-MBIT-KIB, with the buffer of the
# switch's port, and X is the number of nodes.
incast() {
	local n mbit port load
	for n in 8 16 32 64; do
		for mbit in 1000 10000; do
			for port in 128 4096; do
				load=("${LAN[@]}" "mbit=$mbit" "port=$port" size=8000 count=1000
					flood count=4000 flood)
				run $n senders=$((n - 1)) from=1 cold star "${load[@]}" \
					"@incast/star-$mbit-$port/$n"
				run $n senders=$n cold groups:1 "${load[@]}" \
					"@incast/unicast-$mbit-$port/$n"

				# Fewer than ten nodes do not use IP multicast.
				((n < 10)) || run $n senders=$n mcast=1 cold groups:1 "${load[@]}" \
					"@incast/multicast-$mbit-$port/$n"
			done
		done
	done
}

large_cluster() {
	run 256 mcast=1 cold groups:1 mbit=10000 count=4096 send send @large/ideal/256 \
		loss=1000 count=2048 send count=8192 send @large/loss/256 \
		sndbuf=0 send @large/loss-unlimited/256 sndbuf=$SNDBUF \
		control_ns=3000 data_ns=700 count=4096 send @large/loss-processor/256 \
		loss=0 send @large/processor/256 control_ns=0 data_ns=0 \
		block:0:255 count=1024 send count=2048 send @large/tree/256
}

# The setting of QuickSilver. The case is GROUPS-NODES, with the nodes of each group or their
# share, and X is the number of all nodes. The first message to a group fetches its credit,
# so each round is sent twice.
quicksilver() {
	local start=(mcast=1 cold wait:4000) load=(mbit=100 count=4096 send send)

	run 192 "${start[@]}" groups:1 "${load[@]}" @quicksilver/1-all/192
	run 192 "${start[@]}" absent=3 groups:1 "${load[@]}" @quicksilver/1-189/192
	run 64 "${start[@]}" groups:1 "${load[@]}" @quicksilver/1-all/64
	run 64 "${start[@]}" absent=8 groups:1 "${load[@]}" @quicksilver/1-56/64
	run 32 "${start[@]}" groups:200 "${load[@]}" @quicksilver/200-all/32
	run 32 "${start[@]}" apart:200:90 "${load[@]}" @quicksilver/200-90%/32

	# A 68th node would exceed GPE_CLUSTER_MEMBERS_MAX.
	run 67 "${start[@]}" count=8192 groups:1024 send mbit=100 send @quicksilver/1024-all/67 \
		mbit=0 groups:7168 send mbit=100 send @quicksilver/8192-all/67
}

# ---- the sweep ----

# Neighbouring values are so close that a rate in proportion to the number of receivers or of
# senders changes by a factor of two at most. They lie on both sides of the known thresholds.
declare -A VALUES=(
	[nodes]='3 4 6 9 10 16 17 32 64'
	[size]='64 250 1000 4000 16000 64000 256000 1048576'
	[senders]='1 2 3 5 8 12 20 32 64'
	[share]='25 40 70 75 90 100'
	[order]='1 2 3 4'
	[mtu]='1280 1500 4000 9000'
)

# sweep_point NAME: about 4 MB, with the variables of sweep()
sweep_point() {
	local members=$(((nodes * share + 99) / 100)) senders=$senders from=1 count

	# A number of senders that is being varied must be exact; the default only is a maximum.
	if ((senders > members)); then
		[[ $1 != *senders* ]] || return 0
		senders=$members
	fi
	((members > 1)) || return 0

	# The sequencer's node sends only if all members do.
	((senders < members)) || from=0
	count=$((4000000 / (size + 200) / senders * senders + senders))

	run "$nodes" mtu="$mtu" mcast="$mcast" cold absent=$((nodes - members)) groups:1 \
		"${LAN[@]}" "${LAN_PROCESSOR[@]}" mbit=1000 port=4096 from=$from \
		senders="$senders" size="$size" order="$order" \
		count=$((count / 4 + senders)) send count=$count send "@$1"
}

# sweep NETWORK FIRST SECOND: all combinations of two variables. In the name of a row, X is the
# value of the first, and the case that of the second.
sweep() {
	local nodes=20 size=8000 senders=8 share=100 order=${ORDER[total]} mtu=1500 mcast=0
	local first second
	[ "$1" = unicast ] || mcast=1

	for first in ${VALUES[$2]}; do
		for second in ${VALUES[$3]}; do
			local "$2=$first" "$3=$second"
			sweep_point "sweep-$1-$2-$3/$second/$first"
		done
	done
}

sweeps() {
	local network variable
	for network in unicast multicast; do
		sweep $network nodes size
		sweep $network nodes senders
		sweep $network size senders
	done

	# Without IP multicast, a group on fewer nodes is like a smaller cluster.
	for variable in nodes size senders; do sweep multicast $variable share; done

	sweep unicast size order
	sweep unicast senders order
	sweep unicast size mtu
}

[ -n "${LIST-}" ] || echo '# simulated nodes, without a key'
safe_capacity
full_links
large_messages
incast
sweeps
large_cluster
quicksilver
