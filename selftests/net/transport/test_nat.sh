#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Node 2 is behind NAT, which gives it another port. No program but the kernel follows it.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

explain() { ctl 1 status; ctl 1 peer show; ctl 2 status; }

# nat PORT [N]: let node 1 see node N, by default 2, at 10.0.0.9 and PORT.
nat() {
	[ -z "${pid[nat]-}" ] || kill_bg nat
	/bin/nsenter -n/run/netns/n9 udp_nat 10.0.0.19 "10.0.0.${2:-2}" 10.0.0.9 "$1" 10.0.0.1 &
	pid[nat]=$!
}

# configure N KEY PEER [BEARER]
configure() {
	printf '%s\n' "key use $2" "node set id $1" "peer add $3" "bearer add ${4:-10.0.0.$1}" \
		"node set $(detect_settings 1200)" | on_host "$1" gsockctl restore -
}

# pair KEY
pair() {
	nodes_down && bridge_up && link_up 1 && link_up 2 && link_up 9 &&
		ip -n n9 addr add 10.0.0.19/24 dev eth0 || return
	unset 'pid[nat]'
	nat 4000
	configure 1 "$1" 10.0.0.9:4000 && configure 2 "$1" 10.0.0.19 && wait_for 20 all_in_view 2 1 2
}

# follows PORT PATTERN: rebind, and wait until the peer is up with a matching note.
follows() {
	local before
	before=$(epoch 1)
	nat "$1"
	wait_for 20 prints " up .*$2" 1 peer show && wait_for 20 all_in_view 2 1 2 &&
		[ "$(epoch 1)" = "$before" ] && prints '2 of 2 votes' 1 status
}

check 'two nodes with a key form a cluster through NAT' pair "$(test_key)"
check 'the peer follows a new port, without a view change' follows 4001 'moved to 10.0.0.9 port 4001'
check 'status notes that' prints 'has moved to port 4001' 1 status
check 'the peer returns to the configured one' follows 4000 'ms *$'

# An attacker relays node 3 to the port of node 2. An alias takes the place of forged sources.
after_relay() {
	link_up 3 && ctl 1 peer add 10.0.0.3 &&
		configure 3 "$(test_key)" $'10.0.0.1 alias 10.0.0.19\npeer add 10.0.0.99' &&
		wait_for 20 prints '10.0.0.3 .* up ' 1 peer show || return
	nat 4000 3 && wait_for 20 prints '4000  *3 .* up ' 1 peer show &&
		nat 4002 && wait_for 60 prints ' up .*port 4002' 1 peer show
}
poll=1 check 'it follows a new port after another node was relayed to the old one' after_relay

# Node 2 has a second bearer. An attacker relays the challenges of node 1 to that one.
after_other_bearer() {
	pair "$(test_key)" && ip -n n2 addr add 10.0.0.12/24 dev eth0 &&
		on_host 2 gsockctl bearer add 10.0.0.12 || return
	nat 4000 12 && pause 5 && nat 4002 && wait_for 30 prints ' up .*port 4002' 1 peer show
}
poll=1 check 'and after the node was reached at another bearer' after_other_bearer

# The host behind NAT reboots, and gets another private address, and so another port.
new_private_address() {
	link_cut 2 && ip netns del n2 && link_up 2 && ip -n n2 addr add 10.0.0.22/24 dev eth0 &&
		nat 4003 22 && configure 2 "$(test_key)" 10.0.0.19 10.0.0.22 &&
		wait_for 30 all_in_view 2 1 2
}
poll=1 check 'a node that restarts with another private address is admitted' new_private_address

stays() {
	nat 4001
	wait_for 20 prints 'port 4001' 1 status && wait_for 20 prints ' down ' 1 peer show &&
		! prints moved 1 peer show
}
check 'two nodes without a key form one' pair none
check 'their peers do not move' stays

nodes_down
finish
