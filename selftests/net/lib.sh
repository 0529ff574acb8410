# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# Library for the test scripts: TAP output, and clusters whose nodes are the network
# namespaces n1, n2, ... on one bridge. No function sleeps for a fixed time; each polls
# for a condition until a deadline.
#
#          n1 eth0      n2 eth0      n3 eth0        10.0.0.N, fd00::N
#             |            |            |
#            v1           v2           v3
#             '------ bridge br0 ------'

tests=0
fails=0
# TIMESCALE is the slowdown of the guest relative to a stock kernel, e.g. 5 for a debug
# kernel. Deadlines, the detection time and the heartbeat interval are multiplied by it,
# so that results do not depend on the guest's speed.
scale=${TIMESCALE:-1}
# VOLUME_DIV=N reduces the traffic of the heaviest tests to 1/N, for `make check`.
# shellcheck disable=SC2034
volume_div=${VOLUME_DIV:-1}

# Allow bearers in user namespaces. This is repeated for every script, because an
# earlier test may have reloaded the module.
userns_bearers() { echo "$1" >/proc/sys/net/group/userns_bearers; }
[ ! -w /proc/sys/net/group/userns_bearers ] || userns_bearers 1

# A missing command leaves results empty, which can look like success. Bash calls this
# function in a subshell, whose output may be discarded, so leave a record for ok().
missing=/tmp/missing.$$
command_not_found_handle() {
	echo "# $1: command not found" >>$missing
	return 127
}

# ok NAME STATUS: print one TAP result; STATUS 0 is a pass.
ok() {
	tests=$((tests + 1))
	if [ -e $missing ]; then
		sort -u $missing && rm $missing
		set -- "$1" 127
	fi
	if [ "$2" = 0 ]; then
		echo "ok $tests - $1"
	else
		fails=$((fails + 1))
		echo "not ok $tests - $1"
	fi
}

# Print diagnostics after a failed check. Scripts override this hook.
explain() { :; }

# check NAME COMMAND...: report a pass if COMMAND succeeds, else print its output.
# COMMAND runs in the current shell, so the script can wait for its background jobs.
check() {
	local name=$1 rc out=/tmp/check.$$
	shift
	"$@" >$out 2>&1
	rc=$?
	# An option that BusyBox lacks, or an error of a negated grep, looks like success.
	[ ! -s $out ] || ! grep -q '^BusyBox v\|^grep: ' $out || rc=1
	[ $rc = 0 ] || { cat $out; explain; } | sed 's/^/# /'
	rm -f $out
	ok "$name" $rc
}

# check_timing NAME COMMAND...: like check, for a rate or for a choice that the protocol makes
# by timing. A debug kernel is too slow for these; it runs COMMAND only for the sanitizers.
check_timing() {
	if [ "$scale" = 1 ]; then
		check "$@"
	else
		"${@:2}" >/dev/null 2>&1
		ok "$1 # SKIP depends on the guest's speed" 0
	fi
}

# gives STATUS PATTERN COMMAND...: check the exit status and the output.
gives() {
	local out rc
	out=$("${@:3}" 2>&1)
	rc=$?
	echo "status $rc: ${out::1000}"
	[ $rc = "$1" ] && [[ $out =~ $2 ]]
}

# wait_for SECONDS COMMAND...: retry COMMAND until it succeeds; fail on timeout. A slow
# guest polls less often, because each attempt takes CPU time from the awaited event.
# POLL_MS overrides the interval; use a long one in virtual time, where sleeping is
# free.
poll=${POLL_MS:-$((20 * scale * scale))}
printf -v poll '%d.%03d' $((poll / 1000)) $((poll % 1000))
[ -p /tmp/sleep.fifo ] || mkfifo -m 666 /tmp/sleep.fifo
wait_for() {
	local deadline=$((${EPOCHREALTIME/./} / 1000 + $1 * 1000 * scale))
	shift
	until "$@" >/dev/null 2>&1; do
		[ $((${EPOCHREALTIME/./} / 1000)) -lt $deadline ] || return 1
		# Sleep without forking, which under emulation costs as much as an
		# attempt.
		read -rt "$poll" _ <>/tmp/sleep.fifo || true
	done
}

# in_node N COMMAND...: run COMMAND in the network namespace of node N.
in_node() {
	local n=$1
	shift
	# gsockctl does not need the namespace's own /sys, which is slow to mount.
	if [ "$1" = gsockctl ]; then
		/bin/nsenter "-n/run/netns/n$n" "$@"
	else
		ip netns exec "n$n" "$@"
	fi
}

# on_host N COMMAND...: like in_node, with the host name set to nN.
on_host() {
	# shellcheck disable=SC2016 # The inner shell has the arguments.
	in_node "$1" /bin/unshare -u sh -c \
		'echo "n$0" >/proc/sys/kernel/hostname; exec "$@"' "$@"
}

no_link() { ! ip link show "$1"; }

# link_up N [MTU]: create namespace nN and attach it to the bridge, without a bearer.
# The kernel destroys namespaces asynchronously, so first wait until any previous veth
# device of that name is gone. With OWNER=PID, use the network namespace of that
# process.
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

# addr N: print the address of node N; IPV=6 selects IPv6.
addr() {
	if [ "${IPV:-4}" = 6 ]; then echo "fd00::$1"; else echo "10.0.0.$1"; fi
}

# set_detect_time N [MS]: set the failure detection time of node N, scaled by TIMESCALE.
# The default of 600 ms is half the module's default, because the tests wait for many
# node failures. It is still longer than a loaded host deschedules a guest CPU.
set_detect_time() {
	in_node "$1" gsockctl node set heartbeat $((100 * scale)) \
		detect $((${2:-600} * scale))
}

# test_key: print the id of the key that KEYED=1 uses. The first call generates it.
test_key() {
	[ -s /tmp/test_key ] || gsockctl key generate >/tmp/test_key || return
	cat /tmp/test_key
}

# node_config N SIZE: configure node N of a cluster of SIZE nodes: its settings, the
# other nodes as peers, and its bearer. With KEYED=1 the node encrypts its packets.
node_config() {
	local i=$1 n=$2 j
	[ "${KEYED:-0}" = 0 ] || in_node "$i" gsockctl key use "$(test_key)" || return
	in_node "$i" gsockctl node set id "$i" cluster "${CLUSTER:-test}" \
		expected-votes "$n" && set_detect_time "$i" || return
	for ((j = 1; j <= n; j++)); do
		[ "$i" = "$j" ] || { printf 'peer add ' && addr "$j"; }
	done | in_node "$i" gsockctl -b - || return
	# A script may have stored a key for a later step.
	on_host "$i" gsockctl bearer add "$(addr "$i")" --force
}

# view_is N COUNT: succeed if the node view of node N has COUNT nodes. Fail on a
# suspended node, which still reports its last view.
view_is() {
	in_node "$1" gsockctl -j node show | awk -v expected="$2" '
		/"state": *"suspended"/ { suspended = 1 }
		/"nodes"/ { in_view = 1 }
		/"votes"/ && in_view { n++ }
		END { exit suspended || n + 0 != expected }'
}

# last_view LOG COUNT: succeed if the last view in LOG, written by helpers/member.c, has
# COUNT members.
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

# all_in_view COUNT NODE...: succeed if each NODE is in a view of COUNT nodes.
all_in_view() {
	local n=$1 i
	shift
	for i in "$@"; do
		view_is "$i" "$n" || return 1
	done
}

# nodes_up SIZE [MTU]: create a cluster of SIZE nodes, and wait until it has formed.
nodes_up() {
	local n=$1 i
	bridge_up
	for i in $(seq "$n"); do link_up "$i" "${2:-1500}" || return; done
	for i in $(seq "$n"); do node_config "$i" "$n" || return; done
	# shellcheck disable=SC2046
	wait_for 20 all_in_view "$n" $(seq "$n")
}

# counter N NAME: print the value of counter NAME on node N, or fail if there is no such
# counter.
counter() {
	local pattern="\"$2\": *([0-9]+)"
	[[ $(in_node "$1" gsockctl -j -a counters show) =~ $pattern ]] && echo "${BASH_REMATCH[1]}"
}

# set_rcu_stall_timeout SECONDS: set the timeout of the RCU stall detector, until
# restore_rcu_stall_timeout. A slow guest keeps its own timeout, because its CPUs can
# legitimately be busy for that long.
set_rcu_stall_timeout() {
	local file=/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
	saved_stall_timeout=$(cat $file)
	[ "$scale" != 1 ] || echo "$1" >$file
}
restore_rcu_stall_timeout() {
	echo "$saved_stall_timeout" >/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
}

# cgroup_up DIRECTORY: create a memory cgroup. DIRECTORY must be in /tmp/cg2.
cgroup_up() {
	mkdir -p /tmp/cg2
	[ -e /tmp/cg2/cgroup.procs ] || mount -t cgroup2 none /tmp/cg2
	echo +memory >/tmp/cg2/cgroup.subtree_control && mkdir "$1"
}

# PIDs of the script's background processes, by name.
declare -A pid=()

# kill_bg NAME...: send SIGKILL to these background processes, and reap them.
kill_bg() {
	local name
	for name in "$@"; do
		[ -n "${pid[$name]-}" ] || continue
		kill -9 "${pid[$name]}"
		wait "${pid[$name]}" 2>/dev/null
		unset "pid[$name]"
	done
}

# link_cut NODE..., link_heal NODE...: set the links of these nodes down or up. A single
# ip command changes all links, so that even on a slow machine no view change happens in
# between.
link_cut() { printf 'link set v%s down\n' "$@" | ip -batch -; }
link_heal() { printf 'link set v%s up\n' "$@" | ip -batch -; }

# relays on|off NODE...: pass or drop the plain IPv4 datagrams that these nodes send to a
# relay. Without relays, a failed link has no detour. The hop is byte 33 of the datagram.
relays() {
	local i
	for i in "${@:2}"; do
		if [ "$1" = on ]; then
			echo 'qdisc del dev eth0 clsact'
		else
			echo 'qdisc add dev eth0 clsact'
			echo 'filter add dev eth0 egress protocol ip u32 match u16 0x4753 0xffff' \
				'at 28 match u32 0 0xffffffff at 32' \
				'match u8 1 0xff at 61 action drop'
		fi | tc -n "n$i" -batch - || return
	done
}

# Kill all jobs, and delete all nodes and the bridge. Fail if a namespace remains.
nodes_down() {
	local i pids
	pids=$(jobs -p)
	# Include the children of jobs, which would outlive their parents.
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

# Clean up for the next script on every exit path.
trap 'nodes_down >/dev/null 2>&1' EXIT

# Print the TAP plan and return the overall result. Every test script ends with this.
finish() {
	echo "1..$tests"
	[ $fails = 0 ]
}
