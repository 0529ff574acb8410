#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# fail_alloc.sh MODULE FAILSITE SITES: fails every allocation site of the module once,
# in a guest, and checks that the module recovers. Prints TAP. FAULT_SECONDS (30) is
# the duration of the random faults in each round.
#
# A round loads the module, forms a cluster, injects random faults (chaos.sh), checks
# the members' histories, and unloads the module. Commands that fail for lack of memory
# are retried. Every other round uses a key. A short round with a large cluster follows
# the first one.
#
# A path is a call chain from the module to an allocator. In the first rounds, each
# path fails on its first use. These rounds end when every allocation site has failed
# and fewer than 5 % of the known paths are new. In the next round each path fails on
# its fifth use, after initialization. In the last round nothing fails.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/net/lib/chaos.sh
. /selftests/net/lib/chaos.sh
module=$1 failsite=$2 sites=$3
debug=/sys/kernel/debug/failsite
nth=/sys/module/failsite/parameters/nth
here=$(dirname "$0")
work=$(mktemp -d)
rounds_max=8
nodes=3
orders='fifo causal total safe'
# The faults of chaos.sh, except those that starve the guest of CPU or memory.
kinds=(noise noise noise drop_tx drop_rx cut cut cut pair split kill kill stop
	recreate bearer)

# ---- retried commands ----

# retry COMMAND...: repeat the command while it fails for lack of memory. A request may
# take effect although its reply is lost, so "already exists" and "no such bearer"
# count as success on a retry.
retry() {
	local i out
	for i in $(seq 100); do
		out=$("$@" 2>&1) && {
			# A command that has only done a part of its work warns of that.
			[[ $out != *warning:*'allocate memory'* ]] || continue
			[ -z "$out" ] || echo "$out"
			return
		}
		case $out in
		*emory* | *'buffer space'* | *'cannot open a UDP'*) continue ;;
		# UDP reports a failure of reuseport_alloc() as EADDRINUSE.
		*'UDP port is in use'*) continue ;;
		*'already exists'* | *'no such bearer'*) [ "$i" = 1 ] || return 0 ;;
		esac
		break
	done
	echo "$*: $out"
	return 1
}

in_node() {
	local i=$1 words
	shift
	if [ "$*" = 'gsockctl -b -' ]; then
		# A second attempt could not read the batch again.
		while read -ra words; do
			in_node "$i" gsockctl "${words[@]}" || return
		done
	elif [[ " $* " = *" gsockctl "* ]]; then
		retry /bin/nsenter "-n/run/netns/n$i" "$@"
	else
		ip netns exec "n$i" "$@"
	fi
}

# Wrap link_up() of lib.sh: remove the remains of a failed attempt, and retry.
eval "$(declare -f link_up | sed '1s/link_up/link_up_once/')"
link_up() {
	local i
	for i in $(seq 100); do
		link_up_once "$@" >"$work/link" 2>&1 && return
		quietly ip netns del "n$1"
		quietly ip link del "v$1"
	done
	cat "$work/link"
	return 1
}

# Wrap node_config() of lib.sh: add a second bearer, either IPv6 or with discovery.
# Only one node per address family uses discovery, so no peer is discovered and the set
# of paths does not change.
eval "$(declare -f node_config | sed '1s/node_config/node_config_v4/')"
node_config() {
	node_config_v4 "$@" || return
	case $1 in
	1) on_host 1 gsockctl bearer add fd00::1 discover on ;;
	2)
		ip -n n2 addr add 10.0.0.102/24 dev eth0 &&
			on_host 2 gsockctl bearer add 10.0.0.102 discover on
		;;
	*) on_host "$1" gsockctl bearer add "fd00::$1" ;;
	esac
}

# Wrap members_kill() of chaos.sh: also kill the node's other processes, which would
# keep a deleted namespace alive.
declare -A others=()
eval "$(declare -f members_kill | sed '1s/members_kill/members_kill_only/')"
members_kill() {
	members_kill_only "$1"
	# shellcheck disable=SC2086
	quietly kill -9 ${others[$1]-}
	others[$1]=
}

# ---- one round ----

# The module also loads if it cannot allocate its debugfs directory. Reload it in that
# case, so that the allocations of the files are reached too.
load() {
	local i
	for i in $(seq 50); do
		retry insmod "$module" || return
		[ ! -d /sys/kernel/debug/gsock ] || return 0
		wait_for 10 rmmod gsock || return
	done
	return 1
}

# Run every show command of gsockctl while a monitor listens, and read the node in sysfs.
# The monitor may miss notifications whose allocation fails.
show_all() {
	local what
	ip netns exec n1 gsockctl monitor >/dev/null 2>&1 &
	others[1]+=" $!"
	disown
	for what in 'node show' 'peer show' 'bearer show' 'group show' \
		'counters show' 'why 2'; do
		# shellcheck disable=SC2086
		in_node 1 gsockctl $what || return
	done
	wait_for 10 ip netns exec n1 sh -c 'cd /sys/class/group/node && cat state quorate nodes/*'
}

# Add an access rule, and attach a container.
grant_access() {
	retry ip netns add box &&
		in_node 1 gsockctl access add reserved member user 1000 &&
		in_node 1 gsockctl container attach box netns box member '*' &&
		in_node 1 gsockctl container detach box &&
		ip netns del box
}

# Transfer state to a recipient on the donor's node and to one on another node. The
# members stay during the faults, so that snapshots for rejoining nodes list replicas.
transfer_state() {
	local i
	for i in 1 2 3; do
		ip netns exec "n$((1 + i / 3))" state_member state 1000 0 \
			>"$dir/state$i" 2>&1 &
		others[$((1 + i / 3))]+=" $!"
		wait_for 120 grep -E 'initialized|received 1000' "$dir/state$i" ||
			{ tail "$dir"/state?; return 1; }
		disown
	done
}

# Lower and raise the path MTU of node 1 while packets of the old size are queued. At
# 600 bytes, datagrams need IP fragmentation.
vary_mtu() {
	local mtu
	flood
	for mtu in 600 1500 1300 1500 600 1500 1300 1500; do
		pause 1
		quietly ip -n n1 route replace 10.0.0.0/24 dev eth0 \
			src 10.0.0.1 mtu lock $mtu
	done
	kill $!
}

# Start a member on node 1 that sends FIFO messages at full speed.
flood() {
	ip netns exec n1 member -g flood -l /dev/null -o fifo -p \
		-z 20000 -r 1000000 >/dev/null 2>&1 &
}

# Tap the flood. The first attempts may end when one of their allocations fails.
tap_flood() {
	flood
	for _ in 1 2 3 4 5; do
		quietly ip netns exec n1 timeout 1 gsockctl tap flood
	done
	kill $!
}

mtu_clamped() { in_node 1 gsockctl counters show | grep -q '^pmtu_clamped '; }

# Drop large datagrams without an ICMP error, so that the node must detect the black
# hole. Replace the route first, because vary_mtu() has locked its MTU.
pmtu_black_hole() {
	ip -n n1 route replace 10.0.0.0/24 dev eth0 src 10.0.0.1
	ip link set v1 mtu 1300
	flood
	wait_for 5 mtu_clamped
	kill $!
	ip link set v1 mtu 1500
}

# Cut off a node that holds a lock, so that the other nodes record an absent holder.
lose_holder() {
	api_tour hold >"$dir/hold" &
	others[3]+=" $!"
	disown
	wait_for 20 grep held "$dir/hold"
	link_cut 3
	wait_for 20 all_in_view 2 1 2
	link_heal 3
}

# Cut off the coordinator when the other nodes have the multicast of its new client, but not the
# log entry of that client. For that, drop its packets below 512 bytes.
lose_new_client() {
	local coordinator
	wait_for 20 group_has 1 flood $nodes || return
	coordinator=$(node_at 0)
	tc -batch - <<-END
		qdisc add dev v$coordinator ingress
		filter add dev v$coordinator ingress protocol ip u32 match u16 0 0xfe00 at 2 action drop
		filter add dev v$coordinator ingress protocol ipv6 u32 match u16 0 0xfe00 at 4 action drop
	END
	in_node "$coordinator" timeout 5 api_tour client

	link_cut "$coordinator"
	tc qdisc del dev "v$coordinator" ingress
	wait_for 20 view_is $((coordinator % nodes + 1)) 2
	link_heal "$coordinator"
	wait_for 60 one_view
}

# Succeed if function $1 has an allocation site that has not failed yet.
never_failed() { grep -q "^$1+" "$work/left"; }

# Reach the allocation sites that random faults rarely hit. These scenarios are slow,
# so each runs only until its sites have failed.
scenarios() {
	local i
	update_progress >/dev/null
	[ -s "$work/left" ] || return
	wait_for 60 one_view
	for i in $(seq $nodes); do
		ip netns exec "n$i" gsockctl cat -k flood </dev/null >/dev/null 2>&1 &
		disown
	done
	! never_failed 'gpe_client_\(identify\|lost\)[^+]*' || lose_new_client
	! never_failed gsk_udp_send || { vary_mtu; pmtu_black_hole; }
	! never_failed 'gsk_tap_.*' || tap_flood
	! never_failed gsk_reserve_work || api_tour large
	! never_failed 'gpe_\(holds\|overflow\)_add' || lose_holder
}

inject_faults() {
	run_faults "$seconds"
	touch "$dir/quiesce"
	restore_links
	scenarios
}

no_errors() {
	cat "$dir/errors"
	[ ! -s "$dir/errors" ]
}

history_ok() {
	cat "$dir"/*.log >"$work/history"
	checker "$work/history"
}

explain() { [ ! -e /sys/class/group ] || show_views; }

round() {
	local was=$fails
	dir=$(mktemp -d)
	: >"$dir/errors"
	fault_deadline=() count=() others=()
	seed=$((seed + 1))
	RANDOM=$seed
	# shellcheck disable=SC2034 # For node_config.
	KEYED=$((seed % 2))
	check "$1: the module is loaded" load
	check "$1: three nodes form a cluster" nodes_up $nodes
	check "$1: the show commands of gsockctl work" show_all
	check "$1: queries and other options work" api_tour
	check "$1: access rules and containers can be added" grant_access
	check "$1: new members receive the state" transfer_state
	inject_faults
	check "$1: after the faults all nodes are in one view" \
		wait_for 60 one_view
	check "$1: the last message of each member reaches all others" \
		drain_members
	members_end
	check "$1: no member had an error" no_errors
	check "$1: the checker finds no violation" history_ok
	check "$1: all nodes can be removed" nodes_down
	check "$1: the module can be unloaded" wait_for 10 rmmod gsock
	[ $fails = "$was" ] || export_history "$work/history"
	rm -rf "$dir"
}

# ---- the round with a large cluster ----

# Streams take a tree, and so have parents that forward, only on more than 16 nodes.
tree_nodes=17

# Failsite unwinds the stack at each allocation, so the usual rate of heartbeats would
# overload the guest.
large_cluster_up() {
	local i
	bridge_up
	for i in $(seq "$tree_nodes"); do link_up "$i" || return; done
	for i in $(seq "$tree_nodes"); do
		HEARTBEAT_MS=1000 DETECT_MS=6000 node_config_v4 "$i" "$tree_nodes" || return
	done
	wait_for 60 view_is 1 "$tree_nodes"
}

change_record() {
	in_node 1 gsockctl cluster set n2 votes 2 &&
		wait_for 60 has_votes $((tree_nodes + 1)) 1 "$tree_nodes"
}

load_record() {
	local spare=$((tree_nodes + 1))
	STANDALONE=0 link_up "$spare" &&
		in_node "$spare" gsockctl node set id 1 &&
		retry in_node "$spare" supply_record 3
}

# Reach the allocation sites that a fixed cluster of three nodes never uses.
large_round() {
	# shellcheck disable=SC2034 # For node_config.
	KEYED=0
	check "$1: the module is loaded" load
	check "$1: $tree_nodes nodes form a cluster" large_cluster_up
	check "$1: the record can be changed" change_record
	check "$1: all nodes are in one view" wait_for 60 view_is 1 $tree_nodes
	check "$1: a record can be loaded" load_record
	check "$1: all nodes can be removed" nodes_down
	check "$1: the module can be unloaded" wait_for 10 rmmod gsock
}

# ---- progress ----

paths() { tail -n +2 $debug/paths; }
n_paths() { paths | wc -l; }

# Classify the allocation sites: $work/done lists those that have failed, $work/left
# the rest. $work/unlisted has the allocating functions that are in neither list.
update_progress() {
	paths | awk '$2 > 0 { for (i = 5; i <= NF; i++) print $i }' |
		sed 's,/0x[0-9a-f]*$,,' | sort -u >"$work/failed"
	awk '{ print $1 }' "$sites" | sort -u >"$work/sites"
	grep -xFf "$work/failed" "$work/sites" >"$work/done"
	grep -vxFf "$work/failed" "$work/sites" >"$work/left"
	echo "# $(wc -l <"$work/done") of $(wc -l <"$work/sites") allocation" \
		"sites failed, on $(paths | awk '$2 > 0' | wc -l) of" \
		"$(n_paths) paths, $(paths |
			awk '$2 > 0 && $3 == "softirq"' | wc -l) in softirqs"
	grep -wFf "$work/left" "$sites" | sed 's/^/# left: /'
	paths | awk '{ sub(/\.cold$/, "", $4); print $4 }' | sort -u |
		grep -vxFf "$here/allocators" |
		grep -vxFf "$here/callees" >"$work/unlisted"
	sed 's/^/# in neither list: /' "$work/unlisted"
}
all_sites_failed() {
	echo 'these never failed:'
	grep -wFf "$work/left" "$sites"
	[ ! -s "$work/left" ]
}
all_allocators_listed() {
	echo 'these allocate, and are neither in allocators nor in callees:'
	cat "$work/unlisted"
	[ ! -s "$work/unlisted" ]
}

seconds=${FAULT_SECONDS:-30}
seed=$((VMSEED - 1))
test_key >/dev/null || exit 1
insmod "$failsite" || exit 1
rmmod gsock 2>/dev/null
echo 1 >$nth
round_nr=0
while [ $round_nr -lt $rounds_max ]; do
	round_nr=$((round_nr + 1))
	seen=$(n_paths)
	round "first uses fail, round $round_nr"
	[ $round_nr != 1 ] || large_round 'first uses fail, large cluster'
	update_progress
	met=$(n_paths)
	[ -s "$work/left" ] || [ $((20 * (met - seen))) -ge "$met" ] || break
done
echo 1 >$debug/again
echo 5 >$nth
round 'fifth uses fail'
echo 0 >$nth
round 'nothing fails'
explain() { :; }
check "each of $(wc -l <"$sites") allocations has failed once" all_sites_failed
check 'every function that allocates is in one of the lists' all_allocators_listed
update_progress
paths | sort -n >/tmp/paths
rmmod failsite
rm -rf "$work"
finish
