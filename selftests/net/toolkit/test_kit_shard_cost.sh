#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# What shards and a backup cost a store. In virtual time, processor time is a count of
# instructions. All processes share one processor, so the rate includes the sender's work.
# check: extended VMICOUNT=1
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

T=/tmp/shard_cost
WRITES=500
rm -rf $T
mkdir $T

explain() { tail -n 8 $T/log; }
n1() { nsenter -n/run/netns/n1 "$@"; }

# start STORE SHARDS: run a store whose shards have the prefixes a, b, c and d.
start() {
	local name=$1 keys=(b c d) i n
	for ((i = 1; i <= $2; i++)); do
		for n in 1 2 3; do
			nsenter "-n/run/netns/n$n" gsock store serve "$name" "$T/$1.$i.$n" \
				--name "n$n" &>>$T/log &
			pid[$name.$n]=$!
		done
		n1 gsock store init "$name" n1,n2,n3 >/dev/null || return
		name=$1/$i
	done
	[ "$2" = 1 ] || n1 gsock store split "$1" "${keys[@]:0:$2-1}"
}

# Print the processor time of the replicas of the first shard of $1, in nanoseconds.
busy() {
	local n ns sum=0
	for n in 1 2 3; do
		read -r ns _ <"/proc/${pid[$1.$n]}/schedstat"
		sum=$((sum + ns))
	done
	echo "$sum"
}

# load WRITES STORE:PREFIX...: run a writer for each pair. Writers have one request
# outstanding; with more, batching makes equal runs differ by 10 %.
load() {
	local pair writers=() writer status=0
	for pair in "${@:2}"; do
		n1 kit_shard_load "${pair%:*}" "$1" "${pair#*:}" >/dev/null &
		writers+=($!)
	done
	for writer in "${writers[@]}"; do wait "$writer" || status=1; done
	return $status
}

# measure_work STORE:PREFIX...: set $work to the nanoseconds per write of a replica of
# the first pair.
measure_work() {
	local before
	load 100 "$@" || return
	before=$(busy "${1%:*}")
	load "$WRITES" "$@" || return
	work=$((($(busy "${1%:*}") - before) / 3 / WRITES))
}

# time_writes STORE: create all keys, and print the microseconds that overwriting them takes.
time_writes() {
	load $((WRITES * 2)) "$1:a" && n1 kit_shard_load "$1" $((WRITES * 8)) a
}

# within PERMILLE BASE VALUE
within() { [ $(($3 * 1000)) -lt $(($2 * (1000 + $1))) ]; }

check "three nodes form a cluster" nodes_up 3

# A replica is charged for the softirq work that its sends trigger, including that for other
# groups. So the baseline has the same traffic, to four stores that are not shards.
for store in p q r s; do start $store 1; done
check "four stores take the load" measure_work p:a q:b r:c s:d
separate=$work
kill_bg "${!pid[@]}"
start split 4
check "a store of four shards takes the load" measure_work split:{a,b,c,d}
echo "# a replica's work per write: $separate ns in one of four stores, $work ns in a shard"
check "a shard costs less than 10 % more than a separate store" within 100 "$separate" "$work"
kill_bg "${!pid[@]}"

# Successive intervals of one store differ by several percent, even without a backup. So
# compare the same writes to two new stores.
start plain 1
alone=$(time_writes plain)
kill_bg "${!pid[@]}"

start saved 1
nsenter -n/run/netns/n1 gsock backup send --epoch 1s saved >$T/link &
pid[sender]=$!
with=$(time_writes saved)
echo "# $((WRITES * 8)) writes: $alone us alone, $with us with a backup"
check "the stream has the writes" test "$(wc -c <$T/link)" -gt $((WRITES * 4 * 64))
check "a backup slows the store by less than 2.5 %" within 25 "$alone" "$with"
finish
