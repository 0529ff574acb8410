#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests `make play` by sending keys to tmux and reading the screen. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh
tmux="tmux -L gsock-play-$$ -f /dev/null"
trap '$tmux kill-server; rm -rf "$tmp"' EXIT

keys() { $tmux send-keys "$@"; }

explain() { $tmux capture-pane -p; }

# screen_has COUNT PATTERN: wait until exactly COUNT lines of the screen match.
screen_has() {
	local end=$((SECONDS + 120))
	until [ "$($tmux capture-pane -p | grep -cE -- "$2")" = "$1" ]; do
		[ "$SECONDS" -le "$end" ] || return
		sleep 0.2
	done
}

$tmux new-session -d -x 100 -y 45 'make -s play; echo "ended with $?"; sleep 600'
check 'each node has a prompt with a command' screen_has 3 '^n[123]# gsockctl cat chat' || finish
for i in 1 2 3; do
	keys Enter
	check "Enter joins on node $i" screen_has "$i" "^view [0-9.]+: $i member" || finish
	keys C-b
	keys Down
done
keys 'hello from one' Enter
check 'each node reads what is typed on the first' screen_has 3 '^n1/1: hello from one'
keys C-c
check 'Ctrl-C ends a member, and the others see it leave' screen_has 2 'left n1/1'
keys C-b
keys d
check 'the guest ends with Ctrl-B d' screen_has 1 'ended with 0$'
finish
