#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# fail_alloc.sh MODULE FAILSITE SITES: lets every allocation of the module fail once,
# in a guest, and checks that the module gets over it. Prints TAP. WALK_SECONDS
# (30) is how long the random faults of a round last.
#
# A round loads the module, forms a cluster, brings random faults on it and its
# members (chaos.sh), and unloads the module; a checker reads what the members
# saw. A command that fails for lack of memory is tried again.
#
# A path is a way from the module to an allocator, through some of its
# functions. In the first rounds each path fails when it is used for the first
# time. They end when every allocation of the module has failed, and fewer than
# one in twenty of the known paths are new. In the next round each path fails at
# its fifth use, when all is set up. In the last round nothing fails.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
# shellcheck source=selftests/net/lib/chaos.sh
. /selftests/net/lib/chaos.sh
module=$1 failsite=$2 sites=$3
debug=/sys/kernel/debug/failsite
nth=/sys/module/failsite/parameters/nth
here=$(dirname "$0")
work=$(mktemp -d)
rounds_max=8
nodes=3
# Half of the messages are of order none: since they wait for no others they are
# delivered in the most different ways.
orders='none none none none fifo causal total safe'
# The faults of chaos.sh but for those that take processors or memory from the
# guest.
kinds=(noise noise noise mute deaf cut cut cut pair split kill kill stop gone
	bearer)

# ---- commands that are tried again ----

# persist COMMAND...: tries again as long as it fails for lack of memory. It may
# have done its work although its answer was lost. Then the next try finds that
# the thing exists already, or that it is gone: that is a success, too.
persist() {
	local i out
	for i in $(seq 100); do
		out=$("$@" 2>&1) && {
			[ -z "$out" ] || echo "$out"
			return
		}
		case $out in
		*emory* | *'buffer space'* | *'cannot open a UDP'*) continue ;;
		*'exists already'* | *'no such bearer'*) [ "$i" = 1 ] || return 0 ;;
		esac
		break
	done
	echo "$*: $out"
	return 1
}

in_node() {
	local i=$1
	shift
	if [[ " $* " = *" gsockctl "* ]]; then
		persist /bin/nsenter "-n/run/netns/n$i" "$@"
	else
		ip netns exec "n$i" "$@"
	fi
}

# The function of lib.sh, tried again until it succeeds. The remains of a failed
# try are removed first.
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

# The function of lib.sh, and a second bearer for each node: by IPv6, or one
# that discovers. Only one node discovers by each family, so that none is found
# and the paths stay as they are.
eval "$(declare -f node_config | sed '1s/node_config/node_config_v4/')"
node_config() {
	node_config_v4 "$@" || return
	case $1 in
	1) in_node 1 gsockctl bearer add fd00::1 discover on ;;
	2)
		ip -n n2 addr add 10.0.0.102/24 dev eth0 &&
			in_node 2 gsockctl bearer add 10.0.0.102 discover on
		;;
	*) in_node "$1" gsockctl bearer add "fd00::$1" ;;
	esac
}

# The function of chaos.sh. It also ends the other processes of the node, which would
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

# Loads the module, with recordings of its nodes. If there is no memory for the
# file that turns them on the module is loaded without it, so it is unloaded and
# loaded again.
record=/sys/kernel/debug/gsock/record
ask_recordings() { echo $((1 << 20)) >$record; }
load() {
	local i
	for i in $(seq 50); do
		persist insmod "$module" || return
		[ ! -e $record ] || break
		wait_for 10 rmmod gsock || return
	done
	persist ask_recordings
}

# Asks for all that gsockctl shows, while a monitor listens. The monitor may
# miss notifications, since memory for them may be refused.
ask() {
	local what
	ip netns exec n1 gsockctl monitor >/dev/null 2>&1 &
	others[1]+=" $!"
	disown
	for what in 'node show' 'peer show' 'bearer show' 'group show' \
		'counters show' 'why 2'; do
		# shellcheck disable=SC2086
		in_node 1 gsockctl $what || return
	done
}

# Members take the state on their donor's node, and on another one. They stay during
# the faults, so that nodes which come back are told who has it.
states() {
	local i
	for i in 1 2 3; do
		ip netns exec "n$((1 + i / 3))" state_member state 1000 0 \
			>"$dir/state$i" 2>&1 &
		others[$((1 + i / 3))]+=" $!"
		wait_for 120 grep -E 'begins|taken 1000' "$dir/state$i" ||
			{ tail "$dir"/state?; return 1; }
		disown
	done
}

# Makes the paths of node 1 narrow and wide again while packets wait that no longer fit.
# At 600 bytes datagrams are sent in fragments.
narrow() {
	local mtu
	babble
	for mtu in 600 1500 1300 1500 600 1500 1300 1500; do
		pause 1
		quietly ip -n n1 route replace 10.0.0.0/24 dev eth0 \
			src 10.0.0.1 mtu lock $mtu
	done
	kill $!
}

# Starts a member of node 1 that sends as fast as it can, and waits for nothing.
babble() {
	ip netns exec n1 member -g babble -l /dev/null -o none -p \
		-z 20000 -r 1000000 >/dev/null 2>&1 &
}

# Lets a message of order none overtake one that is too large for the link, and then
# cuts its node off. Such a message has to be named by itself when the view ends, and
# that takes memory, but only if its sender is gone.
gaps() {
	{
		echo first
		wait_for 5 grep first "$dir/read2"
		ip link set v1 mtu 500
		printf '%1000s\n' lost
		pause 0.5
		echo overtakes
		wait_for 2 grep overtakes "$dir/read2"
		link_cut 1
		wait_for 5 view_is 2 $((nodes - 1))
		ip link set v1 mtu 1500 up
	} | quietly ip netns exec n1 timeout 200 gsockctl cat -o none babble
	ip link set v1 mtu 1500 up
	wait_for 20 one_view
}

narrowed() { in_node 1 gsockctl counters show | grep -q '^pmtu_clamped '; }

# Large datagrams are lost, and no ICMP message tells: the node has to notice by
# itself. The route is replaced first, since narrow() has locked its MTU.
hole() {
	ip -n n1 route replace 10.0.0.0/24 dev eth0 src 10.0.0.1
	ip link set v1 mtu 1300
	babble
	wait_for 5 narrowed
	kill $!
	ip link set v1 mtu 1500
}

# Has an allocation of the function $1 never failed?
is_left() { grep -q "^$1+" "$work/left"; }

# Scenarios for the allocations that random faults seldom come to. They are slow, so each
# is played only until it has done its work.
scenarios() {
	local i
	reckon >/dev/null
	[ -s "$work/left" ] || return
	links_whole
	wait_for 60 one_view
	for i in $(seq $nodes); do
		ip netns exec "n$i" gsockctl cat -k babble </dev/null >"$dir/read$i" 2>&1 &
		disown
	done
	! is_left gpe_cut_set || gaps
	! is_left gsk_udp_send || { narrow; hole; }
	! is_left gsk_reserve_work || api_tour crowd
}

weather() {
	storm "$seconds"
	touch "$dir/calm"
	scenarios
}

no_errors() {
	cat "$dir/errors"
	[ ! -s "$dir/errors" ]
}

checked() {
	cat "$dir"/*.log >"$work/history"
	checker "$work/history"
}

explain() { [ ! -e /sys/class/group ] || views_shown; }

round() {
	local was=$fails
	dir=$(mktemp -d)
	: >"$dir/errors"
	ends=() count=() others=()
	seed=$((seed + 1))
	RANDOM=$seed
	check "$1: the module is loaded" load
	check "$1: three nodes form a cluster" nodes_up $nodes
	check "$1: gsockctl shows all that there is" ask
	check "$1: questions, filters and other options work" api_tour
	check "$1: new members get the state" states
	weather
	check "$1: after the faults all nodes are in one view" \
		wait_for 60 one_view
	check "$1: the last message of each member reaches all others" \
		come_to_rest
	members_end
	check "$1: no member had an error" no_errors
	check "$1: the checker finds nothing wrong" checked
	check "$1: all nodes can be removed" nodes_down
	check "$1: the module can be unloaded" wait_for 10 rmmod gsock
	[ $fails = "$was" ] || keep "$work/history"
	rm -rf "$dir"
}

# ---- progress ----

paths() { tail -n +2 $debug/paths; }
n_paths() { paths | wc -l; }

# Sorts the allocations of the module: $work/done has those that have failed,
# $work/left the others. $work/strange has functions that are in neither of the
# two lists.
reckon() {
	paths | awk '$2 > 0 { for (i = 5; i <= NF; i++) print $i }' |
		sed 's,/0x[0-9a-f]*$,,' | sort -u >"$work/refused"
	awk '{ print $1 }' "$sites" | sort -u >"$work/sites"
	grep -xFf "$work/refused" "$work/sites" >"$work/done"
	grep -vxFf "$work/refused" "$work/sites" >"$work/left"
	echo "# $(wc -l <"$work/done") of $(wc -l <"$work/sites") allocation" \
		"sites refused, on $(paths | awk '$2 > 0' | wc -l) of" \
		"$(n_paths) paths, $(paths |
			awk '$2 > 0 && $3 == "softirq"' | wc -l) in softirqs"
	grep -wFf "$work/left" "$sites" | sed 's/^/# left: /'
	paths | awk '{ sub(/\.cold$/, "", $4); print $4 }' | sort -u |
		grep -vxFf "$here/allocators" |
		grep -vxFf "$here/callees" >"$work/strange"
	sed 's/^/# in neither list: /' "$work/strange"
}
all_refused() {
	echo 'these never failed:'
	grep -wFf "$work/left" "$sites"
	[ ! -s "$work/left" ]
}
no_stranger() {
	echo 'these allocate, and are neither in allocators nor in callees:'
	cat "$work/strange"
	[ ! -s "$work/strange" ]
}

seconds=${WALK_SECONDS:-30}
seed=0
insmod "$failsite" || exit 1
rmmod gsock 2>/dev/null
echo 1 >$nth
turn=0
while [ $turn -lt $rounds_max ]; do
	turn=$((turn + 1))
	seen=$(n_paths)
	round "first uses fail, round $turn"
	reckon
	met=$(n_paths)
	[ -s "$work/left" ] || [ $((20 * (met - seen))) -ge "$met" ] || break
done
echo 1 >$debug/again
echo 5 >$nth
round 'fifth uses fail'
echo 0 >$nth
round 'nothing fails'
explain() { :; }
check "each of $(wc -l <"$sites") allocations has failed once" all_refused
check 'every function that allocates is in one of the lists' no_stranger
reckon
paths | sort -n >/tmp/paths
rmmod failsite
rm -rf "$work"
finish
