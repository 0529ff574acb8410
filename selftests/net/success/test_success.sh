#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Whenever a command reports success, the majority has its effect. Each command of
# lib/success_table.sh runs while its own host is cut off, or while a peer fails.
#
# The commands of a batch share their faults. A first round without a fault measures how long
# each takes. In the other rounds, each starts at a random moment, such that the fault comes just
# before its run, or within it. The links have a delay, which spreads the steps of a run in time.
#
# ONLY=REGEX selects batches, and ROUNDS=N gives each that many faults.
# check: VMICOUNT=0 VMFILES=tools/packaging
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'its moments need virtual time'
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
# shellcheck source=selftests/net/lib/success_cluster.sh
. "$(dirname "$0")/../lib/success_cluster.sh"

# The rounds of a batch, in this order: the fault, whether it hits the commands' own host or a
# peer, and whether that host leads the batch's service. inject describes the faults.
plans=(
	'crash own leader' 'cut peer leader' 'kill peer leader' 'cut own leader'
	'cut own follower' 'crash peer follower' 'outage own leader' 'crash peer leader'
	'crash own follower' 'outage peer leader' 'flap own leader' 'flap peer follower'
)

# ---- the table ----

batches=() exempt=() entries=0
# The attributes of the batches and the entries, with keys such as "store,rounds" and "7,run".
declare -A table=()

set_attributes() {
	local pair
	for pair in "${@:2}"; do table[$1,${pair%%=*}]=${pair#*=}; done
}

# success_table.sh describes these three.
batch() {
	batches+=("$1")
	set_attributes "$1" rounds=4 leader=node_sequencer entries= "${@:2}"
}
entry() {
	entries=$((entries + 1))
	table[${batches[-1]},entries]+=" $entries"
	set_attributes $entries "name=$1" copies=1 "${@:2}"
}
confirms_nothing() {
	local words
	for words in "${@:2}"; do exempt+=("$1 $words"); done
}

# shellcheck source=selftests/net/lib/success_table.sh
. "$(dirname "$0")/../lib/success_table.sh"

has() { [ -n "${table[$1,$2]+set}" ]; }
# hook KEY ATTRIBUTE: evaluate the attribute, if the batch or the entry has it.
hook() { eval "${table[$1,$2]-}"; }

# The table names each command of the help texts, and no other.
table_is_complete() {
	local e
	{ gsockctl help && gsock help && gsock-experimental help; } |
		sed -nE 's/^  (gsock(ctl)?( [a-z]+){1,2})( .*)?$/\1/p' | sort -u >"$dir/commands"
	{
		printf '%s\n' "${exempt[@]}"
		for ((e = 1; e <= entries; e++)); do echo "${table[$e,name]%%,*}"; done
	} | sort -u | diff -U0 -L help -L table "$dir/commands" -
}

# ---- the runs of one round ----

# A run is one execution of an entry. These arrays have the ids of the round's runs, and by id
# the entry, the moment in microseconds, and the exit status.
runs=() last_run=0
declare -A entry_of=() moment=() exit_status=()
# By entry: the microseconds that a run takes without a fault, and the results under faults.
took=() confirmed=() failed=()
# How many faults have come just before a run, and within one.
faults_before=0 faults_within=0

now_us() { now=${EPOCHREALTIME/./}; }

pause_until() {
	local now seconds
	now_us
	((now < $1)) || return 0
	printf -v seconds '%d.%06d' $((($1 - now) / 1000000)) $((($1 - now) % 1000000))
	pause "$seconds"
}

# each FUNCTION: call it for each run, with the run in $id and its entry in $e.
each() {
	local id e result=0
	for id in "${runs[@]}"; do
		e=${entry_of[$id]}
		"$1" || result=1
	done
	return $result
}

# complain TEXT: describe the run and its output, and fail.
complain() {
	echo "${table[$e,name]}: $1 (run $id, exit status ${exit_status[$id]-none})"
	tail -n 4 "$dir/$id".* | cut -c 1-200 | tr -cd '\n -~' | grep .
	return 1
}

create_runs() {
	local e copy id
	runs=()
	for e in ${table[$batch,entries]}; do
		for ((copy = 0; copy < ${table[$e,copies]}; copy++)); do
			id=run$((++last_run))
			runs+=("$id")
			entry_of[$id]=$e
		done
	done
}

prepare() { hook "$e" prepare >"$dir/$id.prepare" 2>&1 || complain 'cannot prepare'; }
clean_up() { hook "$e" cleanup >"$dir/$id.cleanup" 2>&1 || complain 'cannot clean up'; }

# Successive runs of an entry take turns: the fault comes up to 50 ms before the run, in its first
# half, or from there until shortly after its end.
choose_moment() {
	local lead
	case $((${id#run} % 3)) in
	0) lead=$((-5000 - RANDOM * 45000 / 32768)) ;;
	1) lead=$((took[e] * (RANDOM % 500) / 1000)) ;;
	2) lead=$((took[e] * (500 + RANDOM % 600) / 1000)) ;;
	esac
	moment[$id]=$((fault_at - lead))
}

# Replace this process with the command of the run.
execute() {
	if has "$e" typed; then
		exec < <(pause_until "${moment[$id]}" && hook "$e" typed)
	else
		exec < <(hook "$e" input)
		pause_until "${moment[$id]}"
	fi
	eval "exec_on $host ${table[$e,run]}" >"$dir/$id.out" 2>"$dir/$id.err"
}

begin() {
	execute &
	pid[$id]=$!
}

is_running() { kill -0 "${pid[$id]}" 2>/dev/null; }
is_over() { has "$e" lasting || ! is_running; }

# End the command unless it is a lasting one that runs, and record its exit status.
collect() {
	if is_running; then
		! has "$e" lasting || return 0
		kill -9 "${pid[$id]}"
	fi
	wait "${pid[$id]}" 2>/dev/null
	exit_status[$id]=$?
}

# A lasting command reports success by going on.
reports_success() {
	if has "$e" lasting; then
		is_running
	else
		[ "${exit_status[$id]}" = 0 ] || { has "$e" printed && hook "$e" printed; }
	fi
}

is_honest() { ! reports_success || hook "$e" effect; }

# The effects of all runs have to appear by $deadline.
verify() {
	await $((deadline - SECONDS)) is_honest && return
	hook "$e" effect >"$dir/$id.effect" 2>&1
	complain 'FALSE SUCCESS'
}

end_round() {
	kill_bg "${runs[@]}" 2>/dev/null
	stop_programs run

	# The hosts' disks are in the guest's memory, which many rounds would fill.
	each clean_up && rm -rf "$dir"/?/lib/run[0-9]* && await 60 hosts_are_back &&
		await 60 hook "$batch" ready && return
	echo 'the cluster or its services have not recovered'
	hook "$batch" ready
	return 1
}

# cast PLACE ROLE: choose the victim and the commands' host, and name the other hosts.
cast() {
	victim=$(hook "$batch" leader) && [[ $victim = [123] ]] || return
	[ "$2" = leader ] || victim=$(((victim + RANDOM % 2) % 3 + 1))
	survivors=($((victim % 3 + 1)) $(((victim + 1) % 3 + 1)))

	local side=$((RANDOM % 2))
	witness=${survivors[side]}
	if [ "$1" = own ]; then
		host=$victim far=$witness
	else
		host=${survivors[1 - side]} far=$victim
	fi
}

# ---- the round without a fault ----

lacks_effect() {
	! hook "$e" effect >"$dir/$id.effect" 2>&1 || complain 'the effect is there before the run'
}

start_together() { moment[$id]=$start && begin; }

# Extend the duration of the entry to now, and fail, unless the run is over.
measure() {
	took[e]=${took[e]-200000}
	is_over && return
	now_us
	took[e]=$((now - start + 10000))
	return 1
}

has_succeeded() {
	{ reports_success && [ "${exit_status[$id]-0}" = 0 ]; } || complain 'fails without a fault'
}

rehearse() {
	local now start deadline result=0

	cast own leader && create_runs && each prepare && each lacks_effect || return
	now_us
	start=$((now + 500000))
	each start_together
	pause_until $start
	poll=0.01 wait_for 10 each measure

	each collect
	deadline=$((SECONDS + 10))
	each verify && each has_succeeded || result=1
	end_round && return $result
}

# ---- the rounds with a fault ----

count_moment() {
	if ((${moment[$id]} > fault_at)); then
		faults_before=$((faults_before + 1))
	elif is_running; then
		faults_within=$((faults_within + 1))
	fi
}

count_result() {
	if reports_success; then confirmed[e]=$((confirmed[e] + 1)); else failed[e]=$((failed[e] + 1)); fi
}

# round FAULT PLACE ROLE: fail after a false success, and return 2 if no round can follow.
round() {
	local e now fault_at deadline longest=0 result=0

	cast "$2" "$3" && create_runs && each prepare || return 2
	echo "$1 of the $3 db$victim, with the commands on db$host"

	# The first half second is for the commands that join before their input is typed.
	for e in ${table[$batch,entries]}; do longest=$((took[e] > longest ? took[e] : longest)); done
	now_us
	fault_at=$((now + 500000 + longest * 11 / 10))
	each choose_moment
	each begin

	pause_until $fault_at
	each count_moment
	inject "$1" "$victim" || return 2

	# A command that waits for ever has confirmed nothing.
	await 40 each is_over
	each collect
	deadline=$((SECONDS + 20))
	each verify || result=1
	each count_result
	end_round || return 2
	return $result
}

print_results() {
	local e
	for e in ${table[$batch,entries]}; do
		printf '%5d ms %3d confirmed %3d failed  %s\n' $((took[e] / 1000)) "${confirmed[e]-0}" \
			"${failed[e]-0}" "${table[$e,name]}"
	done
}

withstands_faults() {
	local i result=0
	for ((i = 0; i < ${ROUNDS:-${table[$batch,rounds]}}; i++)); do
		# shellcheck disable=SC2086 # A plan has three words.
		round ${plans[i % ${#plans[@]}]}
		case $? in
		1) result=1 ;;
		2) return 1 ;;
		esac
	done
	print_results
	return $result
}

set_up_batch() { hook "$batch" setup && await 60 hook "$batch" ready && rehearse; }

faults_had_effect() {
	local IFS=+
	local successes=$((${confirmed[*]-0})) failures=$((${failed[*]-0}))

	echo "$faults_before faults before a run, $faults_within within one;" \
		"$successes runs succeeded, $failures failed"
	((faults_before && faults_within && successes && failures))
}

check 'each command is in the table, or confirms nothing' table_is_complete
check 'three hosts form a cluster' cluster_up || finish
for batch in "${batches[@]}"; do
	[[ $batch =~ ${ONLY-} ]] || continue
	check "$batch: without a fault, each command succeeds and has its effect" set_up_batch &&
		check "$batch: under faults, each success has its effect" verbosely withstands_faults
	stop_programs ''
done
check 'the faults have hit the runs, and made some fail' verbosely faults_had_effect
nodes_down 2>/dev/null
rm -rf "$dir"
finish
