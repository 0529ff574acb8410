#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Secure groups, as programs and the administrator see them.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

log=$(mktemp)
explain() { cat "$log"; }

check 'three nodes with a key form a cluster' nodes_up 3
check 'GROUP_SECURE' api_secure

ip netns exec n1 gsockctl cat -k --secure vault </dev/null >"$log" 2>&1 &
pid[member]=$!
check 'a secure group is shown' wait_for 10 prints 'vault.*secure' 2 group show
check 'a running node cannot become plain' \
	gives 1 'cannot be turned off' ctl 2 key use none --force

for i in 1 2 3; do ctl $i save | sed 's/^key use.*/key use none/' >"$log.$i"; done
# An empty file would reset the cluster's name, and so make these volatile nodes forget the record.
stop_node() { ctl "$1" save | grep -v '^bearer' >"$log.0" && ctl "$1" restore "$log.0"; }
restart_plain() { stop_node "$1" && on_host "$1" gsockctl restore "$log.$1"; }
check 'nodes without a secure socket restart as plain ones' eval 'restart_plain 2 && restart_plain 3'
check 'they form a view' wait_for 20 all_in_view 2 2 3
check 'the node of the member does not' gives 1 'socket of a secure group' restart_plain 1
check 'it keeps its key' prints "key use $(test_key)" 1 save
check 'and has no bearer' eval '! ctl 1 save | grep ^bearer'

kill "${pid[member]}"
check 'without the member, it restarts' wait_for 10 restart_plain 1
check 'and joins' wait_for 20 all_in_view 3 1 2 3
check 'cat names the cause of a refusal' \
	gives 1 'uses no key' in_node 1 gsockctl cat -s vault </dev/null
check 'all nodes can be removed' nodes_down
rm "$log" "$log".?
finish
