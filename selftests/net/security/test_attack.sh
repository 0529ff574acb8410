#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Performance isolation between users. An unprivileged program joins, sends and forks as
# fast as it can. Other users must keep 90 % of their message rate, and must still be
# able to create groups.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it exhausts the limits of a user'
tmp=$(mktemp -d)
ms=${ATTACK_MS:-$((2000 / volume_div))}

as() { setpriv --reuid "$1" --regid "$1" --clear-groups "${@:2}"; }
message_rate() { as 1001 pingpong "$1" "$ms"; }

start_attack() {
	as 1002 hostile_user 4 >"$tmp/attack" 2>&1 &
	wait_for 60 grep -q busy "$tmp/attack"
}

rate_kept() {
	after=$(message_rate mine) || return
	echo "$before messages/s alone, $after under attack"
	# A debug guest may run in real time on a loaded host, so its rate is not
	# checked.
	[ "$scale" != 1 ] || [ $((after * 10)) -ge $((before * 9)) ]
}

before=$(message_rate mine)
# Measure while the sender of another group is blocked by a member that never reads.
beside_slow_consumer() {
	gsockctl cat -k stuck </dev/null >/dev/null &
	pid[reader]=$!
	wait_for 10 gsockctl group show stuck && kill -STOP $! || return
	yes "$(printf %1000s .)" | gsockctl cat stuck >/dev/null &
	pid[writer]=$!
	wait_for 30 eval 'gsockctl group show stuck | grep "slow consumer"' && rate_kept
}
check 'a slow consumer in another group costs at most 10 % of the message rate' \
	beside_slow_consumer
echo "# $before messages/s alone, ${after-} beside a slow consumer"
kill_bg reader writer
check 'the attacker joins groups until it exceeds its quota' start_attack
check 'the attack costs another user at most 10 % of the message rate' rate_kept
echo "# $before messages/s alone, $after under attack"
check 'another user can still create a group' as 1003 pingpong new 1
# shellcheck disable=SC2046
kill -9 $(pidof hostile_user)
wait 2>/dev/null
check 'the groups of the attacker disappear after it is killed' wait_for 60 sh -c \
	'! gsockctl group show | grep -q attack'
rm -r "$tmp"
finish
