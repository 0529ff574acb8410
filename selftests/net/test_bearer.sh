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
. "$(dirname "$0")/lib.sh"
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

# result STATUS NAME: print one result, with the state of all nodes on failure.
result() { check "$2" test "$1" = 0; }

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
		in_node "$i" gsockctl node set id "$i" && set_detect_time "$i" &&
			in_node "$i" gsockctl bearer add "$(addr "$1" "$i")" || return
		for j in $nodes; do
			[ "$i" = "$j" ] ||
				in_node "$i" gsockctl peer add "$(addr "$1" "$j")" ||
				return
		done
	done
}

# start_traffic SIZE [COUNT]: send messages from node 1 to all other nodes in the
# background. Without COUNT, send until stop_traffic.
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
		$limit $members "${2:-0}" >"$tmp/send" 2>&1 &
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
	return $bad
}

# Wait until node 1 has sent another 300 kB, so that the next step of the test happens
# under traffic.
wait_progress() {
	wait_for 20 sent $(($(peer_stat 1 tx_bytes) + 300000))
}

# stop_traffic STATUS: stop the sender. Fail if a message was lost, or if STATUS is not
# 0.
stop_traffic() {
	kill "$sender"
	wait "$sender"
	wait_received "$(sed -n 's/^bench_throughput: sent \([0-9]*\) .*/\1/p' "$tmp/send")" &&
		[ "$1" = 0 ]
}

# exchange SIZE COUNT: send COUNT messages (fewer in a slow guest), and check that all
# arrive.
exchange() {
	local div=$((scale > volume_div ? scale : volume_div))
	local n=$((($2 + div - 1) / div))
	start_traffic "$1" $n
	wait_received $n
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

test_family() {
	net_up
	configure_nodes "$1" && exchange_all_sizes
	result $? "IPv$1: messages of 1 B to 1 MiB arrive"
	start_traffic 8000
	wait_progress && link_mtu 1280 && wait_progress
	stop_traffic $?
	result $? "IPv$1: all messages arrive while the MTU falls to 1280"
	wait_for 5 mtu_is "$2"
	result $? "IPv$1: datagrams have $2 bytes on a link of MTU 1280"
	exchange_all_sizes
	result $? "IPv$1: messages of all sizes arrive on a link of MTU 1280"
	link_mtu 9000
	exchange 1048576 4 && wait_for 5 mtu_is "$3"
	result $? "IPv$1: datagrams grow when the MTU rises to 9000"
	host_routes "$1" add && wait_for 5 mtu_is $(($3 - 5000)) &&
		host_routes "$1" del && wait_for 5 mtu_is "$3"
	result $? "IPv$1: a more specific route replaces the cached route"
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

test_link() {
	local n
	net_up
	pin_neighbours
	configure_nodes 4
	set_gso_max_segs 1
	exchange_all_sizes
	result $? 'messages arrive when all GSO packets are segmented in software'
	netem loss 10%
	exchange 8000 200 && exchange 1048576 3
	result $? 'messages arrive with 10 % loss of single datagrams'
	set_gso_max_segs 64
	exchange 8000 200 && exchange 1048576 3
	result $? 'messages arrive with 10 % loss of GSO packets'
	netem corrupt 5%
	exchange 64 1000 && exchange 8000 100 && exchange 100000 20
	result $? 'messages arrive intact with 5 % packet corruption'
	detects_corruption
	result $? 'corrupt datagrams are counted in InCsumErrors'
	netem limit 100000
	for n in $nodes; do
		in_node "$n" offload eth0 off
	done
	n=$(udp_stat 2 InCsumErrors)
	exchange_all_sizes && [ "$(udp_stat 2 InCsumErrors)" = "$n" ]
	result $? 'without checksum offload, all checksums are valid'
	netem corrupt 5%
	detects_corruption
	result $? 'without checksum offload, corrupt datagrams are detected'
	net_down
}

test_busy_poll() {
	local old
	needs_guest 'it changes global settings'
	old=$(sysctl -n net.core.busy_read)
	sysctl -qw net.core.busy_read=50 net.core.busy_poll=50
	net_up
	configure_nodes 4
	exchange 64 1000 && exchange 8000 200
	result $? 'messages arrive with busy_read set before the bearer is added'
	sysctl -qw net.core.busy_read=0
	in_node 2 gsockctl bearer del 10.0.0.2
	in_node 2 gsockctl bearer add 10.0.0.2
	sysctl -qw net.core.busy_read=50
	exchange 64 1000 && exchange 8000 200
	result $? 'messages arrive with busy_read set after the bearer is added'
	sysctl -qw net.core.busy_read="$old" net.core.busy_poll=0
	net_down
}

pmtu_learned() {
	mtu_is "$1" || { exchange 8000 20 && mtu_is "$1"; }
}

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
		in_node "$i" gsockctl node set id "$i"
		set_detect_time "$i"
		if [ "$family" = 4 ]; then
			in_node "$i" gsockctl bearer add "10.0.$i.1"
			in_node "$i" gsockctl peer add "10.0.$j.1"
		else
			in_node "$i" gsockctl bearer add "fd00:$i::1"
			in_node "$i" gsockctl peer add "fd00:$j::1"
		fi
	done
	exchange 8000 100
	result $? "IPv$family: messages arrive through a router"
	start_traffic 8000
	wait_progress && ip -n nr link set v2 mtu 1300 &&
		ip -n n2 link set eth0 mtu 1300 && wait_progress
	stop_traffic $?
	result $? "IPv$family: all messages arrive while the MTU behind the router falls"
	# ICMP errors are rate-limited, so keep sending large messages until one
	# arrives.
	wait_for 30 pmtu_learned "$2"
	result $? "IPv$family: the sender learns the path MTU from ICMP"
	exchange 64 1000 && exchange 1048576 4
	result $? "IPv$family: messages of all sizes arrive with the reduced path MTU"
	ip netns del nr
	net_down
}

pmtu_clamped() { [ "$(peer_stat 2 mtu)" = 1232 ]; }

# A PMTU clamp is only the node's estimate. It must not change the host's routes, which
# other programs use too.
routes_untouched() {
	local i
	for i in 1 3; do
		no grep -q mtu < <(ip -n n2 route get "$(addr "$1" $i)") || return
	done
}

# The node tries its former MTU once a minute, with a probe that must not be fragmented.
test_raise() {
	local poll=5
	no wait_for 70 no pmtu_clamped
	result $? "the clamp stays while the switch port drops large datagrams"
	ip link set v2 mtu 1500 && wait_for 70 no pmtu_clamped && exchange 8000 100
	result $? "the clamp is lifted when the port is repaired"
}

# PMTU black hole: a switch port drops datagrams that exceed its MTU, without an ICMP
# error. Heartbeats still arrive.
test_black_hole() {
	net_up
	configure_nodes "$1"
	set_gso_max_segs 1
	exchange 8000 100
	result $? "IPv$1: messages arrive before the PMTU black hole appears"
	start_traffic 8000
	wait_progress && ip link set v2 mtu 1300 && wait_progress
	stop_traffic $?
	result $? "IPv$1: all messages arrive when a switch port drops large datagrams"
	wait_for 10 pmtu_clamped
	result $? "IPv$1: the node behind that port clamps its path MTU"
	in_node 2 gsockctl status | grep 'path MTU clamped: .* same MTU' >/dev/null
	result $? "IPv$1: its status names the remedy"
	exchange 64 1000 && exchange 1048576 4
	result $? "IPv$1: messages of all sizes arrive with the clamped path MTU"
	routes_untouched "$1"
	result $? "IPv$1: the host's routes have not changed"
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
	wait_progress
}

# Each bearer is absent for less than the detection time, so no node is suspected and no
# message may be lost. Each node keeps a second bearer meanwhile, because a node leaves
# its cluster when its last bearer is deleted.
test_cycle_bearers() {
	local i
	net_up
	configure_nodes 4
	for i in $nodes; do
		in_node "$i" gsockctl node set detect 20000
	done
	in_node 2 gsockctl bearer add fd00::2
	start_traffic 1000
	cycle_bearers
	stop_traffic $?
	result $? 'all messages arrive while bearers are removed and added'
	net_down
}

module_in_use() {
	! module_unused
}

module_unused() {
	grep -q '^gsock [0-9]* 0 ' /proc/modules
}

test_unload() {
	needs_guest 'it unloads the module'
	net_up
	configure_nodes 4
	ip netns exec n2 bench_throughput recv idle >"$tmp/err" 2>&1 &
	wait_for 10 module_in_use
	no rmmod gsock 2>"$tmp/err"
	result $? 'the module cannot be unloaded while a socket is open'
	kill $!
	wait_for 10 module_unused
	result $? 'the module reference is dropped when the socket owner is killed'
	ip netns exec n1 bench_throughput udpsend 7018 100 3 10.0.0.2 10.0.0.3 >"$tmp/send" &
	wait_for 5 rmmod gsock 2>"$tmp/err"
	result $? 'the module can be unloaded while its bearers receive datagrams'
	wait
	insmod /lib/gsock.ko
	configure_nodes 4 && exchange 1000 500
	result $? 'messages arrive after the module is reloaded'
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
