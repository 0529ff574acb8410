# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# Functions for the scripts of this directory: nodes in network namespaces n1,
# n2, ..., joined by a bridge. No function sleeps for a fixed time: each waits
# for a condition, up to a deadline.
#
#          n1 eth0      n2 eth0      n3 eth0        10.0.0.N, fd00::N
#             |            |            |
#            v1           v2           v3
#             '------ bridge br0 ------'

tests=0
fails=0
# How many times slower the guest's kernel is than a stock one: TIMESCALE=5 for
# those with debugging checks. Deadlines, the detection time and the time
# between heartbeats are multiplied by it, so that no result depends on speed.
scale=${TIMESCALE:-1}
# VOLUME_DIV=N: the tests with the most traffic send 1/N of it, for `make check`.
# shellcheck disable=SC2034
volume_div=${VOLUME_DIV:-1}

# Tests run with bearers allowed in user namespaces, also after one has reloaded the
# module.
userns_bearers() { echo "$1" >/proc/sys/net/group/userns_bearers; }
[ ! -w /proc/sys/net/group/userns_bearers ] || userns_bearers 1

# ok NAME STATUS: prints the result of a test as TAP.
ok() {
	tests=$((tests + 1))
	if [ "$2" = 0 ]; then
		echo "ok $tests - $1"
	else
		fails=$((fails + 1))
		echo "not ok $tests - $1"
	fi
}

# explain: prints what helps to understand why a check has failed. A script may
# have a function of its own for that.
explain() { :; }

# check NAME COMMAND...: a test that passes when the command succeeds. The
# command runs in this shell and not in a child, so that the script can wait for
# what it starts.
check() {
	local name=$1 rc out=/tmp/check.$$
	shift
	"$@" >$out 2>&1
	rc=$?
	[ $rc = 0 ] || { cat $out; explain; } | sed 's/^/# /'
	rm -f $out
	ok "$name" $rc
}

# wait_for SECONDS COMMAND...: tries the command until it succeeds; fails when
# the time is over. In a slow guest each try takes long, and holds up what is
# waited for, so there are fewer of them. POLL_MS is the time between two tries:
# longer where waiting takes no time.
poll=${POLL_MS:-$((20 * scale * scale))}
printf -v poll '%d.%03d' $((poll / 1000)) $((poll % 1000))
[ -p /tmp/sleep.fifo ] || mkfifo -m 666 /tmp/sleep.fifo
wait_for() {
	local deadline=$((${EPOCHREALTIME/./} / 1000 + $1 * 1000 * scale))
	shift
	until "$@" >/dev/null 2>&1; do
		[ $((${EPOCHREALTIME/./} / 1000)) -lt $deadline ] || return 1
		# Sleeps without a process, which would cost the emulator as much as a try.
		read -rt "$poll" _ <>/tmp/sleep.fifo || true
	done
}

in_node() {
	local n=$1
	shift
	# gsockctl does without the node's /sys, which takes long to mount.
	if [ "$1" = gsockctl ]; then
		/bin/nsenter "-n/run/netns/n$n" "$@"
	else
		ip netns exec "n$n" "$@"
	fi
}

# on_host N COMMAND...: in node N, on a host that is called nN.
on_host() {
	# shellcheck disable=SC2016 # The inner shell has the arguments.
	in_node "$1" /bin/unshare -u sh -c \
		'echo "n$0" >/proc/sys/kernel/hostname; exec "$@"' "$@"
}

no_link() { ! ip link show "$1"; }

# link_up N [MTU]: makes the namespace nN and joins it to the bridge; it gets no
# bearer. An older link of that name may be there still, since the kernel
# removes namespaces in the background. With OWNER=PID it takes that process's
# namespace.
link_up() {
	local i=$1 mtu=${2:-1500} netns_cmd="add n$1"
	[ -z "${OWNER-}" ] || netns_cmd="attach n$i $OWNER"
	wait_for 20 no_link "v$i" || return
	ip -batch - <<-END || return
		netns $netns_cmd
		link add v$i mtu $mtu type veth peer name eth0 mtu $mtu netns n$i
		link set v$i master br0 up
	END
	ip -n "n$i" -batch - <<-END
		link set lo up
		addr add 10.0.0.$i/24 dev eth0
		addr add fd00::$i/64 dev eth0 nodad
		link set eth0 up
	END
}

bridge_up() {
	ip link show br0 >/dev/null 2>&1 && return
	ip link add br0 type bridge
	ip link set br0 up
}

# addr N: the address of node N.
addr() {
	if [ "${IPV:-4}" = 6 ]; then echo "fd00::$1"; else echo "10.0.0.$1"; fi
}

# patience N [MS]: sets the detection time of node N, in ms on a stock kernel.
# The 600 ms are half of a node's own default, since tests wait for many deaths.
# A busy host takes a processor away from the guest for less than that.
set_detect_time() {
	in_node "$1" gsockctl node set heartbeat $((100 * scale)) \
		detect $((${2:-600} * scale))
}

# node_config N HOW_MANY: gives node N its settings, its bearer, and as peers
# the other nodes of so many.
node_config() {
	local i=$1 n=$2 j
	in_node "$i" gsockctl node set id "$i" cluster "${CLUSTER:-test}" \
		expected-votes "$n" && set_detect_time "$i" || return
	for j in $(seq "$n"); do
		[ "$i" = "$j" ] || in_node "$i" gsockctl peer add "$(addr "$j")" ||
			return
	done
	on_host "$i" gsockctl bearer add "$(addr "$i")"
}

# view_is N HOW_MANY: the view of node N has so many nodes. A suspended node
# still shows the view that it was in; that does not count.
view_is() {
	in_node "$1" gsockctl -j node show | awk -v expected="$2" '
		/"state": *"suspended"/ { suspended = 1 }
		/"nodes"/ { in_view = 1 }
		/"votes"/ && in_view { n++ }
		END { exit suspended || n + 0 != expected }'
}

# last_view LOG HOW_MANY: the last view in a member's log has so many members.
last_view() {
	awk -v expected="$2" '
		/^view/ { last = $0 }
		END {
			sub(/ joined.*/, "", last)
			sub(/ left.*/, "", last)
			sub(/.* members/, "", last)
			exit split(last, names) != expected
		}' "$1"
}

# all_in_view HOW_MANY NODE...: each of them has a view of so many nodes.
all_in_view() {
	local n=$1 i
	shift
	for i in "$@"; do
		view_is "$i" "$n" || return 1
	done
}

# nodes_up HOW_MANY [MTU]: makes a cluster of so many nodes; fails if it does
# not form in time.
nodes_up() {
	local n=$1 i
	bridge_up
	for i in $(seq "$n"); do link_up "$i" "${2:-1500}" || return; done
	for i in $(seq "$n"); do node_config "$i" "$n" || return; done
	# shellcheck disable=SC2046
	wait_for 20 all_in_view "$n" $(seq "$n")
}

# counter N NAME: one of node N's counters.
counter() {
	in_node "$1" cat "/sys/class/group/%node/counters/$2"
}

# stalls_after SECONDS: the kernel reports a stall when RCU has waited for so
# long, until stalls_back. A slow guest keeps its own limit: there a processor
# may be busy for that long without a fault.
set_rcu_stall_timeout() {
	local file=/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
	saved_stall_timeout=$(cat $file)
	[ "$scale" != 1 ] || echo "$1" >$file
}
restore_rcu_stall_timeout() {
	echo "$saved_stall_timeout" >/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
}

# cgroup_up DIRECTORY: makes a memory cgroup; the directory is one in /tmp/cg2.
cgroup_up() {
	mkdir -p /tmp/cg2
	[ -e /tmp/cg2/cgroup.procs ] || mount -t cgroup2 none /tmp/cg2
	echo +memory >/tmp/cg2/cgroup.subtree_control && mkdir "$1"
}

# Processes that the script has started, by name.
declare -A pid=()

# end NAME...: kills these processes. Other members see them leave.
kill_bg() {
	local name
	for name in "$@"; do
		[ -n "${pid[$name]-}" ] || continue
		kill -9 "${pid[$name]}"
		wait "${pid[$name]}" 2>/dev/null
		unset "pid[$name]"
	done
}

# link_cut NODE..., link_heal NODE...: take the links of these nodes down, or up
# again. All of them change in one step, so that nothing can happen in between
# on a slow machine.
link_cut() { printf 'link set v%s down\n' "$@" | ip -batch -; }
link_heal() { printf 'link set v%s up\n' "$@" | ip -batch -; }

# nodes_down: removes all nodes and the bridge; fails if a namespace is left.
nodes_down() {
	local i pids
	pids=$(jobs -p)
	# Kill also the processes that a killed job had started.
	for i in $(ip netns list | awk '{print $1}'); do
		pids+=" $(ip netns pids "$i")"
	done
	# shellcheck disable=SC2086
	kill -9 $pids 2>/dev/null
	wait 2>/dev/null
	for i in $(ip netns list | awk '{print $1}'); do ip netns del "$i"; done
	ip link del br0 2>/dev/null
	[ -z "$(ip netns list)" ]
}

# Nothing of a script is left for the next one, however it ends.
trap 'nodes_down >/dev/null 2>&1' EXIT

# finish: the last command of a test script.
finish() {
	echo "1..$tests"
	[ $fails = 0 ]
}
