#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest side of `make bench PARTS=socket`; see kmod/docs/performance.rst. It measures
# the rows whose names $ROWS matches, and writes each name and its figures to /dev/ttyS3.
# A name is SERIES/SYSTEM/X. Nodes and daemons are set up only for rows that need them.
# With LIST=1 it only prints the names, and needs no guest.
dir=/tmp/bench
if [ -z "${LIST-}" ]; then
	. /selftests/net/lib.sh || exit 4
	mkdir -p $dir
fi
# shellcheck source=selftests/bench/fan/corosync.sh
. "$(dirname "$0")/corosync.sh"

seconds=${SECONDS_EACH:-0.1}
sizes='64 1000 8000 65000'
rows="^(${ROWS:-.*})\$"
# What the next row needs: nodes, a key, the round trip in ms, and the loss in per cent.
n=3 keyed=0 rtt=0 loss=''
# What has been set up.
have_nodes='' have_loss='' have_system=''

fail() {
	echo "bench: $*" >&2
	exit 1
}

each_node() {
	local i
	for ((i = 1; i <= n; i++)); do "$@" "$i" || return; done
}

# ---- the systems ----

group_up() {
	if ((n > 9)); then
		many_up
	else
		KEYED=$keyed each_node group_config && wait_for 10 each_node group_ready
	fi
}
group_config() { node_config "$1" "$n"; }

# The nodes share one processor, which could not carry the full mesh of an alert at the
# default heartbeat interval. So that grows with their number. They meet all at once,
# since each node view raises an alert, which lasts for 27 intervals at most.
many_up() (
	heartbeat=$((100 * n / 8))
	set_detect_time() {
		in_node "$1" gsockctl node set heartbeat "${heartbeat}ms" detect $((12 * heartbeat))ms
	}
	ip link set br0 down && KEYED=$keyed each_node group_config && ip link set br0 up &&
		wait_for 30 group_ready 1 && wait_for 10 each_node group_ready &&
		sleep $((30 * heartbeat / 1000))
)
group_ready() { view_is "$1" "$n"; }

# TIPC nodes discover each other on the bridge. The key is for AES-128-GCM: 16 bytes, and
# 4 of salt.
tipc_up() { each_node tipc_config && wait_for 20 each_node tipc_ready; }
tipc_config() {
	in_node "$1" tipc bearer enable media eth device eth0 || return
	[ "$keyed" = 0 ] || in_node "$1" tipc node set key 0123456789abcdefsalt
}
tipc_ready() { [ "$(in_node "$1" tipc link list | grep -c 'eth0.*: up')" = $((n - 1)) ]; }

# in_clear SYSTEM: prints how many frames of the sender show a payload in a short run
in_clear() {
	local bytes frames
	read -r bytes frames < <(bench_fan -t 0.01 "$(client "$1")" 999 | bench_sniff v1)
	[ "$bytes" -gt 30000 ] || fail "$1: only $bytes bytes were captured"
	echo "$frames"
}

# Without its accelerated drivers, the kernel silently uses generic code.
check_cipher() {
	local name
	for name in aesni_intel chacha_x86_64 poly1305_x86_64; do
		grep -q "^$name " /proc/modules || fail "module $name is not loaded"
	done
	[ "$(in_clear udp)" -gt 0 ] || fail "the capture misses payloads in the clear"
	[ "$(in_clear "$1")" = 0 ] || fail "$1: payloads are not encrypted"
}

# client SYSTEM: prints its name for bench_fan
client() { if [[ $1 == *corosync* ]]; then echo cpg; else echo "$1"; fi; }

# ---- the network ----

# All namespaces share one table of 1,024 neighbors, in which permanent ones do not count.
neighbor() { printf 'neigh add 10.0.0.%d lladdr 2:0:0:0:0:%x dev eth0 nud permanent\n' "$1" "$1"; }
node_up() {
	# A TCP connection that has lost its FIN keeps an old namespace, and its link, alive.
	ip link del "v$1" 2>/dev/null
	link_up "$1" || return
	{
		printf 'link set eth0 address 2:0:0:0:0:%x\n' "$1"
		each_node neighbor
	} | ip -n "n$1" -batch - || return
	[ "$rtt" = 0 ] || shape "$1"
}

# shape N: delay and drop packets on the way to node N. Loss must hit single datagrams, so
# it turns GSO off.
shape() {
	local delay
	delay=$(awk "BEGIN { print $rtt / 2 }")
	[ -z "$loss" ] || ip -n "n$1" link set eth0 gso_max_segs 1 || return
	tc qdisc replace dev "v$1" root netem limit 100000 delay "${delay}ms" loss "${loss:-0}%"
}

# prepare SYSTEM: no other system runs meanwhile, except that those without a cluster of
# their own use the nodes of AF_GROUP. Each round trip gets new nodes, so that no estimate
# of an earlier row remains.
prepare() {
	local start=group_up cluster=group nodes
	case $1 in
	tipc) start=tipc_up cluster=$1 ;;
	*corosync*) start=cpg_up cluster=$1 ;;
	tcp* | nodelay | ktls* | udp | zmq) start='' ;;
	esac

	nodes="$n $keyed $cluster $rtt ${loss:+lossy}"
	if [ "$have_nodes" != "$nodes" ]; then
		{ nodes_down && bridge_up && each_node node_up; } || fail "no $n nodes"
		have_nodes=$nodes have_loss='' have_system=''
	fi

	if [[ -z $have_system && -n $start ]]; then
		$start "$1" || fail "$1 does not start on $n nodes"
		[ "$keyed" = 0 ] || check_cipher "$1"
		have_system=1
	fi
	[[ $1 != ktls* ]] || check_cipher "$1"

	[ "$have_loss" = "$loss" ] || each_node shape || fail "cannot set the loss"
	have_loss=$loss
}

# ---- rows ----

# selected NAME: succeed if this row is to be measured
selected() {
	[[ $1 =~ $rows ]] || return
	[ -z "${LIST-}" ] && return
	echo "$1"
	return 1
}

record() { echo "$*" >/dev/ttyS3; }

# measure NAME ARGUMENT...: record what bench_fan prints
measure() {
	local figures
	# shellcheck disable=SC2086 # WRAP is a command with its arguments.
	figures=$(${WRAP-} bench_fan -n "$n" -t "$seconds" "${@:2}") || fail "$1 has failed"
	record "$1" "$figures"
}

# row SERIES SYSTEM X SIZE [OPTION...]
row() {
	selected "$1/$2/$3" || return 0
	prepare "$2"
	measure "$1/$2/$3" "${@:5}" "$(client "$2")" "$4"
}

# by_size SERIES 'SYSTEM...' 'SIZE...' [OPTION...]
by_size() {
	local system size
	for system in $2; do
		for size in $3; do row "$1" "$system" "$size" "$size" "${@:4}"; done
	done
}

# by_load SYSTEM...: at least 500 samples each
by_load() {
	local system rate
	for system; do
		row latency "$system" 300 64 -r 300 -t 1.7
		row latency "$system" 2000 64 -r 2000 -t 0.25
		for rate in 10000 20000 40000; do
			row latency "$system" $rate 64 -r $rate -t 0.1
		done
	done
}

# by_distance RTT OPTION...
by_distance() {
	local rtt=$1 system
	for system in total tcp; do row rtt $system "$rtt" 8000 "${@:2}"; done
	[ "$rtt" = 20 ] || return 0

	row rtt64 total "$rtt" 64 "${@:2}"
	state_rows "${@:2}"
}

# state_rows [OPTION...]
state_rows() {
	local system
	for system in state tcp; do row state $system "$rtt" 65536 -n 2 "$@"; done
}

# peer_rows SYSTEM: the sender is on the second node, which is not the sequencer.
peer_rows() {
	local rtt=0
	by_size peers "$1" '64 1000' -f 2
	row peertrip "$1" $rtt 64 -f 2 -o
	rtt=2
	row peertrip "$1" $rtt 64 -f 2 -o -t 0.5
}

# view_row NAME PATTERN COMMAND...: the time from COMMAND to a view at node 2, in ms
view_row() {
	local at
	at=$(bench_latency at "${@:3}")
	wait_for 5 grep -q "$2" $dir/t2 || fail "no view after $1"
	awk -v t="$at" -v name="$1" -v p="$2" \
		'$0 ~ p { printf "view/total/%s %.1f\n", name, ($1 - t) * 1000; exit }' \
		$dir/t2 >/dev/ttyS3
}

view_rows() {
	local i
	selected view/total/kill || selected view/total/cut || return 0
	prepare total
	for i in 1 2 3 4; do
		ip netns exec "n$i" member -g fail -l "$dir/m$i" -t "$dir/t$i" -s &
		pid[$i]=$!
	done
	wait_for 10 grep -q 'view of 4' $dir/t2 || fail "no view of four"
	# Otherwise the shell prints that it was killed.
	disown "${pid[4]}"
	view_row kill 'left .killed' kill -9 "${pid[4]}"
	view_row cut 'left .node down' ip link set v3 down
}

time='real time'
[ -z "${COUNTED:-}" ] || time="$((1 << COUNTED)) ns per instruction"
[ -n "${LIST-}" ] || echo "# Linux $(uname -r), $(nproc) CPU, $time" >/dev/ttyS3

by_size size 'total tcp zmq' "$sizes 1048576"
by_size size 'safe fifo tcp-64k' "$sizes"
by_size size 'batch nodelay udp' '64 1000'
by_size mixed 'total tcp' '1000 8000' -v
by_size senders 'total safe batch tcp zmq' 64 -s 3
by_load total safe nodelay zmq
state_rows
for groups in 16 256; do row groups total $groups 1000 -g $groups; done

by_distance 0.2
by_distance 2 -w 0.05
# A window that starts small needs many round trips to open.
by_distance 20 -w 0.5 -t 0.3

for loss in 0 1; do row loss total $loss 1000 -t 0.2; done
loss=''

by_size size tipc '64 1000'
cpg_rows

keyed=1
by_size key 'total ktls ktls-64k' '64 1000 8000'
row key ktls-nagle 64 64
row keystate state 0 65536 -n 2
by_size key 'tipc corosync' 1000
for system in total safe corosync; do peer_rows $system; done
keyed=0

for n in ${NODES:-8 16}; do
	row join total "$n" 1000 -j
	# A run has about as many messages at any size.
	each=$(awk "BEGIN { print $seconds * ($n > 8 ? $n / 8 : 1) }")
	for system in total tcp; do row nodes $system "$n" 1000 -t "$each"; done
done
n=4
view_rows
[ -n "${LIST-}" ] || nodes_down || fail "a namespace is left over"
