# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# The commands inside the lab. gsock-lab sources this file, with its own arguments.
# shellcheck source=tools/lab/guest/nodes.sh
. /run/gsock-lab/guest/nodes.sh

readonly EXPECT_SECONDS=30

# parse_nodes WORD...: set the array $nodes from words such as n1, 2, n1,n3 and all.
parse_nodes() {
	local word words
	IFS=', ' read -ra words <<<"$*"
	nodes=()
	for word in "${words[@]}"; do
		if [ "$word" = all ]; then
			nodes=("${all_nodes[@]}")
			continue
		fi
		[[ " ${all_nodes[*]} " == *" n${word#n} "* ]] ||
			die "there is no node \"$word\": the nodes are ${all_nodes[*]}"
		[[ " ${nodes[*]} " == *" n${word#n} "* ]] || nodes+=("n${word#n}")
	done
	[ ${#nodes[@]} -gt 0 ] || die "\"$verb\" needs a node, such as n1"
}

require_up() {
	local node
	for node in "${nodes[@]}"; do
		is_up "$node" || die "$node is down; \"gsock-lab restart $node\" boots it"
	done
}

# Changes of the nodes run one at a time, since random faults may coincide with the user's.
lock() {
	exec 9>$lab/lock
	flock 9
}

# ---- programs ----

command_on() {
	[ $# -ge 2 ] || die 'usage: gsock-lab on NODE COMMAND...'
	parse_nodes "$1"
	[ ${#nodes[@]} = 1 ] || die '"on" takes a single node; "start" takes several'
	require_up
	require_program "$2"
	exec_on "${nodes[0]}" "${@:2}"
}

require_program() {
	PATH=$user_path type -P -- "$1" >/dev/null && return
	echo "gsock-lab: $1 is not found, or is not executable" >&2
	exit 127
}

command_start() {
	local node environment program

	[ $# -ge 2 ] || die 'usage: gsock-lab start NODES COMMAND...'
	parse_nodes "$1"
	require_program "$2"
	shift

	# After a restart, the program gets the same directory and variables.
	environment=$lab/environment.$$
	(PATH=$user_path && export -p) >"$environment"
	program=". $environment; cd ${PWD@Q} && PYTHONUNBUFFERED=1 ${*@Q}"
	# The node's shell has these variables. It notes the failure before it reports it.
	# shellcheck disable=SC2016
	program+=' || { status=$?; echo "$BASH_EXECUTION_STRING" >>'$lab'/$GSOCK_LAB_NODE/failed;'
	program+=" echo ${1@Q} has ended with status \$status; }"

	lock
	for node in "${nodes[@]}"; do
		printf '%s\n' "$program" >>"$lab/$node/programs"
		! is_up "$node" || start_program "$node" "$program"
	done
}

command_stop() {
	local node
	parse_nodes "$@"
	lock
	for node in "${nodes[@]}"; do
		: >"$lab/$node/programs"
		kill_cgroup "$node/started"
		: >"$lab/$node/failed"
	done
}

command_type() {
	local node

	[ $# -ge 2 ] || die 'usage: gsock-lab type NODES TEXT'
	parse_nodes "$1"
	lock
	require_up

	# A redirection would wait forever if the program has ended, or if its input is full.
	for node in "${nodes[@]}"; do
		dd of="$lab/$node/input" oflag=nonblock conv=nocreat <<<"${*:2}" 2>/dev/null ||
			die "no program reads input on $node; \"gsock-lab start\" runs one"
	done
}

command_log() {
	local node
	parse_nodes "$@"
	for node in "${nodes[@]}"; do cat "$lab/$node/log"; done
}

# find_line NODE PATTERN: search the node's log after line $position, and advance that.
find_line() {
	local line lines
	mapfile -t -s "$position" lines <"$lab/$1/log"
	for line in "${lines[@]}"; do
		position=$((position + 1))
		[[ ! $line =~ $2 ]] || return 0
	done
	return 1
}

# A comparison has the status 2 if its pattern is invalid.
# shellcheck disable=SC2319
is_pattern() { [[ '' =~ $1 ]] || [ $? = 1 ]; }

command_expect() {
	local node position seconds

	(($# == 2 || $# == 3)) || die 'usage: gsock-lab expect NODES PATTERN [TIME]'
	is_pattern "$2" ||
		die "invalid pattern \"$2\": use an extended regular expression, as for grep -E"
	seconds=$(to_seconds "${3:-$EXPECT_SECONDS}")
	parse_nodes "$1"

	for node in "${nodes[@]}"; do
		position=$(<"$lab/$node/seen")
		if ! retry "$seconds" find_line "$node" "$2"; then
			echo "gsock-lab: $node has not printed \"$2\" within $seconds s" >&2
			exit 1
		fi
		echo "$position" >"$lab/$node/seen"
	done
}

# ---- faults ----

command_cut() {
	parse_nodes "$@"
	((${#nodes[@]} < size || size == 1)) ||
		die 'nodes that are cut off together still reach each other: cut them one by one'
	lock
	require_up
	cut_nodes "${nodes[@]}"
}

command_slow() {
	local node delay=${2:-100ms}

	[[ $# -le 2 && $delay =~ ^[0-9]+(\.[0-9]+)?m?s$ ]] ||
		die 'usage: gsock-lab slow NODES [DELAY], with a delay such as 50ms or 2s'
	parse_nodes "${1-}"
	lock
	require_up
	for node in "${nodes[@]}"; do slow_node "$node" "$delay"; done
}

command_heal() {
	parse_nodes "${@:-all}"
	lock
	heal_nodes "${nodes[@]}"
}

command_crash() {
	parse_nodes "$@"
	lock
	crash_nodes "${nodes[@]}"
}

command_restart() {
	local node
	command_crash "$@"
	for node in "${nodes[@]}"; do boot_node "$node"; done
}

# Name the node's programs that "respawn" leaves alone, so that a test does not pass unnoticed
# without their restarts.
report_other_programs() {
	local pid pids name names=''

	list_processes "$1" other other/paused
	for pid in "${pids[@]}"; do
		read -r name 2>/dev/null <"/proc/$pid/comm" || continue
		names+=" $name"
	done
	[ -z "$names" ] ||
		echo "gsock-lab: not restarted on $1:$names; for that, use \"gsock-lab start\"" >&2
}

command_respawn() {
	local node with_programs=()

	if [ "${1-}" = --failed ]; then
		parse_nodes "${@:2}"
		lock
		for node in "${nodes[@]}"; do
			! is_up "$node" || respawn_failed "$node"
		done
		return
	fi

	parse_nodes "$@"
	lock
	require_up

	for node in "${nodes[@]}"; do
		report_other_programs "$node"
		[ ! -s "$lab/$node/programs" ] || with_programs+=("$node")
	done
	respawn_nodes "${with_programs[@]}"
}

command_pause() {
	local node
	parse_nodes "$@"
	lock
	require_up
	for node in "${nodes[@]}"; do pause_node "$node"; done
}

command_unpause() {
	local node
	parse_nodes "${@:-all}"
	lock
	for node in "${nodes[@]}"; do unpause_node "$node"; done
}

command_faults() {
	[ $# = 1 ] || die 'usage: gsock-lab faults SEED'
	check_seed "$1"
	lock
	cgroup_is_empty faults || die 'random faults are on already; "gsock-lab calm" ends them'
	join_cgroup faults
	setsid bash $lab/guest/faults.sh "$1" >>$lab/console 2>&1 9>&- &
}

command_calm() {
	local node

	lock
	kill_cgroup faults
	heal_nodes "${all_nodes[@]}"
	for node in "${all_nodes[@]}"; do
		unpause_node "$node"
		is_up "$node" || boot_node "$node"
	done
	wait_for_cluster
}

command_status() {
	local node state fault
	for node in "${all_nodes[@]}"; do
		state=up
		is_up "$node" || state=down
		for fault in "$lab/$node"/{cut,slow}; do
			[ ! -s "$fault" ] || state+=", $(<"$fault")"
		done
		! is_paused "$node" || state+=', programs paused'
		echo "$node 10.0.0.${node#n} $state"
	done
}

verb=${1:-status}
[[ $verb != @(run|env|-*) ]] || die "\"$verb\" works only on the host, and this is inside the lab"
declare -F "command_$verb" >/dev/null || die "unknown command \"$verb\"; see gsock-lab --help"

# A command that is given on a node leaves it first, since it may crash that very node.
main=$(<$lab/pid)
if [ ! /proc/self/ns/net -ef "/proc/$main/ns/net" ]; then
	join_cgroup .
	unset GSOCK_LAB_NODE
	PATH=$user_path exec /usr/bin/nsenter -t "$main" -m -n -u "-W$PWD" "$0" "$@"
fi

"command_$verb" "${@:2}"
