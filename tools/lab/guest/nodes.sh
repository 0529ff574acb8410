# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# The nodes of the lab, and their faults. A node is a cgroup with its own network, mounts and
# host name. Its eth0 is linked to a port of the same name as the node, on the bridge br0.
#
# The files in the directory of a node:
#
#	pid		the process that holds its namespaces; empty while the node is down
#	prompt		the shell of its prompt; empty under "gsock-lab run"
#	cut, slow	the faults of its link, or empty
#	programs	a line of Bash for each command of "gsock-lab start"
#	failed		the lines of those commands that have failed, and have not been run again
#	input		a FIFO to the latest of those commands
#	log		the output of those commands
#	seen		the number of lines of the log that "gsock-lab expect" has passed
#	gsock.conf	its /etc/gsock.conf
#	disk		its /var/lib
#
# The cgroup of a node has the node's own processes. The user's processes are below it:
#
#	started		the commands of "gsock-lab start"
#	other		the prompt with its jobs, and the commands of "gsock-lab on"
#	*/paused	those that "gsock-lab pause" has moved there; these cgroups are always frozen
lab=/run/gsock-lab
# shellcheck source=/dev/null
. $lab/settings

readonly CLUSTER_SECONDS=60
readonly MOVE_ATTEMPTS=10

# The user's PATH may lack the lab's tools, or be slow to search. Only the user's commands get it.
user_path=$PATH
PATH=$prefix/bin:/usr/bin:/usr/sbin:/bin:/sbin

all_nodes=()
for ((i = 1; i <= size; i++)); do all_nodes+=("n$i"); done

# pause SECONDS: sleep without a new process, which is expensive under emulation.
pause() { read -rt "$1" _ <>$lab/silence || true; }

# retry SECONDS COMMAND...: repeat COMMAND until it succeeds, or fail after SECONDS.
retry() {
	local deadline=$((SECONDS + $1))
	until "${@:2}"; do
		((SECONDS <= deadline)) || return 1
		pause 0.1
	done
}

# mark KIND NODE: note a fault in the kernel's trace, for the diagram.
mark() { [ -z "$diagram" ] || echo "fault=$1 node=${2#n}" >$lab/tracing/trace_marker; }

# ---- processes ----

is_up() { [ -s "$lab/$1/pid" ]; }
join_cgroup() { echo 0 >"$lab/cgroup/$1/cgroup.procs"; }
cgroup_is_empty() { [[ $(<"$lab/cgroup/$1/cgroup.events") == 'populated 0'* ]]; }
kill_cgroup() { echo 1 >"$lab/cgroup/$1/cgroup.kill" && retry 30 cgroup_is_empty "$1"; }

# exec_on NODE COMMAND...: replace this process by a command on a node, in the same directory.
exec_on() { join_cgroup "$1/other" && enter "$@"; }

# enter NODE COMMAND...: likewise, for a process that is in a cgroup of the node already.
# Releases of nsenter differ on whether the argument of -W can be a separate word.
enter() {
	GSOCK_LAB_NODE=$1 PATH=$user_path \
		exec /usr/bin/nsenter -t "$(<"$lab/$1/pid")" -m -n -u "-W$PWD" -- "${@:2}"
}

# copy_output NODE: append the input to the node's log, and show it.
copy_output() {
	local line
	while IFS= read -r line || [ -n "$line" ]; do
		printf '%s\n' "$1: $line" >>$lab/console || true
		printf '%s\n' "$line" >>"$lab/$1/log"
	done
}

# start_program NODE LINE: run a line of the file "programs" in the background. Its output is
# copied outside the node, so that a crash loses none.
start_program() {
	local programs input=$lab/$1/input

	# Only the latest command gets what is typed, also if an earlier one runs again.
	mapfile -t programs <"$lab/$1/programs"
	[ "$2" = "${programs[-1]}" ] || input+=.unused

	# Each program has a new FIFO. It holds both ends, and so never reads an end of file.
	rm -f "$input"
	mkfifo "$input"
	exec 8<>"$input"

	{
		# The caller's lock lasts until here, so that no crash can miss the program.
		join_cgroup "$1/started"
		exec <&8 8>&- 9>&- 2>&1
		enter "$1" /usr/bin/setsid /usr/bin/env --default-signal /bin/bash -c "$2"
	} | {
		join_cgroup .
		exec 8>&- 9>&- >/dev/null 2>&1
		trap '' HUP INT TSTP
		copy_output "$1"
	} &
	exec 8>&-
}

# start_programs NODE programs|failed: run the lines of that file.
start_programs() {
	local program lines

	mapfile -t lines <"$lab/$1/$2"
	: >"$lab/$1/failed"
	for program in "${lines[@]}"; do start_program "$1" "$program"; done
}

# ---- faults of programs ----

# list_processes NODE CGROUP...: set the array $pids to the processes in these cgroups of the node,
# without the shell of its prompt.
list_processes() {
	local cgroup pid prompt=''

	read -r prompt <"$lab/$1/prompt" || true
	pids=()
	for cgroup in "${@:2}"; do
		while read -r pid; do
			[ "$pid" = "$prompt" ] || pids+=("$pid")
		done <"$lab/cgroup/$1/$cgroup/cgroup.procs"
	done
}

# move_processes NODE FROM TO: move the processes between two cgroups of the node. Each of them
# may fork or end meanwhile.
move_processes() {
	local pid pids attempt

	# The attempts are limited because a process that is exiting is listed, but does not move.
	for ((attempt = 0; attempt < MOVE_ATTEMPTS; attempt++)); do
		list_processes "$1" "$2"
		[ ${#pids[@]} -gt 0 ] || break
		for pid in "${pids[@]}"; do
			echo "$pid" 2>/dev/null >"$lab/cgroup/$1/$3/cgroup.procs" || true
		done
	done
}

is_paused() { ! cgroup_is_empty "$1/started/paused" || ! cgroup_is_empty "$1/other/paused"; }

# The freezer is used because a parent would notice SIGSTOP: a shell would take the terminal away
# from its job. The processes move to a frozen cgroup, so that new commands still run on the node.
pause_node() {
	move_processes "$1" started started/paused
	move_processes "$1" other other/paused
	! is_paused "$1" || mark pause "$1"
}

unpause_node() {
	is_paused "$1" || return 0
	mark unpause "$1"
	move_processes "$1" started/paused started
	move_processes "$1" other/paused other
}

# respawn_nodes NODE...: all programs end before the first one starts, so that none of them can
# pass its state on.
respawn_nodes() {
	local node

	for node; do
		mark respawn "$node"
		kill_cgroup "$node/started"
	done
	for node; do start_programs "$node" programs; done
}

respawn_failed() {
	[ -s "$lab/$1/failed" ] || return 0
	mark respawn "$1"
	start_programs "$1" failed
}

# ---- booting and crashing ----

# boot_node NODE: create the node, configure it as gsock.service would, and start its programs.
boot_node() {
	local node=$1 holder

	holder=$(join_cgroup "$node" &&
		exec setsid unshare -m -n -u bash $lab/guest/boot.sh "$node" </dev/null 9>&-) || return
	ip link set "$node" master br0 up
	echo "$holder" >"$lab/$node/pid"
	start_programs "$node" programs
}

# crash_nodes NODE...: no program may act on the loss of its link, and no node may report the
# death of a program. So the programs are frozen first, and killed last.
crash_nodes() {
	local node running=()

	for node; do
		is_up "$node" || continue
		running+=("$node")
		echo 1 >"$lab/cgroup/$node/cgroup.freeze"
		mark crash "$node"
	done
	[ ${#running[@]} -gt 0 ] || return 0

	printf 'link del %s\n' "${running[@]}" | ip -batch -
	for node in "${running[@]}"; do
		truncate -s 0 "$lab/$node"/{pid,cut,slow}
		kill_cgroup "$node"
		echo 0 >"$lab/cgroup/$node/cgroup.freeze"
	done
}

# Succeed if every node has a quorum, and a view of all nodes.
cluster_is_whole() {
	local node sysfs view
	for node in "${all_nodes[@]}"; do
		sysfs=/proc/$(<"$lab/$node/pid")/root/sys/class/group/node
		view=("$sysfs"/nodes/*)
		[[ $(<"$sysfs/quorate") == 1 && ${#view[@]} == "$size" ]] || return 1
	done
}

wait_for_cluster() {
	! retry $CLUSTER_SECONDS cluster_is_whole || return 0
	echo "gsock-lab: the nodes have not formed a cluster within $CLUSTER_SECONDS s" >&2
	(exec_on n1 gsockctl status) >&2
	return 1
}

# ---- faults of the network ----

# cut_nodes NODE...: move the nodes to a bridge of their own. Their links stay up, so they learn
# of the partition only by the silence of the others. Each set of nodes has one such bridge.
cut_nodes() {
	local node set=0

	for node; do set=$((set | 1 << ${node#n})); done
	[ -e /sys/class/net/side$set ] || ip link add side$set up type bridge
	printf "link set %s master side$set\n" "$@" | ip -batch -

	for node; do
		mark cut "$node"
		echo 'cut off' >"$lab/$node/cut"
	done
}

# slow_node NODE DELAY
slow_node() {
	tc qdisc replace dev "$1" root netem delay "$2" limit 100000
	mark slow "$1"
	echo "slow by $2" >"$lab/$1/slow"
}

heal_nodes() {
	local node
	for node; do
		[[ -s $lab/$node/cut || -s $lab/$node/slow ]] || continue
		mark heal "$node"
		[ ! -s "$lab/$node/slow" ] || tc qdisc del dev "$node" root
		ip link set "$node" master br0
		truncate -s 0 "$lab/$node"/{cut,slow}
	done
}
