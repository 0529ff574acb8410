#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# What shards and a backup cost a store. In virtual time, processor time is a count of
# instructions. All processes share one processor, so the rate includes the sender's work.
# check: extended VMICOUNT=1
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

T=/tmp/shard_cost
WRITES=2000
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
		n1 gsock store create "$name" n1,n2,n3 >/dev/null || return
		name=$1/$i
	done
	[ "$2" = 1 ] || n1 gsock store split "$1" "${keys[@]:0:$2-1}"
}

stop() {
	kill_bg "${!pid[@]}"
	rm -rf "${T:?}/$1".*
}

# Print the processor time of the replicas of the first shard of $1, in nanoseconds.
busy() {
	local n ns sum=0
	for n in 1 2 3; do
		read -r ns _ <"/proc/${pid[$1.$n]}/schedstat"
		sum=$((sum + ns))
	done
	echo $sum
}

# Set work[SHARDS] to a replica's nanoseconds per write, with one writer for each shard.
measure_work() {
	local prefixes=(a b c d) before
	start "s$1" "$1" && n1 kit_shard_load "s$1" 1 1 "${prefixes[@]:0:$1}" || return
	before=$(busy "s$1")
	n1 kit_shard_load "s$1" 300 1 "${prefixes[@]:0:$1}" || return
	work[$1]=$((($(busy "s$1") - before) / 3 / 300))
	stop "s$1"
}

# within PERCENT BASE VALUE
within() { [ $(($3 * 100)) -lt $(($2 * (100 + $1))) ]; }

# Print the microseconds of the load, with the backup that the arguments describe.
timed() {
	local us
	[ $# = 0 ] || { nsenter -n/run/netns/n1 gsock backup send "$@" plain >$T/link & }
	us=$(n1 kit_shard_load plain $((WRITES * 4)) 32 a)
	[ $# = 0 ] || kill $!
	echo "$us"
}

check "three nodes form a cluster" nodes_up 3
work=()
for shards in 1 2 4; do
	check "a store of $shards shards takes the load" measure_work $shards
	echo "# $shards shards: ${work[shards]} ns of a replica per write"
done
check "the work of a replica does not grow with the shards" within 15 "${work[1]}" "${work[4]}"

start plain 1
n1 kit_shard_load plain $WRITES 32 a >/dev/null
alone=$(timed)
with=$(timed --epoch 1s)
echo "# $((WRITES * 4)) writes: $alone us alone, $with us with a backup"
check "the stream has the writes" test "$(wc -c <$T/link)" -gt $((WRITES * 2 * 64))
check "a backup slows the store by less than 5 %" within 5 "$alone" "$with"
finish
