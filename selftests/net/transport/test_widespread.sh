#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A group on twelve nodes keeps IP multicast when one member ends. The node of that member,
# which is the sequencer, still receives the messages, but must leave no trace of them.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it creates a cgroup'

size=12
logs=$(mktemp -d)
cgroup=/tmp/cg2/bystander
# A burst exceeds the credit that a node gives to one sender, several times.
messages=150 bytes=1000
slow=$((scale > 1 ? 8 * scale : 2))
sent=0
explain() { wc -l "$logs"/*.log; cat "$logs/errors"; }

cluster() {
	local i
	bridge_up
	for i in $(seq "$size"); do link_up "$i" || return; done
	for i in $(seq "$size"); do
		cat >"$logs/conf" <<-END
			node set id $i cluster widespread bootstrap-expect $size
			node set heartbeat $((100 * slow))ms detect $((1200 * slow))ms
			key use $(test_key)
			bearer add $(addr "$i") discover on --force
		END
		ctl "$i" restore "$logs/conf" || return
	done
	wait_for 30 view_is 1 "$size" || return

	bystander=$(node_at 0) sender=$(node_at 1)
	for i in $(seq "$size"); do
		/bin/nsenter "-n/run/netns/n$i" member -g most -s -l "$logs/$i.log" 2>>"$logs/errors" &
		pid[member$i]=$!
	done
	wait_for 30 members_are "$size"
}

members_are() { last_view "$logs/$sender.log" "$1"; }

# Succeed if each running member has logged all messages.
has_all() {
	local i
	for i in $(seq "$size"); do
		[ -z "${pid[member$i]-}" ] || [ "$(grep -c ^message "$logs/$i.log")" = "$sent" ] || return
	done
}

link_bytes() { cat "/sys/class/net/v$sender/statistics/rx_bytes"; }

# burst MEMBERS: a further member joins these, sends, and ends. Set $cost to the bytes that
# the link of its node has carried for each message.
burst() {
	local before
	rm -f "$logs/begin"
	/bin/nsenter "-n/run/netns/n$sender" member -g most -s -l /dev/null -b "$logs/begin" \
		-z "$bytes" -r "$messages" 2>>"$logs/errors" &
	pid[sender]=$!
	wait_for 20 members_are $(($1 + 1)) || return

	before=$(link_bytes)
	touch "$logs/begin"
	sent=$((sent + messages))
	wait_for 30 has_all || return
	cost=$((($(link_bytes) - before) / messages))

	kill_bg sender
	wait_for 20 members_are "$1"
}

# Without IP multicast, the link would carry ten copies of each message, or more.
costs_few_copies() { echo "$cost bytes for a message" && ((cost < 5 * bytes)); }

# A tap and a client that never reads, in a cgroup of their own. The client keeps the
# group's state in the socket layer when the member has ended.
start_observers() {
	local enter="echo 0 >$cgroup/cgroup.procs; exec /bin/nsenter -n/run/netns/n$bystander"
	cgroup_up "$cgroup" || return
	launch tap "$logs/tap" bash -c "$enter gsockctl -j tap most"
	launch client "$logs/client" bash -c "$enter paced_member connect most"
	wait_for 20 grep -q ready "$logs/client"
}

tapped() { grep -c '"event": *"message"' "$logs/tap"; }
tap_has() { [ "$(tapped)" -ge "$1" ]; }

end_member() { kill_bg "member$bystander" && wait_for 20 members_are $((size - 1)); }

# Print all that the bystander's node counts for the group and its sockets.
accounts() {
	echo "tapped $(tapped)"
	echo "msg_delivered $(counter "$bystander" msg_delivered)"
	ctl "$bystander" -j group show most |
		grep -oE '"(delivered|delivered_bytes|backlog|queued_bytes|clients)": *[0-9]+'
}

accounts_unchanged() { accounts | diff "$logs/accounts" -; }

# The statistics of a cgroup lag by a few pages.
socket_memory() { awk '$1 == "sock" { print $2 }' $cgroup/memory.stat; }
cgroup_unchanged() { ((memory > 0 && $(socket_memory) - memory < messages * bytes / 2)); }

received_burst() { (($(counter "$bystander" rx_ip_multicast) - received >= messages / 2)); }

check "$size nodes discover each other and join a group" cluster || finish
check "the sequencer's node gets a tap and a client" start_observers
check 'all members get a burst' burst $size
check 'they get another' burst $size
check_timing 'the sender transmits it by IP multicast' costs_few_copies
check 'the tap shows messages while its node has a member' wait_for 10 tap_has 1

check 'that member ends' end_member
accounts >"$logs/accounts"
received=$(counter "$bystander" rx_ip_multicast) memory=$(socket_memory)
check 'the other members get a burst' burst $((size - 1))
check_timing 'the sender still transmits it by IP multicast' costs_few_copies
check_timing 'the node without a member receives it too' received_burst
check 'that node delivers, taps and queues nothing' accounts_unchanged
check 'it charges nothing to the cgroup of its sockets' cgroup_unchanged

kill_bg tap client
wait_for 10 rmdir $cgroup
finish
