#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Several sockets of a bearer receive at once, while the bearer is deleted, added and moved to a
# new device, and while its namespace ends. The two senders have consecutive addresses, and so
# different sockets. ../../bench/receive.sh measures what the sockets gain.
# check: VMICOUNT= VMSMP=2
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
[ "$(nproc)" -ge 2 ] || skip_all 'needs two processors'
dir=$(mktemp -d)
senders=(2 3)

explain() { ctl 1 status; tail "$dir"/*; }

# has_sockets COUNT: succeed if so many UDP sockets of node 1 have its address and port.
has_sockets() { [ "$(on 1 grep -cE ' (0100000A|0A000001):1B6A ' /proc/net/udp)" = "$1" ]; }
sockets=$(grep -c '^cpu[0-9]' /proc/stat)
((sockets <= 8)) || sockets=8

# The second bearer keeps node 1 in the cluster while the first one is deleted. The slow links
# of the senders leave processor time to this script.
cluster() {
	local i

	nodes_up 3 && tolerate_link_flaps && ctl 1 bearer add 127.0.0.1 port 7019 --force || return
	for i in "${senders[@]}"; do
		tc -n "n$i" qdisc add dev eth0 root tbf rate 20mbit burst 70k latency 20ms || return
	done
}

start_traffic() {
	local i

	for i in "${senders[@]}"; do
		launch "receiver$i" "$dir/to$i" on 1 bench_throughput recv "from$i"
		launch "sender$i" "$dir/from$i" /bin/nsenter "-n/run/netns/n$i" \
			bench_throughput send "from$i" 20000 3600 2
	done
}

# A receiver fails if a message is missing, damaged or out of order.
stop_traffic() {
	local i

	for i in "${senders[@]}"; do
		kill "${pid[sender$i]}" && wait "${pid[sender$i]}" &&
			wait "${pid[receiver$i]}" || return
	done
}

has_received() { [ "$(counter 1 rx_packets)" -ge "$1" ]; }
traffic_flows() { wait_for 20 has_received $(($(counter 1 rx_packets) + 1000)); }

# replace_bearer OPTION...
replace_bearer() {
	ctl 1 bearer del 10.0.0.1 && has_sockets 0 &&
		ctl 1 bearer add 10.0.0.1 "$@" --force && has_sockets "$sockets" && traffic_flows
}

# The new device has the old link-layer address, which the senders remember.
replace_device() {
	local lladdr

	lladdr=$(in_node 1 cat /sys/class/net/eth0/address) && ip link del v1 &&
		ip link add v1 up master br0 type veth peer name eth0 address "$lladdr" netns n1 &&
		ip -n n1 addr add 10.0.0.1/24 dev eth0 && ip -n n1 link set eth0 up &&
		traffic_flows && has_sockets "$sockets"
}

end_node() {
	local processes

	mapfile -t processes < <(ip netns pids n1)
	kill -9 "${processes[@]}" && ip netns del n1 && wait_for 20 no_link v1
}

check 'three nodes form a cluster' cluster
check 'a bearer has a socket for each processor' has_sockets "$sockets"
start_traffic
check 'two peers send to it' traffic_flows
for options in '' 'discover on' 'dev eth0 discover on'; do
	# shellcheck disable=SC2086 # $options has several words.
	check "the bearer is replaced meanwhile${options:+, with $options}" replace_bearer $options
done
check 'its device is replaced meanwhile' replace_device
check 'all messages have arrived in order' stop_traffic

start_traffic
check 'the peers send again' traffic_flows
check 'the namespace ends meanwhile' end_node
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
