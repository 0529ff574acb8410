#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The UDP bearer: IPv4 and IPv6, path MTU discovery, GSO, packet loss, checksums, and
# adding and deleting bearers under traffic. Runs all tests, or one: test_bearer.sh link
#
#   n1      n2      n3    one namespace each, eth0
#    |       |       |
#    +------br0------+    10.0.0.N/24, fd00::N/64
#
#   n1 ---- r ---- n2     test_router: 10.0.N.1, fd00:N::1
set -u
# Functions that are only called through wait_for look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
nodes='1 2 3'

explain() {
	local i
	cat "$tmp"/recv* "$tmp"/send 2>/dev/null
	for i in $nodes; do
		echo "node $i:"
		in_node "$i" gsockctl node show
		in_node "$i" gsockctl peer show
		in_node "$i" gsockctl counters show
	done
}

addr() {
	if [ "$1" = 4 ]; then echo "10.0.0.$2"; else echo "fd00::$2"; fi
}

# link_mtu MTU: set the MTU at both ends of every link.
link_mtu() {
	local i
	for i in $nodes; do
		ip -n "n$i" link set eth0 mtu "$1"
		ip link set "v$i" mtu "$1"
	done
}

net_up() {
	local i
	sysctl -qw net.ipv6.conf.default.accept_dad=0
	ip link add br0 type bridge
	ip link set br0 up
	for i in $nodes; do
		ip netns add "n$i"
		in_node "$i" sysctl -qw net.ipv6.conf.default.accept_dad=0
		# The kernel destroys old namespaces and their devices asynchronously.
		wait_for 20 no_link "v$i"
		ip link add "v$i" type veth peer name eth0 netns "n$i" \
			address "02:00:00:00:00:0$i"
		ip link set "v$i" master br0 up
		ip -n "n$i" addr add "10.0.0.$i/24" dev eth0
		ip -n "n$i" addr add "fd00::$i/64" dev eth0 nodad
		ip -n "n$i" link set eth0 up
		ip -n "n$i" link set lo up
	done
}

net_down() {
	local i
	for i in $nodes r; do
		ip netns del "n$i" 2>/dev/null
	done
	ip link del br0 2>/dev/null
}

# configure_nodes FAMILY: give every node an ID, a bearer and its peers.
configure_nodes() {
	local i j
	for i in $nodes; do
		use_key "$i" && in_node "$i" gsockctl node set id "$i" && set_detect_time "$i" ||
			return
		for j in $nodes; do
			[ "$i" = "$j" ] ||
				in_node "$i" gsockctl peer add "$(addr "$1" "$j")" ||
				return
		done
		in_node "$i" gsockctl bearer add "$(addr "$1" "$i")" || return
	done
}

# start_traffic SIZE [COUNT]: send messages from node 1 to all other nodes in the
# background. Without COUNT, send until the process $sender is killed.
start_traffic() {
	local i limit=$((80 * scale))
	name=g$RANDOM members=0
	rm -f "$tmp"/recv* "$tmp"/send
	for i in $nodes; do
		members=$((members + 1))
		[ "$i" = 1 ] ||
			ip netns exec "n$i" bench_throughput recv "$name" >"$tmp/recv$i" 2>&1 &
	done
	ip netns exec n1 timeout $((limit + 10)) bench_throughput send "$name" "$1" \
		"$limit" "$members" "${2:-0}" >"$tmp/send" 2>&1 &
	sender=$!
}

# wait_received COUNT: wait for the sender and the receivers to exit. Succeed if each
# receiver got exactly COUNT messages, all intact.
wait_received() {
	local i bad=0
	wait
	for i in $nodes; do
		[ "$i" = 1 ] ||
			grep -q "received $1, wrong 0" "$tmp/recv$i" || bad=1
	done
	return "$bad"
}

# Wait until node 1 has sent another 300 kB, so that the next step of the test happens
# under traffic.
wait_progress() {
	wait_for 20 sent $(($(peer_stat 1 tx_bytes) + 300000))
}

# under_traffic SIZE COMMAND...: run COMMAND while messages of SIZE bytes flow. Fail if a
# message is lost, or if COMMAND fails.
under_traffic() {
	local status

	start_traffic "$1"
	wait_progress && "${@:2}" && wait_progress
	status=$?

	kill "$sender"
	wait "$sender"
	wait_received "$(sed -n 's/^bench_throughput: sent \([0-9]*\) .*/\1/p' "$tmp/send")" &&
		[ "$status" = 0 ]
}

# exchange SIZE COUNT [SIZE COUNT]...: send COUNT messages (fewer in a slow guest) of each
# SIZE, and succeed if all arrive.
exchange() {
	local n div=$((scale > volume_div ? scale : volume_div))

	while [ $# -gt 0 ]; do
		n=$((($2 + div - 1) / div))
		start_traffic "$1" "$n"
		wait_received "$n" || return
		shift 2
	done
}

# peer_stat N KEY: print the maximum of a JSON field over the peers of node N.
peer_stat() {
	in_node "$1" gsockctl -j peer show | tr ',{}[]' '\n' |
		sed -n "s/^ *\"$2\": *//p" | sort -n | tail -n 1
}

mtu_is() {
	[ "$(peer_stat 1 mtu)" = "$1" ]
}

# sent BYTES: succeed if node 1 has sent at least BYTES to some peer.
sent() {
	[ "$(peer_stat 1 tx_bytes)" -ge "$1" ]
}

# udp_stat N FIELD: print a UDP counter from /proc/net/snmp of node N.
udp_stat() {
	# shellcheck disable=SC2016
	in_node "$1" awk -v f="$2" '$1 == "Udp:" { if (h) print $h;
		for (i = 2; i <= NF; i++) if ($i == f) h = i }' /proc/net/snmp
}

exchange_all_sizes() {
	exchange 1 100 && exchange 7 300 && exchange 64 3000 &&
		exchange 1000 1000 && exchange 1001 400 &&
		exchange 8000 300 && exchange 60000 40 &&
		exchange 1048576 4
}

# host_routes FAMILY add|del: change node 1's host routes to its peers, of MTU 4000.
host_routes() {
	ip -n n1 route "$2" "$(addr "$1" 2)" dev eth0 mtu 4000 &&
		ip -n n1 route "$2" "$(addr "$1" 3)" dev eth0 mtu 4000
}

starts_with_all_sizes() { configure_nodes "$1" && exchange_all_sizes; }

datagrams_grow_to() { exchange 1048576 4 && wait_for 5 mtu_is "$1"; }

follows_host_routes() {
	local family=$1 full_size=$2
	host_routes "$family" add && wait_for 5 mtu_is $((full_size - 5000)) &&
		host_routes "$family" del && wait_for 5 mtu_is "$full_size"
}

test_family() {
	net_up
	check "IPv$1: messages of 1 B to 1 MiB arrive" starts_with_all_sizes "$1"
	check "IPv$1: all messages arrive while the MTU falls to 1280" \
		under_traffic 8000 link_mtu 1280
	check "IPv$1: datagrams have $2 bytes on a link of MTU 1280" wait_for 5 mtu_is "$2"
	check "IPv$1: messages of all sizes arrive on a link of MTU 1280" exchange_all_sizes
	link_mtu 9000
	check "IPv$1: datagrams grow when the MTU rises to 9000" datagrams_grow_to "$3"
	check "IPv$1: a more specific route replaces the cached route" follows_host_routes "$1" "$3"
	net_down
}

set_gso_max_segs() {
	local i
	for i in $nodes; do
		ip -n "n$i" link set eth0 gso_max_segs "$1"
		ip link set "v$i" gso_max_segs "$1"
	done
}

netem() {
	local i
	for i in $nodes; do
		in_node "$i" tc qdisc del dev eth0 root 2>"$tmp/err"
		in_node "$i" tc qdisc add dev eth0 root netem "$@"
	done
}

# ARP has no checksum, so a corrupt reply would cut a link until the next resolution.
pin_neighbours() {
	local i j
	for i in $nodes; do
		for j in $nodes; do
			ip -n "n$j" neigh replace "10.0.0.$i" dev eth0 \
				lladdr "02:00:00:00:00:0$i"
		done
	done
}

# detects_corruption: exchange messages until node 2 has counted a checksum error.
# One exchange takes only about 80 packets, and netem may spare them all.
detects_corruption() {
	local before round
	before=$(udp_stat 2 InCsumErrors)
	for ((round = 0; round < 20; round++)); do
		exchange 8000 300 || return
		[ "$(udp_stat 2 InCsumErrors)" -gt "$before" ] && return
	done
	return 1
}

checksums_are_valid() {
	local before
	before=$(udp_stat 2 InCsumErrors)
	exchange_all_sizes && [ "$(udp_stat 2 InCsumErrors)" = "$before" ]
}

test_link() {
	local n
	net_up
	pin_neighbours
	configure_nodes 4
	set_gso_max_segs 1
	check 'messages arrive when all GSO packets are segmented in software' exchange_all_sizes
	netem loss 10%
	check 'messages arrive with 10 % loss of single datagrams' exchange 8000 200  1048576 3
	set_gso_max_segs 64
	check 'messages arrive with 10 % loss of GSO packets' exchange 8000 200  1048576 3
	netem corrupt 5%
	check 'messages arrive intact with 5 % packet corruption' \
		exchange 64 1000  8000 100  100000 20
	check 'corrupt datagrams are counted in InCsumErrors' detects_corruption
	netem limit 100000
	for n in $nodes; do
		in_node "$n" offload eth0 off tx rx
	done
	check 'without checksum offload, all checksums are valid' checksums_are_valid
	netem corrupt 5%
	check 'without checksum offload, corrupt datagrams are detected' detects_corruption
	net_down
}

test_busy_poll() {
	local old
	needs_guest 'it changes global settings'
	old=$(sysctl -n net.core.busy_read)
	sysctl -qw net.core.busy_read=50 net.core.busy_poll=50
	net_up
	configure_nodes 4
	check 'messages arrive with busy_read set before the bearer is added' \
		exchange 64 1000  8000 200
	sysctl -qw net.core.busy_read=0
	in_node 2 gsockctl bearer del 10.0.0.2
	in_node 2 gsockctl bearer add 10.0.0.2
	sysctl -qw net.core.busy_read=50
	check 'messages arrive with busy_read set after the bearer is added' \
		exchange 64 1000  8000 200
	sysctl -qw net.core.busy_read="$old" net.core.busy_poll=0
	net_down
}

pmtu_learned() {
	mtu_is "$1" || { exchange 8000 20 && mtu_is "$1"; }
}

lower_mtu_behind_router() { ip -n nr link set v2 mtu 1300 && ip -n n2 link set eth0 mtu 1300; }

# The link with the small MTU is behind a router, so the sender learns the path MTU only
# from ICMP errors.
test_router() {
	local nodes='1 2' family=$1 i j
	for i in 1 2 r; do
		ip netns add "n$i"
		ip -n "n$i" link set lo up
		in_node "$i" sysctl -qw net.ipv6.conf.default.accept_dad=0
	done
	in_node r sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
	for i in $nodes; do
		ip link add eth0 netns "n$i" type veth peer name "v$i" netns nr
		ip -n "n$i" addr add "10.0.$i.1/24" dev eth0
		ip -n "n$i" addr add "fd00:$i::1/64" dev eth0 nodad
		ip -n nr addr add "10.0.$i.254/24" dev "v$i"
		ip -n nr addr add "fd00:$i::fe/64" dev "v$i" nodad
		ip -n "n$i" link set eth0 up
		ip -n nr link set "v$i" up
		ip -n "n$i" route add default via "10.0.$i.254"
		ip -n "n$i" -6 route add default via "fd00:$i::fe"
	done
	for i in $nodes; do
		j=$((3 - i))
		use_key "$i" && in_node "$i" gsockctl node set id "$i"
		set_detect_time "$i"
		if [ "$family" = 4 ]; then
			in_node "$i" gsockctl bearer add "10.0.$i.1"
			in_node "$i" gsockctl peer add "10.0.$j.1"
		else
			in_node "$i" gsockctl bearer add "fd00:$i::1"
			in_node "$i" gsockctl peer add "fd00:$j::1"
		fi
	done
	check "IPv$family: messages arrive through a router" exchange 8000 100
	check "IPv$family: all messages arrive while the MTU behind the router falls" \
		under_traffic 8000 lower_mtu_behind_router
	# ICMP errors are rate-limited, so keep sending large messages until one
	# arrives.
	check "IPv$family: the sender learns the path MTU from ICMP" wait_for 30 pmtu_learned "$2"
	check "IPv$family: messages of all sizes arrive with the reduced path MTU" \
		exchange 64 1000  1048576 4
	ip netns del nr
	net_down
}

pmtu_clamped() { [ "$(peer_stat 2 mtu)" = 1232 ]; }

# A PMTU clamp is only the node's estimate. It must not change the host's routes, which
# other programs use too.
routes_untouched() {
	local i
	for i in 1 3; do
		no grep -q mtu < <(ip -n n2 route get "$(addr "$1" "$i")") || return
	done
}

repair_lifts_clamp() {
	ip link set v2 mtu 1500 && wait_for 70 no pmtu_clamped && exchange 8000 100
}

# The node tries its former MTU once a minute, with a probe that must not be fragmented.
test_raise() {
	local poll=5
	check "the clamp stays while the switch port drops large datagrams" \
		no wait_for 70 no pmtu_clamped
	check "the clamp is lifted when the port is repaired" repair_lifts_clamp
}

# PMTU black hole: a switch port drops datagrams that exceed its MTU, without an ICMP
# error. Heartbeats still arrive.
test_black_hole() {
	net_up
	configure_nodes "$1"
	set_gso_max_segs 1
	check "IPv$1: messages arrive before the PMTU black hole appears" exchange 8000 100
	check "IPv$1: all messages arrive when a switch port drops large datagrams" \
		under_traffic 8000 ip link set v2 mtu 1300
	check "IPv$1: the node behind that port clamps its path MTU" wait_for 10 pmtu_clamped
	check "IPv$1: its status says so" prints 'path MTU clamped: .* which sizes pass' 2 status
	check "IPv$1: messages of all sizes arrive with the clamped path MTU" \
		exchange 64 1000  1048576 4
	check "IPv$1: the host's routes have not changed" routes_untouched "$1"
	[ "$1" = 6 ] || test_raise
	net_down
}

cycle_bearers() {
	local i
	for i in 1 2 3; do
		wait_progress && in_node 2 gsockctl bearer del 10.0.0.2 &&
			in_node 2 gsockctl bearer add 10.0.0.2 &&
			in_node 3 gsockctl bearer add fd00::3 &&
			in_node 3 gsockctl bearer del fd00::3 || return
	done
}

# Each bearer is absent for less than the detection time, so no node is suspected and no
# message may be lost. Each node keeps a second bearer meanwhile, because a node leaves
# its cluster when its last bearer is deleted.
test_cycle_bearers() {
	net_up
	DETECT_MS=$((20000 / scale)) configure_nodes 4
	in_node 2 gsockctl bearer add fd00::2
	check 'all messages arrive while bearers are removed and added' \
		under_traffic 1000 cycle_bearers
	net_down
}

module_in_use() {
	! module_unused
}

module_unused() {
	grep -q '^gsock [0-9]* 0 ' /proc/modules
}

starts_again() { configure_nodes 4 && exchange 1000 500; }

test_unload() {
	needs_guest 'it unloads the module'
	net_up
	configure_nodes 4
	ip netns exec n2 bench_throughput recv idle >"$tmp/err" 2>&1 &
	wait_for 10 module_in_use
	check 'the module cannot be unloaded while a socket is open' no rmmod gsock
	kill $!
	check 'the module reference is dropped when the socket owner is killed' \
		wait_for 10 module_unused
	ip netns exec n1 bench_throughput udpsend 7018 100 3 10.0.0.2 10.0.0.3 >"$tmp/send" &
	check 'the module can be unloaded while its bearers receive datagrams' \
		wait_for 5 rmmod gsock
	wait
	insmod_standalone /lib/gsock.ko
	check 'messages arrive after the module is reloaded' starts_again
	net_down
}

if [ $# -gt 0 ]; then
	"test_$1" "${@:2}"
else
	test_family 4 1252 8972
	test_family 6 1232 8952
	test_router 4 1272
	test_router 6 1252
	test_black_hole 4
	test_black_hole 6
	test_link
	test_cycle_bearers
	test_busy_poll
	test_unload
fi
finish
