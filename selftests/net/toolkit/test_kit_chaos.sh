#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Clients on three hosts use a store while replicas are killed and paused, and hosts are
# cut off, lose power and get empty disks, and the clock jumps. The history must be
# linearizable, and its transactions strictly serializable. The disks are in memory, so
# a power loss drops no writes here; the simulator and vm/power.sh cover that.
#
# Links, disks, processors and readers are slow during some of these faults, and also by
# themselves. Then a writer on another host must keep its pace.
#
# Each of CHAOS_ROUNDS rounds has every fault once; CHAOS_SEED selects order and timing.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it sets the clock'
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"
# shellcheck source=selftests/net/lib/slow.sh
. "$(dirname "$0")/../lib/slow.sh"

SUPPLIED=1
wrap_disk=1
RANDOM=${CHAOS_SEED:-$VMSEED}
clients=0 clock_offset=0
paces=(0.01 0.1 0.3 0.7 1 1.5 2.5 4)
any_pause() { pause "${paces[RANDOM % ${#paces[@]}]}"; }

start_client() {
	clients=$((clients + 1))
	/bin/nsenter "-n/run/netns/n$1" kit_history random conf "$clients" \
		>>"$dir/history" 2>>"$dir/errors" &
	pid[client$1]=$!
}
client_up() { replicas_up "$1" && start_client "$1"; }
recovered() { wait_for 60 serving 1 2 3; }

# step_clock SECONDS: all hosts have the same clock.
step_clock() {
	clock_offset=$((clock_offset + $1))
	date -s "@$((EPOCHSECONDS + $1))" >/dev/null
}

# ---- faults ----

# Each gets the three hosts in a random order. The next fault does not wait until the
# store has recovered.

kill_one() { kill_bg "replica$1" && any_pause && start_replica "$1"; }
kill_two() {
	kill_bg "replica$1" && any_pause && kill_bg "replica$2" && any_pause &&
		start_replica "$1" && any_pause && start_replica "$2"
}
pause_one() { kill -STOP "${pid[replica$1]}" && any_pause && any_pause && kill -CONT "${pid[replica$1]}"; }
cut_one() { link_cut "$1" && any_pause && any_pause && link_heal "$1"; }
cut_two() { link_cut "$1" && any_pause && link_cut "$2" && link_heal "$1" && any_pause && link_heal "$2"; }
crash_one() { power_off "$1" && any_pause && client_up "$1"; }
jump() { step_clock $((RANDOM * 10 - 163840)); }

# The host with the oldest disk boots first, and the clock has been set back.
blackout() {
	power_off "$1" && pause 2 && power_off "$2" "$3" && step_clock -86400 &&
		client_up "$1" && any_pause && client_up "$2" && any_pause && client_up "$3"
}
sudden_blackout() { power_off 1 2 3 && client_up "$1" && client_up "$2" && any_pause && client_up "$3"; }

# The store tolerates one empty disk. Here it meets the disk that has missed writes,
# while the only disk that has them is away.
wipe() {
	recovered && kill_bg "replica$2" && pause 1 && kill_bg "replica$3" && power_off "$1" &&
		rm -r "$dir/disk$1" && client_up "$1" && start_replica "$2" && pause 2 &&
		any_pause && start_replica "$3"
}

# majority_heals HOST HOST HOST: the replica of the first host hangs while the others restart,
# and stays so until they have acknowledged a write.
majority_heals() {
	local began took
	kill -STOP "${pid[replica$1]}" && end_slowness && any_pause || return
	kill_bg "replica$2" "replica$3" && start_replica "$2" && start_replica "$3" || return

	began=${EPOCHREALTIME/./}
	on "$2" gsock kv put conf /majority "$1" -t $((30 * scale)) || return
	took=$(((${EPOCHREALTIME/./} - began) / 1000))
	echo "$took" >>"$dir/majority_ms"
	kill -CONT "${pid[replica$1]}"
}
hang_serving() { recovered && majority_heals "$@"; }

# A large value and a slow link make the snapshot last for some seconds.
hang_refilling() {
	recovered && head -c 200000 /dev/urandom | on "$2" gsock kv put conf /majority || return
	kill_bg "replica$1" && rm -r "$dir/disk$1/conf" && : >"$dir/replica$1" || return
	slow_link "$1" rate 500kbit && start_replica "$1" &&
		wait_for 60 grep -q 'receiving the state' "$dir/replica$1" && majority_heals "$@"
}

# ---- slowness ----

# Each gets a host, and lasts until end_slowness.
lagging_link() {
	local kinds=('delay 100ms' 'rate 500kbit' 'loss 10%')
	# shellcheck disable=SC2086
	slow_link "$1" ${kinds[RANDOM % ${#kinds[@]}]}
}
lagging_disk() { slow_disk "$1" $((RANDOM % 2 ? 100 : 1000)); }
lagging_processor() { slow_processor "${pid[replica$1]}"; }
lagging_replica() { slow_reader "${pid[replica$1]}"; }
lagging_client() { slow_reader "${pid[client$1]}"; }
slowness=(lagging_link lagging_disk lagging_processor lagging_replica lagging_client)

# check_pace SLOWNESS HOST HEALTHY_HOST: a miss is recorded in $dir/missed, and fails later.
check_pace() {
	local result
	recovered && start_writer "$3" bench_kv gsock conf 25 64 || return
	if [ "$(sequencer_host "$3")" = "$2" ]; then
		# The failover may cost the detection time and a recovery.
		"$1" "$2" && pause 1.5 && read_writer || return
	else
		read_writer && "$1" "$2" || return
	fi
	pause 2
	result=$dir/paced
	writer_kept_pace >"$dir/pace" || result=$dir/missed
	echo "$1 $2: $(<"$dir/pace")" >>"$result"
	kill_bg writer
}

# inject FAULT HOST HOST HOST: a fault that is no slowness has some beside it half of the time.
inject() {
	local beside=${slowness[RANDOM % ${#slowness[@]}]}
	if [[ $1 = lagging_* ]]; then
		check_pace "$@" || return
	elif ((RANDOM % 2)); then
		note "with $beside $4"
		"$beside" "$4" && "$@" || return
	else
		"$@" || return
	fi
	end_slowness
}

# shuffle WORD...: put the words into the array $shuffled, in a random order.
shuffle() {
	local word at
	shuffled=()
	for word; do
		at=$((RANDOM % (${#shuffled[@]} + 1)))
		shuffled=("${shuffled[@]::at}" "$word" "${shuffled[@]:at}")
	done
}

chaos() {
	local round fault
	for ((round = 0; round < ${CHAOS_ROUNDS:-1}; round++)); do
		shuffle kill_one kill_two pause_one cut_one cut_two crash_one jump blackout \
			sudden_blackout wipe hang_serving hang_refilling "${slowness[@]}"
		for fault in "${shuffled[@]}"; do
			shuffle 1 2 3
			note "$fault ${shuffled[*]}, at $(</proc/uptime)"
			inject "$fault" "${shuffled[@]}" || return
			[ $((RANDOM % 3)) = 0 ] || { recovered && pause 1; } || return
		done
	done
}

# ---- checks ----

setup() { client_up 1 && client_up 2 && client_up 3 && create_store && recovered; }

nobody_gave_up() {
	cat "$dir/errors" && [ ! -s "$dir/errors" ] && kill -0 "${pid[@]}"
}

healthy_part_progressed() { ! cat "$dir/missed" 2>/dev/null && [ -s "$dir/paced" ]; }

majority_was_prompt() {
	awk -v limit=$((3000 * scale)) '$1 > limit { late++ } END { exit late || !NR }' "$dir/majority_ms"
}

last_reads() {
	kill_bg client{1,2,3}
	on 1 kit_history read conf $((clients + 1)) >>"$dir/history"
}

# A history in which little succeeded would prove nothing.
enough_results() {
	awk '{ name = $1; $1 = ""; last[name] = $0 } END { for (name in last) print last[name] }' \
		"$dir/history" >"$dir/operations"
	awk '$2 == "?" { unknown++; next } NF > 2 { done++; next } { refused++ }
		END { print done " done, " refused + 0 " refused, " unknown + 0 " unknown"
			exit done < 300 }' "$dir/operations" >"$dir/counts"
}

# Add a last read of the counter that misses all additions but one.
finds_lost_write() {
	local last
	last=$(grep -E '^ *[0-9]+ [0-9]+ r n [0-9]+$' "$dir/operations") || return
	echo "${last% *} 1" >"$dir/lost"
	linearizable "$dir/operations" "$dir/lost" | grep 'not linearizable'
}

check 'three hosts found a store' setup
check 'the store recovers from each fault by itself' chaos
check_timing 'a slow part does not delay a writer on another host' healthy_part_progressed
check_timing 'a hung replica delays the others by at most 3 s' majority_was_prompt
echo "# delays in ms: $(xargs <"$dir/majority_ms")"
check 'all replicas serve in the end' recovered
check 'no replica or client has given up' nobody_gave_up
check 'each key can be read' last_reads
check 'many operations have a result' enough_results
echo "# $(<"$dir/counts")"
check 'the history is linearizable and strictly serializable' linearizable "$dir/operations"
check 'the checker finds a lost write in this history' finds_lost_write
step_clock $((-clock_offset))
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
