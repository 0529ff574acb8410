# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# The part "faults" of measure.sh: what a fault of a minority, or of another client, costs
# the writers on node 4. $ROWS, if it is set, is a pattern for the names of the rows.
#
# A row is measured from the start of its fault. The leader is etcd's leader, or the
# sequencer of gsock. etcd's writers use the leader, unless that is to fail. The gateway is on
# the writers' node, and all clients use it.
# Functions that are only called through row look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib/slow.sh
. /selftests/net/lib/slow.sh

# ---- faults that take several steps ----

kill_replica() { kill_bg "replica$1" 2>/dev/null; }
stop_replica() { stop_process "${pid[replica$1]}"; }
starve_replica() { slow_processor "${pid[replica$1]}"; }

# The delay makes sure that a call is in flight.
unplug_during_call() { slow_link "$1" delay 40ms && pause 0.03 && unplug "$1"; }

# A new client on the writers' node needs the cluster while it has a dead node.
unplug_and_get() {
	unplug "$1" && pause 0.1 || return
	"${system}_get" reader 4 /none
}

# restart_often NODE: kill and start its replica twice a second, for four seconds.
restart_often() {
	local i
	for i in {1..8}; do kill_replica "$1" && "${system}_replica" "$1" && pause 0.5; done
}

# Each of these strikes the leader NODE and $follower.
stop_beside_slow_link() { slow_link "$follower" rate 100kbit && stop_replica "$1"; }
kill_beside_slow_link() { slow_link "$follower" rate 100kbit && kill_replica "$1"; }
delay_beside_stopped() { stop_replica "$follower" && slow_link "$1" delay 100ms; }
delay_beside_restarts() { slow_link "$1" delay 100ms && restart_often "$follower"; }

# ---- rows ----

# Undo the faults, and wait until all replicas serve again.
restore_store() {
	local i
	end_slowness
	kill_bg writer beside reader 2>/dev/null
	for i in $members; do [ -n "${pid[replica$i]-}" ] || "${system}_replica" "$i"; done
	wait_for 90 all_in_view 5 1 2 3 4 5 || fail "a node has not come back"
	# shellcheck disable=SC2086
	"${system}_ready" $members
}

# choose_victims ROLE: set the array $victims to nodes, and start a client on node 5 if the
# role calls for one. With a leader, $follower is a further victim for the fault to use.
choose_victims() {
	local i leader followers=()
	leader=$(leader)
	for i in $members; do [[ $i = "$leader" || $i = 4 ]] || followers+=("$i"); done

	victims=(5)
	case $1 in
	follower) victims=("${followers[0]}") ;;
	followers) victims=("${followers[@]::2}") ;;
	leader)
		victims=("$leader")
		follower=${followers[-1]}
		[ "$system" != etcd ] || target=10.0.0.${followers[0]}
		;;
	watcher) "${system}_watch" beside 5 ;;
	writer) start beside 5 bench_store "$system" "$target" offer 50 64 ;;
	esac
	[ -z "${pid[beside]-}" ] || pause 1
}

# row NAME RATE BYTES SECONDS ROLE FAULT [ARGUMENT...]: run "FAULT NODE ARGUMENT..." for each
# victim, and then go on for SECONDS.
row() {
	local node
	[[ $1 =~ ^(${ROWS:-.*})$ ]] || return 0
	if [ -z "${pid[replica1]-}" ]; then
		# shellcheck disable=SC2086
		start_store $members
	fi

	choose_victims "$5"
	start_writer 4 bench_store "$system" "$target" "$2" "$3" || fail "$1: the writer does not start"
	read_writer || fail "$1: the writer has failed"
	for node in "${victims[@]}"; do "$6" "$node" "${@:7}" || fail "$1: cannot inject the fault"; done
	pause "$4"
	read_writer || fail "$1: the writer has failed"

	figure "fault_$1" "$5 $2 $3 $rate $median_ms $pause_ms"
	restore_store
}

three_replicas() {
	row none 100 64 2 bystander :
	row none_4k 200 4000 2 bystander :
	row process_killed 100 64 2 follower kill_replica
	row process_stopped 50 64 8 follower stop_replica
	row process_stopped_4k 200 4000 5 follower stop_replica
	row disk_100ms 200 4000 3 follower slow_disk 100
	row disk_1s 200 4000 6 follower slow_disk 1000
	row cpu_1_percent 200 4000 5 follower starve_replica
	row link_100ms 50 64 3 follower slow_link delay 100ms
	row link_2mbit 200 4000 2 follower slow_link rate 2mbit
	row link_loss_10 50 64 2 follower slow_link loss 10%
	row link_flaps 50 64 0.2 follower flap_link 3
	row host_dead 50 64 3 follower unplug
	row sequencer_dead 50 64 5 leader unplug
	row sequencer_disk_1s 50 64 5 leader slow_disk 1000
	row sequencer_link_100ms 50 64 5 leader slow_link delay 100ms
	row watcher_100ms 50 64 3 watcher slow_link delay 100ms
	row watcher_2mbit 200 4000 2 watcher slow_link rate 2mbit
	row watcher_dead 50 64 2 watcher unplug
	row watcher_dead_4k 200 4000 2 watcher unplug
	row watcher_dead_and_get 50 64 2 watcher unplug_and_get
	row writer_dead 50 64 2 writer unplug_during_call
	row bystander_dead_and_get 50 64 2 bystander unplug_and_get
}

# Each fault strikes two replicas. The writers share node 4 with a healthy one.
five_replicas() {
	row five_none 50 64 2 bystander :
	row five_disks_1s 200 4000 3 followers slow_disk 1000
	row five_links_100ms 50 64 3 followers slow_link delay 100ms
	row five_hosts_dead 50 64 3 followers unplug
	row five_stopped_and_100kbit 50 64 5 leader stop_beside_slow_link
	row five_killed_and_100kbit 50 64 5 leader kill_beside_slow_link
	row five_100ms_and_stopped 50 64 5 leader delay_beside_stopped
	row five_100ms_and_restarts 50 64 1 leader delay_beside_restarts
}

part_faults() {
	# shellcheck disable=SC2034 # measure.sh uses them.
	local wrap_disk=1 gateway_node=4
	members='1 2 3'
	three_replicas
	remove_store
	members='1 2 3 4 5'
	five_replicas
}
