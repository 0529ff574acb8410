# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# faults.sh SEED: injects one random fault after another, until "gsock-lab calm" kills it. The
# faults and their lengths depend only on the seed and on the number of nodes.
set -u
# shellcheck source=tools/lab/guest/nodes.sh
. /run/gsock-lab/guest/nodes.sh

# pause_between MIN MAX: sleep for a random number of milliseconds.
pause_between() {
	local ms=$(($1 + RANDOM % ($2 - $1))) seconds
	printf -v seconds '%d.%03d' $((ms / 1000)) $((ms % 1000))
	pause "$seconds"
}

inject() {
	echo "gsock-lab: at $SECONDS s: $*"
	gsock-lab "$@"
}

# Set $victims to a random minority of the nodes, but at least one node.
choose_victims() {
	local first=$((RANDOM % size)) count=1 i

	((size < 5)) || count=$((1 + RANDOM % ((size - 1) / 2)))
	victims=${all_nodes[first]}
	for ((i = 1; i < count; i++)); do
		victims+=,${all_nodes[(first + i) % size]}
	done
}

# The others continue without the victims: the detection time is 1.2 s.
long_cut() {
	inject cut "$victims"
	pause_between 2500 4500
	inject heal "$victims"
}

# The victims may be suspended, and yet stay in the view.
short_cut() {
	inject cut "$victims"
	pause_between 300 1200
	inject heal "$victims"
}

no_quorum() {
	local node
	for node in "${all_nodes[@]}"; do inject cut "$node"; done
	pause_between 1500 3000
	inject heal all
}

crash() {
	inject crash "$victims"
	pause_between 500 3500
	inject restart "$victims"
}

slow_link() {
	inject slow "$victims" $((20 + RANDOM % 280))ms
	pause_between 1500 3000
	inject heal "$victims"
}

faults=(long_cut long_cut long_cut long_cut crash crash short_cut no_quorum slow_link)

seed=$1
[ "$seed" != random ] || seed=$((10#${EPOCHREALTIME: -6}))
echo "gsock-lab: random faults from the seed $seed"
RANDOM=$seed

while :; do
	pause_between 2000 3500
	choose_victims
	fault=${faults[RANDOM % ${#faults[@]}]}
	$fault
done
