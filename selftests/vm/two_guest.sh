#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# two_guest.sh NODE...: runs in each guest of two.sh, and makes these nodes.
# Each line from the host is a command. Its output ends with a line "= STATUS".
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
# shellcheck source=selftests/net/lib/chaos.sh
. /selftests/net/lib/chaos.sh
dir=$(mktemp -d)
here=("$@")
groups='red green blue'
# The detection time, in ms. It is longer than the pauses of a busy host. And it
# leaves members time to send to node 3 after that has stopped, before it is
# taken for dead.
patience=2000

# Makes the nodes of this guest, of three in all, on a bridge with its network
# card.
nodes_here() {
	local i
	bridge_up
	ip link set eth0 master br0 up || return
	for i in "${here[@]}"; do
		link_up "$i" && node_config "$i" 3 &&
			patience "$i" $patience || return
	done
}

together() { wait_for 60 all_in_view 3 "${here[@]}"; }

# Starts two processes of up to four members each. When they run again after a
# pause they send at once what has become due meanwhile. A node that did not
# notice the pause would deliver it.
members_here() {
	seed=${here[0]}
	member_start "${here[0]}"
	member_start "${here[-1]}"
}

# heard PATTERN HOW_MANY: the members' logs have at least so many deliveries
# that match PATTERN.
heard() {
	[ "$(cat "$dir"/*.log | grep '"e":"deliver"' | grep -c "$1")" -ge "$2" ]
}

epoch() { in_node "$1" gsockctl -d node show | awk '$1 == "epoch" { print $2 }'; }

# The time since this machine began, in ms. It goes on while it is suspended.
clock() { awk '{ printf "%d\n", $1 * 1000 + 0.5 }' /proc/uptime; }

# Node 1 has not heard node 3 for 700 ms: longer than a busy host would explain.
silent() {
	in_node 1 gsockctl -j peer show | awk -F '[:,]' '
		$1 ~ /"node"/ { node = $2 }
		$1 ~ /"heard_ms"/ && node == 3 { ms = $2 }
		END { exit !(ms > 700) }'
}

delivered() { [ "$(counter "$1" msg_delivered)" -ge "$2" ]; }

# goes_on EPOCH: nodes 1 and 2 are in a view without node 3 that follows EPOCH,
# and their members get messages.
goes_on() {
	local i
	wait_for 20 all_in_view 2 1 2 &&
		in_node 1 gsockctl -j node show |
		grep -q "\"epoch_before\":\"$1\"," || return
	for i in 1 2; do
		wait_for 20 delivered "$i" \
			$(($(counter "$i" msg_delivered) + 20)) || return
	done
}

# suspend SECONDS: suspends this machine to memory; its clock wakes it. All
# packets are dropped meanwhile, since the kernel would crash on one (6.1 and
# 6.12): while virtio_net is suspended it stops its queue, its last poll may
# start that again, and a packet that is sent then finds a ring that is gone.
suspend() {
	local status=0
	tc qdisc replace dev eth0 root netem loss 100% || return
	echo 0 >/sys/class/rtc/rtc0/wakealarm
	echo "+$1" >/sys/class/rtc/rtc0/wakealarm
	echo mem >/sys/power/state || status=1
	tc qdisc del dev eth0 root
	return $status
}

# rest FILE WORD: makes FILE, by which members learn how far the run is, and
# waits until all have answered with WORD (chaos_member.c).
rest() {
	touch "$dir/$1"
	wait_for 90 all_said "$2"
}

# Sends what the members saw to the host.
hand_over() {
	members_end
	cat "$dir/errors"
	cat "$dir"/*.log | gzip -c >/dev/ttyS3
	[ ! -s "$dir/errors" ]
}

# The host stops this machine: that is no stall for the kernel to report.
stalls_after 300
echo 60 >/proc/sys/kernel/watchdog_thresh
echo '= 0'
while IFS= read -r line <&3; do
	eval "$line"
	echo "= $?"
done 3</dev/ttyS1
