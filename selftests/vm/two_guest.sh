#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# two_guest.sh NODE...: the guest side of two.sh, which creates these nodes.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/net/lib/two_guests.sh
. /selftests/net/lib/two_guests.sh
groups='red green blue'
# The detection time exceeds the pauses of a busy host. It also gives members time to
# send to node 3 between its pause and its suspicion.
detect_ms=2000

# Start two processes with up to four members each. After a pause they immediately send
# the messages that became due, which a node that missed the pause would deliver.
members_here() {
	seed=$((VMSEED + here[0]))
	member_start "${here[0]}"
	member_start "${here[-1]}"
}

# heard PATTERN COUNT: succeed if the members have logged at least COUNT deliveries
# that match PATTERN.
heard() {
	[ "$(cat "$dir"/*.log | grep '"e":"deliver"' | grep -c "$1")" -ge "$2" ]
}

# Print the time since boot in ms, including time in suspend.
clock() { awk '{ printf "%d\n", $1 * 1000 + 0.5 }' /proc/uptime; }

# Succeed if node 3 has been silent for 700 ms, longer than host load would explain.
silent() {
	in_node 1 gsockctl -j peer show | awk -F '[:,]' '
		$1 ~ /"node"/ { node = $2 }
		$1 ~ /"last_seen_ms"/ && node == 3 { ms = $2 }
		END { exit !(ms > 700) }'
}

delivered() { [ "$(counter "$1" msg_delivered)" -ge "$2" ]; }

# continues_without_3 EPOCH: succeed if nodes 1 and 2 have installed the successor of
# EPOCH without node 3, and deliver messages.
continues_without_3() {
	local i
	wait_for 20 all_in_view 2 1 2 &&
		in_node 1 gsockctl -j node show |
		grep -q "\"prev_epoch\":\"$1\"," || return
	for i in 1 2; do
		wait_for 20 delivered "$i" \
			$(($(counter "$i" msg_delivered) + 20)) || return
	done
}

# suspend SECONDS: suspend to RAM until the RTC alarm. Drop all outgoing packets
# meanwhile, since one would crash Linux 6.1 and 6.12: virtio_net stops its queue on
# suspend, its last poll can restart the queue, and a transmission then uses a freed
# ring.
suspend() {
	local status=0
	tc qdisc replace dev eth0 root netem loss 100% || return
	echo 0 >/sys/class/rtc/rtc0/wakealarm
	echo "+$1" >/sys/class/rtc/rtc0/wakealarm
	echo mem >/sys/power/state || status=1
	tc qdisc del dev eth0 root
	return $status
}

serve_host
