#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Socket filters, with a local and with a remote sender, and the filter example of
# group(7).
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
news=$(mktemp)
explain() { cat "$news"; }

check 'two nodes form a cluster' nodes_up 2
local_sender() { in_node 1 api_filter; }
check 'filters drop messages of a local sender' local_sender
remote_sender() { SENDER=n2 in_node 1 api_filter; }
check 'filters drop messages of a remote sender' remote_sender
counted() {
	[ "$(in_node 1 cat /sys/class/group/node/counters/msg_filtered)" -gt 0 ]
}
check 'filtered messages are counted in msg_filtered' counted

has_members() { group_has 1 news "$1"; }
man_example() {
	ip netns exec n1 man_filter '!' >"$news" &
	pid[topic]=$!
	wait_for 10 has_members 1 || return
	printf '%s\n' 'all is well' '!fire' 'never mind' '!smoke' |
		in_node 2 gsockctl cat news || return
	wait_for 10 grep -qx '!smoke' "$news" && [ "$(wc -l <"$news")" = 2 ]
}
check 'man 7 group: a filter subscribes to one topic' man_example
kill_bg topic
check 'all nodes can be removed' nodes_down
rm "$news"
finish
