# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Three hosts fail and return in awkward orders. Any two of them must form a ring with the quorum.
come_up() { boot "$1" && wait_for 20 is_serving "$1" && client "$1"; }
reset() { power_off "$1" && come_up "$1"; }
stop_daemon() { signal TERM "daemon$1" && wait_for 20 exited "daemon$1" && power_off "$1"; }
# each COMMAND N...
each() {
	local i
	for i in "${@:2}"; do "$1" "$i" || return; done
}

# change 'N...' COMMAND...: run COMMAND, after which the hosts N must form a ring.
change() {
	local hosts
	read -ra hosts <<<"$1"
	echo "${*:2}"
	expect "${@:2}"
	expect wait_for 60 ring_is ${#hosts[@]} "${hosts[@]}"
	settle
	states "${hosts[@]}"
}

configure 3
change '2 3' each come_up 3 2
change '3' power_off 2
change '1 3' come_up 1
change '1' power_off 3
change '1 2' come_up 2
change '1 2' reset 1
change '1 2 3' come_up 3
change '3' each stop_daemon 1 2
change '2 3' come_up 2
change '2 3' each reset 2 3
