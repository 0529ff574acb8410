#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests `make play` by sending keys to tmux and reading the screen. Prints TAP.
set -u
# shellcheck source=selftests/lab/common.sh
. "$(dirname "$0")/common.sh"
tmux="tmux -L gsock-play-$$ -f /dev/null"
trap '$tmux kill-server; rm -rf "$tmp"' EXIT

keys() { $tmux send-keys "$@"; }
explain() { $tmux capture-pane -p; }

# screen_has COUNT PATTERN: wait until exactly COUNT lines of the screen match.
screen_has() { eventually lines_match "$@"; }
lines_match() { [ "$($tmux capture-pane -p | grep -cE -- "$2")" = "$1" ]; }

$tmux new-session -d -x 110 -y 80 -c "$top" 'make -s play; echo "ended with $?"; sleep 600'
check 'each node has a prompt, and so has the lab' screen_has 4 '^(n[123]|lab)#' || finish
for i in 1 2 3; do
	keys 'gsockctl cat chat' Enter
	check "a program joins on node $i" screen_has "$i" "^view [0-9.]+: $i member" || finish
	keys C-b o
done

keys 'gsock-lab crash n3' Enter
check 'the pane of a crashed node says so' screen_has 1 '^n3 is down' || finish
keys 'gsock-lab restart n3' Enter
check 'it has a new prompt after the restart' screen_has 1 '^n3#$' || finish

keys C-b o 'hello from one' Enter
check 'the members read what is typed on the first' screen_has 2 '^n1/1: hello from one' || finish
keys C-z
check 'Ctrl-Z stops a program' screen_has 1 'Stopped' || finish
# While the shell edits a line, the terminal does not turn Enter into a newline.
keys fg Enter
screen_has 1 '^gsockctl cat chat$' && keys 'hello again' Enter
check 'fg continues it' screen_has 2 '^n1/1: hello again' || finish

# A job that was stopped by a signal would lose the terminal, and its input would go to the shell.
keys C-b Up 'gsock-lab pause n1; gsock-lab respawn n1; echo "status $?"' Enter
check 'a respawn leaves the program at a prompt alone, and says so' \
	screen_has 2 '^(gsock-lab: not restarted on n1: gsockctl;|status 0)' || finish
keys C-b o 'hello after a pause' Enter C-b Up 'gsock-lab status; gsock-lab unpause' Enter C-b o
check 'that program is paused' screen_has 1 '^n1 .* programs paused'
check 'it continues in the foreground' screen_has 2 '^n1/1: hello after a pause' || finish
keys C-c
check 'Ctrl-C ends it, and the prompt returns' screen_has 1 '^(.C)?n1#$'
keys C-b d
check 'the lab ends with Ctrl-B d' screen_has 1 'ended with 0$'
finish
