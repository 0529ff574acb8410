#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the programs of tools/examples and of man 7 group on three nodes, kills a
# member, and cuts a node off. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
dir=$(mktemp -d)
declare -A input

# start NODE NAME COMMAND...: its output is $dir/NAME, and its input comes from
# the descriptor ${input[NAME]}.
start() {
	local node=$1 name=$2 fd
	shift 2
	mkfifo "$dir/$name.in"
	exec {fd}<>"$dir/$name.in"
	input[$name]=$fd
	ip netns exec "n$node" "$@" <"$dir/$name.in" >"$dir/$name" 2>&1 &
	pid[$name]=$!
}

# have PATTERN NAME...: each of them has printed a line that matches PATTERN.
have() {
	local pattern=$1 name
	shift
	for name in "$@"; do
		grep -qE "^$pattern\$" "$dir/$name" || return 1
	done
}

explain() { tail -n 20 "$dir"/ann "$dir"/bob "$dir"/eve "$dir"/ev?; }

three_nodes() {
	nodes_up 3 || return
	start 1 ann chat room ann
	start 2 bob chat room bob
	start 3 eve chat room eve
	start 1 ev1 man_events events
	start 3 ev3 man_events events
}
check 'three nodes have members' three_nodes

names() {
	local name
	for name in ann bob eve; do
		wait_for 10 have "\* $name is here" ann bob eve || return
	done
}
check 'chat: each member sees who is there' names
text() {
	printf 'hello\001\n\nand good bye\n' >&"${input[bob]}"
	wait_for 10 have 'bob: hello\?' ann bob eve &&
		wait_for 10 have 'bob: and good bye' ann bob eve
}
check 'chat: each member reads the lines of another' text
killed() {
	end bob
	wait_for 10 have '\* bob has left: killed' ann eve
}
check 'chat: the others see that a member was killed' killed

events() {
	wait_for 10 have 'view: .*1/[0-9]+.* \+3/[0-9]+' ev1 ||
		wait_for 1 have 'view: .*3/[0-9]+.* \+1/[0-9]+' ev3 || return
	echo good news | in_node 2 gsockctl cat events
	wait_for 10 have 'view: .* \+2/[0-9]+' ev1 ev3 &&
		wait_for 10 have 'message: good news' ev1 ev3 &&
		wait_for 10 have 'view: .* -2/[0-9]+' ev1 ev3
}
check 'man 7 group: views and messages are printed' events

cut() {
	link_cut 3
	wait_for 10 have '\* eve has left: node down' ann &&
		wait_for 10 have '\* cut off from the others: please wait' eve &&
		wait_for 10 have suspended ev3
}
check 'both programs say that a node is cut off' cut
heal() {
	link_heal 3
	wait_for 20 have '\* back again; you have missed what was said' eve &&
		wait_for 10 have 'resumed, messages were missed' ev3 || return
	echo I am back >&"${input[eve]}"
	wait_for 10 have 'eve: I am back' ann eve
}
check 'both programs go on when it is back' heal

leave() {
	echo bye | in_node 2 chat room dan &&
		wait_for 10 have 'dan: bye' ann eve &&
		wait_for 10 have '\* dan has left: leave' ann eve
}
check 'chat: a member leaves at the end of its input' leave

safe() { [ "$(in_node 2 man_safe)" = 'x is 1 on all machines' ]; }
check 'man 7 group: a change is confirmed when it is safe' safe
total() {
	start 1 one man_state 5
	wait_for 10 have 'total: 5' one || return
	start 2 two man_state 7
	wait_for 10 have 'total: 12' one two || return
	end one
	start 3 three man_state 30
	wait_for 10 have 'total: 42' two three
}
check 'man 7 group: new members get the state, also after a death' total
asks() {
	start 1 load1 man_query
	start 2 load2 man_query
	start 3 load3 man_query
	wait_for 20 three_answer
}
three_answer() { [ "$(in_node 2 man_query query)" = '3 replies' ]; }
check 'man 7 group: all members answer a question' asks
greet() {
	start 2 old man_greet
	wait_for 10 have welcome old || return
	start 1 new man_greet
	wait_for 10 have welcome new
}
check 'man 3 gsock: a new member is greeted' greet
rm -r "$dir"
nodes_down
finish
