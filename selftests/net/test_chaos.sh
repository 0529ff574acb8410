#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Random faults for CHAOS_SECONDS (60), in rounds of at most CHAOS_ROUND seconds
# (60). After each round all nodes must get into one view again, and a checker
# reads what the members saw. Prints TAP.
# CHAOS_SEED (1) is the seed of the first round; the next rounds have the next
# numbers. CHAOS_ORDERS: the order levels of messages. CHAOS_KEEP=1 keeps the
# histories of all rounds, and not only of bad ones. CHAOS_VERBOSE=1 prints each
# fault.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=selftests/net/lib/chaos.sh
. "$(dirname "$0")/lib/chaos.sh"
total=${CHAOS_SECONDS:-60}
round=${CHAOS_ROUND:-60}
seed=${CHAOS_SEED:-1}

explain() {
	local name said i
	views_shown
	for i in $(seq $nodes); do
		in_node "$i" gsockctl peer show
		in_node "$i" gsockctl counters show | grep -E 'drop|refus|ballot'
	done
	for name in "${!pid[@]}"; do
		for said in calm 'done' ended; do
			[ -e "$dir/$said.$name" ] || break
		done
		echo "$name has not said: $said"
	done | sort
}

tell() {
	local kind
	printf '# seed %s:' "$seed"
	for kind in $(printf '%s\n' "${kinds[@]}" | sort -u); do
		[ -z "${count[$kind]-}" ] || printf ' %s %s' "${count[$kind]}" "$kind"
	done
	printf '; one view after %s ms, at rest after %s ms\n' "$healed" \
		"$rested"
}

healed() {
	heals >"$dir/healing" && return
	cat "$dir/healing"
	false
}

no_errors() { [ ! -s "$dir/errors" ] || { cat "$dir/errors"; false; }; }

checked() {
	checker "$dir/history" && return
	[ -n "${CHAOS_KEEP-}" ] || keep "$dir/history"
	false
}

one_round() { # one_round SECONDS
	dir=$(mktemp -d)
	: >"$dir/errors"
	count=()
	RANDOM=$seed
	storm "$1"
	touch "$dir/calm"
	now_ms
	began=$now
	check "seed $seed: after the faults all nodes are in one view" healed
	now_ms
	healed=$((now - began))
	check "seed $seed: the last message of each member reaches all others" \
		come_to_rest
	now_ms
	rested=$((now - began - healed))
	members_end
	check "seed $seed: no member had an error" no_errors
	check "seed $seed: every kind of fault has come" every_kind
	tell
	[ -z "${CHAOS_VERBOSE-}" ] || sed 's/^/# /' "$dir/healing"
	cat "$dir"/*.log >"$dir/history"
	[ -z "${CHAOS_KEEP-}" ] || keep "$dir/history"
	check "seed $seed: the checker finds nothing wrong" checked
	rm -rf "$dir"
}

echo "# chaos: seed $seed, $total s, orders $orders"
check "$nodes nodes form a cluster" nodes_up $nodes
while [ "$total" -gt 0 ]; do
	one_round $((total < round ? total : round))
	total=$((total - round))
	seed=$((seed + 1))
done
check 'all nodes can be removed' nodes_down
finish
