#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended
# 256 gossip members on four nodes, at 5 % loss: aggregates, ring, tree and lookup after the
# start, a kill, a join, a cut and its end. The members of node N have the mean load 10 N.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit
explain() { head -n 1 ./*.out crowd.*; }
each=${GOSSIP_MEMBERS:-64}
# In seconds, which are also rounds.
deadline=150

start() {
	/bin/nsenter "-n/run/netns/n$1" kit_gossip_crowd crowd "$each" "${1}0" $((1000 * scale)) \
		>"$1.out" 2>&1 &
	pid[$1]=$!
}

# agree NODE...: succeed if all members of these nodes have their count and mean within 1 %,
# and form one ring and one tree.
agree() {
	local files=("${@/#/crowd.}")
	awk -v n=$(($# * each)) -v mean="$((($(IFS=+ && echo "$*")) * 10000 / $#))e-3" '
		function off(x, exact) { return x < 0.99 * exact || x > 1.01 * exact }
		/^members/ { bad += off($2, n) + off($3, n) + off($5, mean) + off($6, mean); next }
		{ first = $1 ""; successor[first] = $2 ""; parent[first] = $3 ""; roots += $3 == "none" }
		END {
			for (m = successor[first]; m != first && steps < n; m = successor[m])
				steps++
			for (m in parent)
				bad += parent[m] != "none" && !(parent[m] in parent)
			exit bad || steps != n - 1 || roots != 1
		}' "${files[@]/%/0}"
}
# converge NODE...: wait until they agree, and note how long that took.
converge() {
	local since=$SECONDS
	wait_for "$deadline" agree "$@" && echo "# nodes $*: $((SECONDS - since)) s" >>durations
}
find_on() { wait_for 30 in_node "$1" gsock gossip find crowd "$2"; }

begin() {
	nodes_up 4 || return
	for n in 1 2 3 4; do
		tc -n "n$n" qdisc add dev eth0 root netem loss 5% && start "$n" || return
	done
	converge 1 2 3 4 && find_on 1 40.3 && in_node 2 gsock gossip get crowd
}
check "$((4 * each)) members converge" begin

killed() { kill_bg 2 && rm crowd.20 && converge 1 3 4 && find_on 2 30.1; }
check 'a quarter of them are killed' killed

joined() { start 2 && converge 1 2 3 4 && find_on 3 20.1; }
check 'as many join' joined

cut_off() { link_cut 4 && converge 1 2 3 && converge 4; }
check 'both sides of a cut converge' cut_off

healed() { link_heal 4 && converge 1 2 3 4 && find_on 1 40.2; }
check 'the sides merge' healed

cat durations
cd / && rm -r "$dir"
nodes_down
finish
