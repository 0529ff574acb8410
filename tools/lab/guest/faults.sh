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

# For each kind of fault, the index of its next victim. It goes round the nodes from a random start,
# so that the node of a leader cannot escape for long.
declare -A next_victim=()

# Set $victims to a minority of the nodes for $fault, but at least one node. Set $bystander to one
# of the remaining nodes, if there is any.
choose_victims() {
	local first=${next_victim[$fault]:-$((RANDOM % size))} count=1 i

	((size < 5)) || count=$((1 + RANDOM % ((size - 1) / 2)))
	victims=${all_nodes[first]}
	for ((i = 1; i < count; i++)); do
		victims+=,${all_nodes[(first + i) % size]}
	done
	next_victim[$fault]=$(((first + count) % size))

	bystander=$victims
	((size == 1)) || bystander=${all_nodes[(first + count + RANDOM % (size - count)) % size]}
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

# respawn_beside NODES SLOW_NODES: the members on the slow nodes read the new views late.
respawn_beside() {
	inject slow "$2" $((100 + RANDOM % 200))ms
	inject respawn "$1"
	pause_between 2000 3500
	inject heal "$2"
}

# Many programs exit at a partition, and a small group hides their faults, so those run again first.
# The two sides take turns, since a delay at the sequencer holds up all members alike. The other
# nodes are spared, so that a state that is only in memory survives.
deployment() {
	inject respawn --failed all
	pause_between 1000 2000
	respawn_beside "$victims" "$bystander"
	respawn_beside "$bystander" "$victims"
}

long_pause() {
	inject slow "$bystander" $((20 + RANDOM % 280))ms
	inject pause "$victims"
	pause_between 1500 4500
	inject unpause "$victims"
	inject heal "$bystander"
}

# Each round has all these faults in a random order, so that no seed omits a kind for long.
readonly ROUND=(long_cut long_cut long_cut crash crash short_cut no_quorum slow_link deployment
	long_pause)
remaining=()

# Set $fault to one of the remaining faults of the round.
choose_fault() {
	local i

	[ ${#remaining[@]} -gt 0 ] || remaining=("${ROUND[@]}")
	i=$((RANDOM % ${#remaining[@]}))
	fault=${remaining[i]}
	remaining=("${remaining[@]::i}" "${remaining[@]:i+1}")
}

seed=$1
[ "$seed" != random ] || seed=$((10#${EPOCHREALTIME: -6}))
echo "gsock-lab: random faults from the seed $seed"
RANDOM=$seed

while :; do
	pause_between 2000 3500
	choose_fault
	choose_victims
	$fault
done
