#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest side of `make bench`: one sender and three receivers in four network
# namespaces. AF_GROUP, TIPC and UDP are measured in turn during one boot. By default
# the guest runs in virtual time, with 2^COUNTED ns per instruction. The ratios then
# compare the instructions per message on all four nodes, and vary by about 2 % between
# runs. The absolute rates mean little.
. /selftests/net/lib.sh
# shellcheck source=selftests/bench/rates.sh
. /root/rates.sh

rates() {
	local size total safe tipc=0 udp have_tipc=1
	tipc_up >$dir/tipc 2>&1 || have_tipc=0
	echo "messages/s at the slowest receiver:"
	echo " bytes   total    safe    TIPC     UDP  total/TIPC  total/UDP  safe/total"
	for size in 64 1000 8000; do
		total=$(group_rate $size) || exit
		safe=$(ORDER=4 group_rate $size) || exit
		[ $have_tipc = 0 ] || tipc=$(tipc_rate $size) || exit
		udp=$(udp_rate $size)
		awk -v size=$size -v total="$total" -v safe="$safe" \
			-v tipc="$tipc" -v udp="$udp" '
			function ratio(a, b) {
				return b > 0 ? sprintf("%.2f", a / b) : "-"
			}
			BEGIN {
				printf "%6d %7d %7d %7s %7d %11s %10s %11s\n",
					size, total, safe, tipc ? tipc : "-",
					udp, ratio(total, tipc),
					ratio(total, udp), ratio(safe, total)
			}'
	done
	if [ $have_tipc = 1 ]; then
		tipc_down
	else
		echo "no TIPC here: $(head -n 1 $dir/tipc)"
	fi
}

# latency GROUP
latency() {
	local i p=()
	for i in 2 3 4; do
		ip netns exec "n$i" bench_latency recv "$1" 2000 >"$dir/latency.$i" &
		p+=($!)
	done
	in_node 1 bench_latency send "$1" 2000 4
	wait "${p[@]}"
	cat $dir/latency.*
}

# since TIME FILE PATTERN: print the delay from TIME to the first matching line.
since() {
	awk -v t="$1" -v p="$3" '$0 ~ p { printf "%.1f ms\n", ($1 - t) * 1000; exit }' \
		"$2"
}

members() {
	local i
	for i in 1 2 3 4; do
		ip netns exec "n$i" member -g fail -l "$dir/m$i" -t "$dir/t$i" \
			-s &
		pid[$i]=$!
	done
	wait_for 10 grep -q 'view of 4' $dir/t2 || fail "no view of four"
}

nodes_up 4 || fail "no cluster of four"
describe
rates
echo
echo "one message of 64 B, total order, idle (median, 99 %; microseconds), each receiver:"
latency idle
echo "the same, safe:"
ORDER=4 latency idle-safe
echo
members
# Otherwise the shell prints that it was killed.
disown "${pid[4]}"
bench_latency at kill -9 "${pid[4]}" >$dir/at
wait_for 5 grep -q 'left (killed by signal 9)' $dir/t2 || fail "no view after SIGKILL"
echo "SIGKILL to the view at another node: $(since "$(cat $dir/at)" $dir/t2 'left .killed')"
bench_latency at ip link set v3 down >$dir/at
wait_for 5 grep -q 'left (node down)' $dir/t2 || fail "no view after the cut"
echo "link cut to the view at another node: $(since "$(cat $dir/at)" $dir/t2 'left .node down')"
nodes_down || fail "a namespace is left over"
