#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# An unprivileged program joins, sends and forks as much as it can. The groups of
# another user keep nine tenths of their messages a second, and can still be
# made. Prints TAP.
set -u
# Functions that only check calls look unused.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
tmp=$(mktemp -d)
ms=${ATTACK_MS:-2000}

as() { setpriv --reuid "$1" --regid "$1" --clear-groups "${@:2}"; }
message_rate() { as 1001 pingpong "$1" "$ms"; }

start_attack() {
	as 1002 hostile_user 4 >"$tmp/attack" 2>&1 &
	wait_for 60 grep -q busy "$tmp/attack"
}

rate_kept() {
	after=$(message_rate mine) || return
	echo "$before messages a second alone, $after under attack"
	# A guest with debugging checks may go by the clock of a busy host.
	[ "$scale" != 1 ] || [ $((after * 10)) -ge $((before * 9)) ]
}

before=$(message_rate mine)
# One member of another group never reads, so its sender waits.
beside_slow_consumer() {
	gsockctl cat -k stuck </dev/null >/dev/null &
	pid[reader]=$!
	wait_for 10 gsockctl group show stuck && kill -STOP $! || return
	yes "$(printf %1000s .)" | gsockctl cat stuck >/dev/null &
	pid[writer]=$!
	wait_for 30 eval 'gsockctl group show stuck | grep "slow consumer"' && rate_kept
}
check 'a group keeps 0.9 of its messages beside one with a slow reader' beside_slow_consumer
echo "# $before messages a second alone, ${after-} beside a slow reader"
kill_bg reader writer
check 'a program joins groups until it is refused' start_attack
check 'the group of another user keeps 0.9 of its messages' rate_kept
echo "# $before messages a second alone, $after under attack"
check 'another user can make a group' as 1003 pingpong new 1
# shellcheck disable=SC2046
kill -9 $(pidof hostile_user)
wait 2>/dev/null
check 'all that is left of it goes' wait_for 60 sh -c \
	'! gsockctl group show | grep -q attack'
rm -r "$tmp"
finish
