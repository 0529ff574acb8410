#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=0
# Large messages from all nodes at once: programs with one thread make progress, and a
# member that does not read pays for one message of each node.
set -u
POLL_MS=${POLL_MS:-200}
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

largest=1048576
logs=$(mktemp -d)
explain() { tail -n 3 "$logs"/*; }

# start NODE ARGS...: run helpers/large_member.c in the background.
start() { launch "m$1" "$logs/$1" ip netns exec "n$1" large_member "${@:2}"; }
stop_all() { kill_bg m{1..8}; }

# exchange MODE NODES COUNT SIZE: all nodes send. Set $ms to the time that the slowest took.
exchange() {
	local i failed=0
	rm -f "$logs"/*
	for i in $(seq "$2"); do start "$i" "$1" "$1-$2-$4" "${@:2}"; done

	for i in $(seq "$2"); do
		wait_for 20 exited "m$i" && wait "${pid[m$i]}" && unset "pid[m$i]" && continue
		failed=1
		break
	done
	stop_all
	[ "$failed" = 0 ] && ms=$(sort -n "$logs"/* | tail -n 1)
}

check 'eight nodes form a cluster' nodes_up 8 9000

check 'three nodes send 200 kB, and read until it returns' exchange lockstep 3 6 200000
check 'so do eight nodes with 1 MiB' exchange lockstep 8 2 $largest

# In fifo order, this program would deadlock if it blocked in send().
as_fast_as_small() {
	exchange poll 3 192 $((largest / 64)) && small_ms=$ms || return
	exchange poll 3 3 "$largest" && ((ms <= 2 * small_ms))
}
ms=0 small_ms=0
check_timing 'a loop with poll() is about as fast with 1 MiB as with 16 KiB' as_fast_as_small
echo "# 3 MiB from each of three nodes: $small_ms ms in messages of 16 KiB, $ms ms in 1 MiB"

cgroup=/tmp/cg2/large
charged() { (($(sed -n 's/^sock //p' "$cgroup"/memory.stat) >= $1)); }

# stalled_member GROUP: node 1 does not read, and each of the others tries to send twice.
stalled_member() {
	local i
	rm -f "$logs"/*
	# shellcheck disable=SC2016
	launch m1 "$logs/1" /bin/nsenter -n/run/netns/n1 sh -c 'echo $$ >"$0" && exec "$@"' \
		"$cgroup"/cgroup.procs large_member stall "$1" 1 7 0
	wait_for 10 group_has 1 "$1" 1 || return
	for i in {2..8}; do start "$i" send "$1" 1 2 "$largest"; done
}

one_message_each() {
	local i
	cgroup_up "$cgroup" && stalled_member stalled || return
	for i in {2..8}; do wait_for 20 grep -qx 'sent 1' "$logs/$i" || return; done
	wait_for 10 charged $((7 * largest)) && [ "$(<"$logs/1")" = 'queued 7' ]
}
check_in_guest 'a member that does not read gets one message of each node, and is charged' \
	one_message_each
stop_all

evicted_at_limit() {
	echo 8M >"$cgroup"/memory.max && stalled_member limited || return
	wait_for 20 exited m1 && unset 'pid[m1]' && grep -qx evicted "$logs/1"
}
check_in_guest 'it is evicted if its cgroup cannot pay for them' evicted_at_limit
stop_all
[ ! -d $cgroup ] || rmdir $cgroup

check 'all nodes can be removed' nodes_down
rm -r "$logs"
finish
