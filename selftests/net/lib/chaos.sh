# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# Random faults for five nodes, and members that write down what they see
# (chaos_member.c). All faults are drawn from one seed, which is printed. Two
# runs of one seed differ all the same, since their timing does. For
# test_chaos.sh and other scripts.
#
#	noise	packets of a node are lost, doubled, reordered or damaged
#	mute	no packet leaves a node
#	deaf	no packet reaches a node
#	cut	the link of a node is down
#	pair	packets between two nodes are lost, in one direction or both
#	split	the nodes of two sides do not reach each other
#	kill	a process is killed (SIGKILL)
#	stop	a process stands still for a while (SIGSTOP)
#	gone	a node is deleted, its processes killed before or after that,
#		and a new node takes its place
#	bearer	the bearer of a node is removed, and added again
#	cpu	processes keep all processors busy
#	mem	a process takes all memory

nodes=5
groups='red green blue grey'
orders=${CHAOS_ORDERS:-none fifo causal total safe}
faults_max=4
# How many processes with members a node has. One is enough to keep a slow guest
# busy: with more it would get to one fault in a minute.
per_node=$((${scale-1} > 1 ? 1 : 3))
R=0

declare -A pid=() node_of=() fault_deadline=() count=()
killed=()
n_started=0
dir=
seed=1
# A pipe that nothing is written to, for pause().
exec {sleep_fd}<> <(:)

# rnd N: sets R to a random number from 0 to N - 1. It does not print the
# number: read by a subshell, it would be the same one each time.
rnd() { R=$(((RANDOM << 15 | RANDOM) % $1)); }

now_ms() { now=$((${EPOCHREALTIME/./} / 1000)); }

# pause SECONDS: waits without starting a process, which takes long when all
# processors are busy.
pause() { read -rt "$1" -u "$sleep_fd"; }

quietly() { "$@" >/dev/null 2>&1; }

# ---- members ----

member_start() { # member_start NODE
	local i=$1 name
	n_started=$((n_started + 1))
	name=n$i-$n_started
	ip netns exec "n$i" chaos_member -n "$name" -d "$dir" -g "$groups" \
		-o "$orders" -s $((seed * 1000 + n_started)) 2>>"$dir/errors" &
	# In a slow guest the members must leave time for the faults.
	[ "${scale-1}" = 1 ] || renice 10 -p $!
	pid[$name]=$!
	node_of[$name]=$i
}

member_kill() { # member_kill NAME
	kill -9 "${pid[$1]}" 2>/dev/null
	wait "${pid[$1]}" 2>/dev/null
	unset "pid[$1]" "node_of[$1]" "fault_deadline[stop $1]"
	killed+=("$1")
}

members_kill() { # members_kill NODE
	local name
	for name in "${!pid[@]}"; do
		[ "${node_of[$name]}" != "$1" ] || member_kill "$name"
	done
}

pick_member() { # sets name; fails if there is no member
	local -a all
	mapfile -t all < <(printf '%s\n' "${!pid[@]}" | sort)
	[ ${#pid[@]} -gt 0 ] || return
	rnd ${#pid[@]}
	name=${all[R]}
}

# Starts members in the place of those that are gone. One that has ended by
# itself is an error.
members_respawn() {
	local i name
	local -A running=()
	for name in "${!pid[@]}"; do
		running[${node_of[$name]}]=$((${running[${node_of[$name]}]-0} + 1))
		kill -0 "${pid[$name]}" 2>/dev/null && continue
		echo "$name exited unexpectedly" >>"$dir/errors"
		member_kill "$name"
	done
	for i in $(seq $nodes); do
		[ -z "${fault_deadline[recreate $i]-}" ] || continue
		[ "${running[$i]-0}" -lt $per_node ] || continue
		rnd 10
		[ $R -gt 1 ] || member_start "$i"
	done
}

# ---- faults: each has a key, by which it is ended ----

# The queue of one direction of a node's link: packets that come in to the node,
# or that go out.
link_qdisc() { # tc_side in|out NODE ARGS...
	local direction=$1 i=$2 verb=$3
	shift 3
	if [ "$direction" = in ]; then
		quietly tc qdisc "$verb" dev "v$i" root "$@"
	else
		quietly ip netns exec "n$i" tc qdisc "$verb" dev eth0 root "$@"
	fi
}

noise() { # noise in|out NODE
	local loss delay corrupt duplicate
	rnd 30 && loss=$R
	rnd 8 && delay=$((R + 1))
	rnd 10 && corrupt=$R
	rnd 10 && duplicate=$R
	link_qdisc "$1" "$2" replace netem limit 10000 loss $loss% \
		delay ${delay}ms 1ms reorder 30% duplicate $duplicate% \
		corrupt 0.$corrupt%
}

# blackhole replace|del FROM TO...: drops all packets of node FROM to these
# nodes, or no longer. Another fault may have set or removed one of the routes
# already. That is no error: the other routes change all the same.
blackhole() {
	local verb=$1 i=$2
	shift 2
	printf "route $verb blackhole 10.0.0.%s\n" "$@" |
		quietly ip -n "n$i" -force -batch -
}

# split replace|del NODES: these nodes, a string of digits, and all others do
# not reach each other, or do again.
split() {
	local i
	local -a one=() other=()
	for i in $(seq $nodes); do
		case $2 in
		*$i*) one+=("$i") ;;
		*) other+=("$i") ;;
		esac
	done
	for i in "${one[@]}"; do blackhole "$1" "$i" "${other[@]}"; done
	for i in "${other[@]}"; do blackhole "$1" "$i" "${one[@]}"; done
}

# The processes of node $1 have begun. Before that they would not find a node
# that is deleted.
members_started() {
	local name
	for name in "${!pid[@]}"; do
		[ "${node_of[$name]}" != "$1" ] || [ -e "$dir/$name.0.log" ] ||
			return
	done
}

node_delete() { # node_gone NODE
	local i=$1
	wait_for 5 members_started "$i"
	rnd 4
	case $R in
	0)	# the node ends in good order, with a goodbye
		members_kill "$i"
		quietly ip netns del "n$i"
		;;
	1)	# as if the power had failed
		quietly ip link del "v$i"
		members_kill "$i"
		quietly ip netns del "n$i"
		;;
	2)	# the node lives until its sockets are closed
		quietly ip netns del "n$i"
		members_kill "$i"
		;;
	3)	# the same, but they are closed only by node_again()
		quietly ip netns del "n$i"
		;;
	esac
}

node_recreate() { # node_again NODE
	members_kill "$1"
	link_up "$1" >>"$dir/errors" 2>&1 ||
		echo "the old link v$1 still exists" >>"$dir/errors"
	node_config "$1" $nodes >>"$dir/errors" 2>&1
}

# begin KIND: draws a node, and what else such a fault needs, and begins the
# fault. Sets key; fails if there can be no such fault now.
fault_start() {
	local i j name
	rnd $nodes && i=$((R + 1))
	rnd $((nodes - 1)) && j=$((R + 1))
	[ $j -lt $i ] || j=$((j + 1))
	[ -z "${fault_deadline[recreate $i]-}" ] || return
	key="$1 $i"
	case $1 in
	noise | drop_tx | drop_rx)
		local direction=in
		rnd 2
		[ $R = 0 ] || direction=out
		[ "$1" != drop_rx ] || direction=in
		[ "$1" != drop_tx ] || direction=out
		key="queue $direction $i"
		[ -z "${fault_deadline[$key]-}" ] || return
		if [ "$1" = noise ]; then
			noise $direction $i
		else
			link_qdisc $direction $i replace netem loss 100%
		fi
		;;
	cut)	quietly ip link set "v$i" down ;;
	pair)
		key="pair $i $j"
		blackhole replace $i $j
		rnd 2
		[ $R = 0 ] || blackhole replace $j $i
		;;
	split)
		rnd 2
		key="split $i"
		[ $R = 0 ] || key="split $i$j"
		split replace "${key#split }"
		;;
	kill)
		pick_member || return
		member_kill "$name"
		key="kill $name"
		;;
	stop)
		pick_member || return
		kill -STOP "${pid[$name]}"
		key="stop $name"
		;;
	recreate)
		[ -z "${fault_deadline[$key]-}" ] || return
		node_delete $i
		;;
	bearer)	quietly in_node $i gsockctl bearer del "$(addr $i)" ;;
	cpu)	chaos_hog cpu 8 $((duration / 1000 + 1)) & key=cpu ;;
	mem)	chaos_hog mem all $((duration / 1000 + 1)) & key=mem ;;
	esac
}

# end_fault KEY
fault_stop() {
	# shellcheck disable=SC2086
	set -- $1
	case $1 in
	queue)	link_qdisc "$2" "$3" del ;;
	cut)	quietly ip link set "v$2" up ;;
	pair)
		blackhole del "$2" "$3"
		blackhole del "$3" "$2"
		;;
	split)	split del "$2" ;;
	stop)	[ -z "${pid[$2]-}" ] || kill -CONT "${pid[$2]}" ;;
	recreate)	node_recreate "$2" ;;
	bearer)	quietly in_node "$2" gsockctl bearer add "$(addr "$2")" ;;
	esac
}

kinds=(noise noise noise noise drop_tx drop_rx cut pair pair split kill kill kill
	stop stop stop recreate bearer cpu mem)
kind_queue=()

# Puts the kinds of faults into a random order. In a storm each kind comes once
# first, and after that as often as it is in the list.
shuffle() {
	local i tmp
	if [ ${#count[@]} = 0 ]; then
		mapfile -t kind_queue < <(printf '%s\n' "${kinds[@]}" | sort -u)
	else
		kind_queue=("${kinds[@]}")
	fi
	for ((i = ${#kind_queue[@]} - 1; i > 0; i--)); do
		rnd $((i + 1))
		tmp=${kind_queue[i]}
		kind_queue[i]=${kind_queue[R]}
		kind_queue[R]=$tmp
	done
}

inject_next_fault() {
	local kind key duration
	[ ${#kind_queue[@]} -gt 0 ] || shuffle
	kind=${kind_queue[-1]}
	rnd 3000
	duration=$((R + 300))
	rnd 5
	[ $R != 0 ] || duration=$((2 * duration))
	fault_start "$kind" || return
	unset 'kind_queue[-1]'
	now_ms
	fault_deadline[$key]=$((now + duration))
	count[$kind]=$((${count[$kind]-0} + 1))
	[ -z "${CHAOS_VERBOSE-}" ] ||
		echo "# $((now - began)) ms: $kind: $key, $duration ms"
}

# faults_end [all]: ends those faults whose time is over, or all of them
faults_expire() {
	local key
	for key in "${!fault_deadline[@]}"; do
		# Ending one fault may have ended others.
		[ -n "${fault_deadline[$key]-}" ] || continue
		[ "${1-}" = all ] || [ "${fault_deadline[$key]}" -le "$now" ] || continue
		unset "fault_deadline[$key]"
		fault_stop "$key"
	done
}

# scarce MB: leaves only so much free memory, so that the fault "mem" uses it up
# in its time. The rest is taken as huge pages: that is quick, and the kernel
# cannot take them back.
pages=/proc/sys/vm/nr_hugepages
reserve_memory() {
	local mb
	mb=$(awk '$1 == "MemAvailable:" { print int($2 / 1024) }' /proc/meminfo)
	[ ! -e $pages ] || echo $(((mb - $1) / 2)) >$pages
	oom_kills_before=$(oom_kills)
}
release_memory() { [ ! -e $pages ] || echo 0 >$pages; }
oom_kills() { awk '$1 == "oom_kill" { print $2 }' /proc/vmstat; }

# Every kind of fault has come, and memory has run out.
all_kinds_injected() {
	local kind
	[ ! -e $pages ] || [ "$(oom_kills)" -gt "$oom_kills_before" ] ||
		{ echo 'memory has not run out'; return 1; }
	for kind in "${kinds[@]}"; do
		[ -n "${count[$kind]-}" ] || { echo "no $kind"; return 1; }
	done
}

# storm SECONDS: begins and ends faults for so long. In a slow guest it goes on
# until every kind of fault has come, for up to five times as long or five minutes.
run_faults() {
	local end last next
	reserve_memory 128
	now_ms
	began=$now
	next=$now
	kind_queue=()
	end=$((now + $1 * 1000))
	last=$((now + ($1 > 60 ? $1 : 60) * 5000))
	while [ "$now" -lt $end ] ||
		{ [ "$now" -lt $last ] && ! all_kinds_injected >/dev/null; }; do
		members_respawn
		faults_expire
		if [ "$now" -ge "$next" ] && [ ${#fault_deadline[@]} -lt $faults_max ]
		then
			inject_next_fault
			rnd 800
			next=$((now + R))
		fi
		pause 0.05
		now_ms
	done
	faults_expire all
	release_memory
}

# ---- afterwards ----

# views_shown: prints a line for each node, with its state and its view.
show_views() {
	local i
	for i in $(seq $nodes); do
		in_node "$i" gsockctl -d node show | awk -v i="$i" '
			$1 == "state" || $1 == "epoch" || $1 == "quorum" {
				$1 = $1; text = text $0 " " }
			/^  [0-9]/ { nodes = nodes " " $2 }
			END { print "node " i ": " text "nodes" nodes }'
	done
}

one_view() {
	local shown
	shown=$(show_views | sed 's/^node [0-9]*: //' | sort -u)
	[ "$(echo "$shown" | wc -l)" = 1 ] &&
		[ "$(echo "${shown##*nodes}" | wc -w)" = $nodes ]
}

# links_whole: ends all faults of links and bearers once more. For lack of
# memory a command that should have ended a fault may have failed. Where there
# is nothing to end the command fails now: that is no error.
restore_links() {
	local i
	for i in $(seq $nodes); do
		quietly ip -n "n$i" route flush type blackhole
		quietly tc qdisc del dev "v$i" root
		quietly ip netns exec "n$i" tc qdisc del dev eth0 root
		quietly ip link set "v$i" up
		quietly in_node "$i" gsockctl bearer add "$(addr "$i")"
	done
}

# heals: waits until all nodes are in one view. If that takes long it prints the
# views every 5 s; not more often, since looking keeps the guest busy. It may
# take minutes: the others do not let in a node that came and went for up to 30
# s, and for as long again when it has failed to come in.
wait_for_recovery() {
	local end next_report
	restore_links
	now_ms
	end=$((now + 240000))
	next_report=$((now + 5000))
	until one_view; do
		now_ms
		[ "$now" -lt $end ] || return
		if [ "$now" -ge $next_report ]; then
			restore_links
			echo "after $(((240000 - end + now) / 1000)) s:"
			show_views
			next_report=$((next_report + 5000))
		fi
		pause 0.3
	done
	return 0
}

# Sends a history out of the guest, for the checker on the host
# (selftests/checker/guest_histories.sh).
export_history() { # keep HISTORY
	[ ! -e /dev/ttyS3 ] || {
		echo "# seed $seed"
		cat "$1"
	} | gzip -c >/dev/ttyS3
}

# all_said WORD: each process has made its file WORD.NAME (chaos_member.c).
all_reached() {
	local name
	for name in "${!pid[@]}"; do
		[ -e "$dir/$1.$name" ] || return
	done
}

# All members come to rest, get the last messages of each other, and stay to the
# end. The file "calm" has to be there before.
drain_members() {
	wait_for 90 all_reached idle || return
	touch "$dir/fence"
	wait_for 90 all_reached 'done' || return
	touch "$dir/end"
	wait_for 20 all_reached ended
}

members_end() {
	local name
	for name in "${!pid[@]}"; do
		# A process that has not said that it ended was cut short: its
		# logs get a last line below.
		kill -9 "${pid[$name]}" 2>/dev/null
		wait "${pid[$name]}" 2>/dev/null
		[ -e "$dir/ended.$name" ] || killed+=("$name")
	done
	pid=()
	node_of=()
	for name in "${killed[@]}"; do
		chaos_member -k -n "$name" -d "$dir"
	done
	killed=()
}
