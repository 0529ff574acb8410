#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# rmmod fails while a process has a group socket, which "gsockctl socket show" lists. It
# succeeds as soon as the last socket is closed.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it unloads the module'

# socket_listed PATTERN: succeed if a line of "gsockctl socket show" matches PATTERN.
socket_listed() { gsockctl socket show | tee /dev/stderr | grep -qE "$1"; }

start() {
	nodes_up 3 || return
	ip netns exec n1 gsockctl cat -k chat </dev/null >/dev/null 2>&1 &
	pid[a]=$!
	wait_for 10 socket_listed "^${pid[a]} +gsockctl +chat +joined +0 +0 +0\$"
}
check 'socket show: finds a socket of another network namespace' start
one_line() { [ "$(gsockctl socket show | wc -l)" = 2 ]; }
check 'socket show: prints one line per socket' one_line
as_json() {
	[ "$(gsockctl -j socket show | json_check 0.process)" = "${pid[a]}" ] &&
		[ "$(gsockctl -j socket show | json_check 0.group)" = chat ]
}
check 'socket show -j: prints JSON' as_json
rmmod_fails() { ! rmmod gsock; }
check 'the module cannot be unloaded while the socket is open' rmmod_fails

# Without a quorum a closed socket cannot leave, and remains as an orphan.
orphan() {
	link_cut 2 3
	wait_for 20 socket_listed "^${pid[a]} +gsockctl +chat +suspended" || return
	kill_bg a
	[ -z "$(gsockctl socket show)" ]
}
check 'socket show: prints nothing when no process has a socket' orphan
check 'the module can be unloaded after the close, even without a quorum' \
	wait_for 5 rmmod gsock

# Later tests in the same guest need the module.
reload() {
	# shellcheck disable=SC1091
	. /vm.conf
	# shellcheck disable=SC2086
	insmod /lib/gsock.ko $VMPARAM
}
check 'the module can be loaded again' reload
finish
