#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A slow node costs the others no more than a dead one, and gsockctl names the slow part.
# Of five nodes with the default detection time, node 5 is slow. Node 2 holds a lock, and
# keeps taking another, which needs view changes and safe messages.
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)

explain() {
	local i
	for i in 1 5; do ctl $i status; ctl $i peer show; done
	tail -n 3 "$dir"/longest
}

# Write each new record for the time that taking a lock needs, in ms.
take_locks() {
	local began ms longest=0
	until [ -e "$dir/stop" ]; do
		began=${EPOCHREALTIME/./}
		on 2 gsock lock y -- true || return
		ms=$(((${EPOCHREALTIME/./} - began) / 1000))
		[ $ms -le $longest ] || echo $((longest = ms)) >>"$dir/longest"
		pause 0.4
	done
}

towards_5() { tc qdisc replace dev v5 root netem "$@"; }
make_well() { tc qdisc del dev v5 root && link_heal 4; }
all_back() { wait_for 90 all_in_view 5 1 5; }
lock_held() { ! exited holder; }

pauses_are_short() {
	touch "$dir/stop" && wait "${pid[locks]}" || return
	[ "$(tail -n 1 "$dir/longest")" -lt $((3000 * scale)) ]
}

begin() {
	rm -f "$dir/stop" "$dir/longest"
	take_locks &
	pid[locks]=$!
}

end() { # end NAME
	check "$1: the healthy nodes keep their lock" lock_held
	check "$1: node 5 is in the view when it is well" eval 'make_well && all_back'
	check_timing "$1: the healthy nodes pause for less than 3 s" pauses_are_short
	echo "# longest pause: $(tail -n 1 "$dir/longest") ms"
}

distance_named() {
	prints 'node n5 .* lagging for [0-9]+ m?s: a round trip takes [0-9]{3,} ms' 1 status &&
		prints 'this node has been lagging' 5 status &&
		prints '^gsock_peer_delayed_seconds\{peer="n5",.*\} [1-9]' 1 metrics &&
		prints '^gsock_peer_slow\{peer="n5",.*\} 0$' 1 metrics
}

slowness_named() {
	prints 'node n5 .* is slow: .* late for [0-9]+ m?s, and took [0-9]{4,} ms' 1 status &&
		prints 'far away, .* cluster set detect' 1 status &&
		! ctl 1 status >/dev/null &&
		prints '^gsock_peer_slow\{peer="n5",.*\} 1$' 1 metrics &&
		prints '^gsock_peer_slow\{peer="n2",.*\} 0$' 1 metrics &&
		prints 'slow' 1 why n5
}

same_epoch() { [ "$(epoch 1)" = "$before" ]; }

# Let a member run for only a moment at a time.
throttle() {
	while kill -STOP "$1"; do
		pause 0.3
		kill -CONT "$1"
		pause 0.002
	done
}

reader_named() {
	prints "group feed .* for [0-9]+ m?s: .* [0-9]+ % .* process $(host_pid "${pid[reader]}") of node n3" \
		1 status &&
		prints "group feed .* process $(host_pid "${pid[reader]}") \(member\) here" 3 status &&
		prints '^gsock_group_blocked_seconds_total\{group="feed"\} [1-9]' 1 metrics
}

DETECT_MS=1200 check 'five nodes form a cluster' nodes_up 5
ip netns exec n2 gsock lock x -- sleep 9999 &
pid[holder]=$!

before=$(epoch 1)
begin
towards_5 delay $((300 * scale))ms
check 'distant: status and metrics name the node' wait_for 30 distance_named
check_timing 'distant: the node stays' same_epoch
end distant

begin
towards_5 rate $((100 / scale))kbit
pause $((15 * scale))
end '100 kbit/s'

begin
towards_5 delay $((1050 * scale))ms
check 'late: the node is excluded' wait_for 30 all_in_view 4 1
check 'late: status, metrics and why name the node' wait_for 30 slowness_named
before=$(epoch 1)
pause $((5 * scale))
check 'late: the node stays out' same_epoch
end late

begin
towards_5 delay $((1050 * scale))ms
pause $((2 * scale))
link_cut 4
check 'late, and node 4 dies: the other three continue' wait_for 30 all_in_view 3 1
end 'late, and node 4 dies'

begin
towards_5 loss 50%
check 'lossy: the node is excluded' wait_for 60 all_in_view 4 1
check 'lossy: status names the node' \
	wait_for 30 prints 'node n5 .* loses packets: .* readmitted' 1 status
check 'lossy: the node names its own link' wait_for 30 prints 'this node loses' 5 status
end lossy

ip netns exec n3 member -g feed -l "$dir/3" -s &
pid[reader]=$!
ip netns exec n1 member -g feed -l "$dir/1" -s -z 30000 -r 1000000 -b "$dir/begin" &
pid[sender]=$!
check 'a sender and a reader join a group' wait_for 20 last_view "$dir/1" 2
throttle "${pid[reader]}" &
pid[throttle]=$!
touch "$dir/begin"
check_timing 'status and metrics name a reader that holds it up' wait_for 30 reader_named

kill_bg throttle sender reader

# The sender's credit is in transit, and the readers have nothing to read.
link_blamed() {
	ctl 1 status >"$dir/status"
	grep -q 'group far: senders here wait for node' "$dir/status" &&
		! grep -q 'blocked by a slow consumer' "$dir/status"
}
ip netns exec n3 member -g far -l "$dir/far3" -s &
pid[reader]=$!
ip netns exec n2 member -g far -l "$dir/far2" -s &
pid[second]=$!
ip netns exec n1 member -g far -l "$dir/far1" -s -z 65536 -r 100 -b "$dir/far" &
pid[sender]=$!
check 'a sender and two readers join a group' wait_for 20 last_view "$dir/far1" 3
tc -n n1 qdisc add dev eth0 root tbf rate 400kbit burst 4k latency 400ms
touch "$dir/far"
check_timing 'status does not blame the reader for a slow uplink' wait_for 30 link_blamed
tc -n n1 qdisc del dev eth0 root

kill_bg sender reader second holder
rm -rf "$dir"
finish
