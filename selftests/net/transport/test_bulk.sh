#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=0
# Bulk traffic does not delay the small messages of another group. Each node has a link of
# 200 Mbit/s with a fair queue, and node 1 fills its own. The bulk class is a flow with its
# own source port and DSCP, and passes a firewall that allows only the bearers' port.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

LIMIT_US=1200
logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; tc -s filter show dev v1 ingress; }

cluster() {
	local i group
	nodes_down && nodes_up 3 && tc qdisc add dev v1 ingress || return
	for i in 1 2 3; do
		tc -n "n$i" qdisc add dev eth0 root handle 1: tbf rate 200mbit burst 4k limit 4m &&
			tc -n "n$i" qdisc add dev eth0 parent 1: fq_codel || return
	done
	for i in 2 3; do
		for group in bulk small; do
			/bin/nsenter "-n/run/netns/n$i" bulk_member read "$group" 2>>"$logs/errors" &
		done
	done
}

# grows NAME AMOUNT: wait until a counter of node 1 has grown by that much.
grows() { wait_for 10 reaches "$1" $(($(counter 1 "$1") + $2)); }
reaches() { [ "$(counter 1 "$1")" -ge "$2" ]; }

# flood BYTES BUFFER: start the bulk sender, and wait until it has sent 2 MB in its class.
flood() {
	kill_bg flood
	/bin/nsenter -n/run/netns/n1 bulk_member flood bulk 3 "$@" 2>>"$logs/errors" &
	pid[flood]=$!
	grows tx_bulk_items 1500
}

small_is_fast() {
	local us
	us=$(on 1 bulk_member time small 3 9) || return
	echo "$us us" >"$logs/median"
	[ "$us" -lt "$LIMIT_US" ] && [ ! -s "$logs/errors" ]
}

# beside TEXT BYTES BUFFER
beside() {
	check "$1: the sender turns bulk" flood "$2" "$3"
	check_timing "$1: a small safe message takes under $LIMIT_US us" small_is_fast
	sed 's/^/# /' "$logs/median"
}

# filter PRIORITY ACTION MATCH...: apply ACTION to what node 1 sends to the bearers' port.
filter() {
	local protocol=ip
	[ "${IPV:-4}" = 4 ] || protocol=ipv6
	tc filter add dev v1 ingress prio "$1" protocol "$protocol" flower ip_proto udp \
		dst_port 7018 "${@:3}" action "$2"
}

# matched PRIORITY COUNT: succeed if that filter has matched so many packets.
matched() {
	[[ $(tc -s filter show dev v1 ingress prio "$1") =~ Sent\ [0-9]+\ bytes\ ([0-9]+) ]] &&
		[ "${BASH_REMATCH[1]}" -ge "$2" ]
}

# The first filter takes all that comes from the bearer's port with the DSCP 8.
marked() {
	ctl 1 node set dscp 26 bulk-dscp 8 &&
		filter 1 pass src_port 7018 ip_tos 0x20 && filter 2 pass ip_tos 0x20 &&
		filter 3 pass src_port 7018 ip_tos 0x68 &&
		wait_for 10 matched 2 500 && wait_for 10 matched 3 2
}

passes_firewall() {
	filter 4 drop && tc filter del dev v1 ingress prio 2 &&
		wait_for 10 matched 1 1500 && matched 4 1
}

undisturbed() {
	[ "$(counter 1 suspicions) $(counter 2 drop_replay) $(counter 2 drop_path)" = "$before" ]
}

returns_to_normal() {
	local changes
	changes=$(counter 1 class_changes)
	kill_bg flood
	wait_for 10 reaches class_changes $((changes + 1))
}

saved() {
	ctl 1 save >"$logs/conf" && ctl 1 node set dscp 0 bulk-dscp 0 &&
		ctl 1 restore "$logs/conf" && prints '^dscp  *26, for bulk traffic 8$' 1 node show &&
		! ctl 1 node set bulk-dscp 64
}

# The bound on latency holds without a key, and below with one.
KEYED=0 check 'three nodes form a cluster' cluster
before="$(counter 1 suspicions) $(counter 2 drop_replay) $(counter 2 drop_path)"
beside '65 kB' 65000 0
beside '1 MB' 1000000 0
beside 'buffers of 8 MiB' 65000 8388608
check 'the classes have their DSCPs, and bulk data has another source port' marked
check 'bulk data passes a firewall that drops the other port' passes_firewall
check_timing 'and does not delay a small message then' small_is_fast
check_timing 'no node was suspected, and no packet was replayed or from an unknown node' undisturbed
check 'the idle group returns to the normal class' returns_to_normal
check 'the DSCPs are saved and restored' saved

IPV=6
check 'three nodes with a key form a cluster over IPv6' cluster
beside 'IPv6, with a key' 65000 0
check 'IPv6: the classes have their DSCPs, and bulk data has another source port' marked
kill_bg flood
finish
