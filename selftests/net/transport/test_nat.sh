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

# configure N KEY PEER [HOST]: the bearer is 10.0.0.HOST, by default 10.0.0.N.
configure() {
	printf '%s\n' "key use $2" "node set id $1" "peer add $3" "bearer add 10.0.0.${4:-$1}" \
		"node set $(detect_settings 1200)" | on_host "$1" gsockctl restore -
}

network() {
	nodes_down && bridge_up && link_up 1 && link_up 2 && link_up 9 &&
		ip -n n9 addr add 10.0.0.19/24 dev eth0 || return
	unset 'pid[nat]'
	nat 4000
}

# pair KEY
pair() {
	network && configure 1 "$1" 10.0.0.9:4000 && configure 2 "$1" 10.0.0.19 &&
		wait_for 20 all_in_view 2 1 2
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

stop() { on_host "$1" gsockctl restore /dev/null; }
returns() { wait_for 30 all_in_view 2 1 2 && prints " up .*moved to 10.0.0.9 port $1" 1 peer show; }

# Node 2 restarts with another private address, as a container may, and so gets another port.
new_private_address() {
	pair "$(test_key)" && stop 2 && ip -n n2 addr add 10.0.0.12/24 dev eth0 || return
	nat 4002 12
	configure 2 "$(test_key)" 10.0.0.19 12 && returns 4002
}
poll=1 check 'a node that restarts with another private address and port returns' new_private_address

# configure_self N PEER...: node N derives its id, and those of its peers, from their lines.
# The start is forced, because node 2 does not have the first address of its own line.
configure_self() {
	{ printf '%s\n' "key use $(test_key)" 'bearer add self' && printf 'peer add %s\n' "${@:2}"; } |
		on_host "$1" gsockctl restore --force - && set_detect_time "$1" 1200
}
start_both() {
	configure_self 1 10.0.0.1 10.0.0.9:4000 && configure_self 2 10.0.0.19 '10.0.0.9:4000 alias 10.0.0.2'
}

# Node 1 restarts too, and so knows only the configured address and id of node 2.
both_restart() {
	network && start_both && wait_for 20 all_in_view 2 1 2 && stop 1 && stop 2 || return
	nat 4003
	start_both && returns 4003
}
poll=1 check 'so does one with another port whose peer has restarted too' both_restart

stays() {
	nat 4001
	wait_for 20 prints 'port 4001' 1 status && wait_for 20 prints ' down ' 1 peer show &&
		! prints moved 1 peer show
}
check 'two nodes without a key form one' pair none
check 'their peers do not move' stays

nodes_down
finish
