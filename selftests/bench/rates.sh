# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# Throughput from node 1 to the nodes 2 to 4, for run.sh and keyed.sh.
dir=/tmp/bench
mkdir -p $dir
seconds=${SECONDS_EACH:-1}

fail() {
	echo "bench: $*" >&2
	nodes_down
	exit 1
}

# rate: prints the lowest rate of the receivers, in messages per second. The time begins
# with the first send: a system with long queues may deliver all messages in one burst.
rate() {
	awk '$2 == "sent" { start = $NF }
		$2 == "received" { printf "%.0f\n", $3 / ($NF - start) }' $dir/send $dir/recv.* |
		sort -n | head -n 1
}

# receivers COMMAND...: starts one on each node but the first
receivers() {
	local i
	p=()
	for i in 2 3 4; do
		ip netns exec "n$i" "$@" >"$dir/recv.$i" &
		p+=($!)
	done
}

# finished: waits for the receivers, and fails if one of them has seen a wrong message
finished() {
	local i
	for i in "${p[@]}"; do wait "$i" || fail "$(cat $dir/recv.*)"; done
}

# group_rate SIZE
group_rate() {
	local p
	receivers bench_throughput recv "rate$1"
	in_node 1 bench_throughput send "rate$1" "$1" "$seconds" 4 >$dir/send ||
		fail "bench_throughput send"
	finished
	rate
}

# TIPC nodes discover each other on the bridge.
tipc_up() {
	local i
	for i in 1 2 3 4; do
		in_node "$i" tipc bearer enable media eth device eth0 || return
	done
}

tipc_down() {
	local i
	for i in 1 2 3 4; do
		in_node "$i" tipc bearer disable media eth device eth0
	done
}

# tipc_rate SIZE
tipc_rate() {
	local p
	receivers bench_throughput tipcrecv "$1"
	in_node 1 bench_throughput tipcsend "$1" "$1" "$seconds" 4 >$dir/send ||
		fail "bench_throughput tipcsend"
	finished
	rate
}

# udp_bound N: the receiver of node N listens on port 7777, which is 1E61 in hex
udp_bound() { in_node "$1" grep -q ':1E61 ' /proc/net/udp; }

# udp_rate SIZE
udp_rate() {
	local i p
	receivers bench_throughput udprecv 7777
	for i in 2 3 4; do wait_for 5 udp_bound "$i" || fail "no receiver"; done
	in_node 1 bench_throughput udpsend 7777 "$1" "$seconds" 10.0.0.2 10.0.0.3 10.0.0.4 \
		>$dir/send
	wait "${p[@]}"
	rate
}

describe() {
	local time="real time"
	[ -z "${COUNTED:-}" ] || time="$((1 << COUNTED)) ns per instruction"
	echo "$(uname -r), $(nproc) CPU, $time; one sender, three receivers"
}
