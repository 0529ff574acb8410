#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=0 VMTIMEOUT=1800
# Autotuning takes no bandwidth from TCP. A group sends from node 1, and TCP from node 2,
# through a drop-tail queue towards node 3. Each path is measured twice: with the default
# buffers fixed, and with autotuning.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
POLL_MS=200
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it compares rates'

# TCP leaves slow start before the group begins. Otherwise its share during the measurement
# would depend on when a first burst happens to delay it, even beside fixed buffers.
HEAD_START_S=1 WARM_UP_MS=6000
# On the long paths, CUBIC takes about 7 s from one loss to the next (K in RFC 9438). The share in
# a part of that cycle depends on which flow has lost last, so the measurement covers three cycles.
MEASURE_MS=21000
logs=$(mktemp -d)
explain() { tail -n 2 "$logs"/*; tc -s qdisc show dev v3; }

# cluster MBIT DELAY_MS QUEUE_BYTES: node 2 is only a host for TCP. Its netem makes the packets
# leave their socket, as they would on a wire. TCP Small Queues would otherwise count the
# queue of the bottleneck as one of its own host.
cluster() {
	local i
	# A TCP connection that has lost its FIN keeps an old namespace, and its link, alive.
	for i in 2 3; do ip link del "v$i" 2>/dev/null; done

	nodes_down && bridge_up && link_up 1 && link_up 2 && link_up 3 &&
		tc -n n2 qdisc add dev eth0 root netem limit 20000 delay 10us &&
		tc -n n3 qdisc add dev eth0 root netem limit 20000 delay "$2ms" &&
		tc qdisc add dev v3 root tbf rate "$1mbit" burst 16k limit "$3" || return
	for i in 1 3; do
		use_key "$i" && ctl "$i" node set id "$i" cluster test &&
			ctl "$i" peer add "$(addr $((4 - i)))" && on_host "$i" gsockctl bearer add "$(addr "$i")" ||
			return
	done
	wait_for 20 all_in_view 2 1 3
}

member() { exec /bin/nsenter "-n/run/netns/n$1" path_member "${@:2}"; }
rate() { awk '$1 == "rate" { print $2 }' "$logs/$1"; }

# compete MBIT GROUP [OPTION...]: set $share to the percentage of the link that TCP gets.
compete() {
	local link=$(($1 * 1000000 / 8))
	launch tcp "$logs/tcp" member 3 tcp-read "$(addr 3)" "$MEASURE_MS" "$WARM_UP_MS"
	launch reader "$logs/reader" member 3 "${@:3}" read "$2" "$MEASURE_MS" \
		$((WARM_UP_MS - 1000 * HEAD_START_S))
	wait_for 10 grep -q listening "$logs/tcp" || return
	launch source "$logs/source" member 2 tcp-send "$(addr 3)" 60000
	sleep "$HEAD_START_S"
	launch sender "$logs/sender" member 1 "${@:3}" send "$2" 60000
	wait "${pid[tcp]}" && wait "${pid[reader]}" || return
	kill_bg sender source 2>/dev/null

	share=$((100 * $(rate tcp) / link))
	echo "# $2: TCP has $share % of the link, the group $((100 * $(rate reader) / link)) %" \
		>>"$logs/shares"
}

# tcp_keeps_share MBIT DELAY_MS QUEUE_BYTES: up to 5 % of the link, the noise of such runs.
tcp_keeps_share() {
	local fixed
	cluster "$@" && compete "$1" fixed -b "$(</proc/sys/net/core/wmem_default)" || return
	fixed=$share
	compete "$1" autotuned && [ "$share" -ge $((fixed - 5)) ]
}

# check_path NAME MBIT DELAY_MS QUEUE_BYTES
check_path() {
	: >"$logs/shares"
	check_timing "$1" tcp_keeps_share "${@:2}"
	cat "$logs/shares"
}

MEASURE_MS=5000 check_path '50 Mbit/s, a local network with a queue of 1 MB' 50 0 1000000
# Behind a long queue, a single loss shifts the share of three cycles by more than the margin.
MEASURE_MS=42000 check_path '50 Mbit/s, 80 ms, a queue of one round trip' 50 80 500000
check_path '100 Mbit/s, 40 ms, a queue of a quarter round trip' 100 40 125000
finish
