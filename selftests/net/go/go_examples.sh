#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The examples in Go: the tutorial's auction beside those in C and Python, and group.go.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs files that only its guest has'
declare -A input

explain() { tail -n 12 "$tmp"/*.out; }

# start NODE NAME COMMAND...: the output goes to $tmp/NAME.out, and type_in supplies the input.
start() {
	local fd
	rm -f "$tmp/$2.in" && mkfifo "$tmp/$2.in" && exec {fd}<>"$tmp/$2.in" || return
	input[$2]=$fd
	launch "$2" "$tmp/$2.out" run_with_input "$tmp/$2.in" "$1" "${@:3}"
}
run_with_input() { exec /bin/nsenter "-n/run/netns/n$2" "${@:3}" <"$1"; }
type_in() { echo "$2" >&"${input[$1]}"; }

# see LINE NAME...: wait until each of these programs has printed the line.
see() {
	local name
	for name in "${@:2}"; do wait_for 60 grep -x "$1" "$tmp/$name.out" || return; done
}

start_c() { start "$1" c /root/auction5; }
start_python() { start "$1" python python3 -u /root/auction5.py; }
start_go() { start "$1" go /root/auction5-go; }

check 'three nodes form a cluster' nodes_up 3 || finish

# bids NAME NODE AMOUNT
bids() { type_in "$1" "$3" && see "best bid: $3 by n$2" "$1"; }
state_is() { see "state: the best bid is $1" "$2"; }

# In each of these steps, only one program can be the donor.
from_c() { start_c 1 && see joined c && bids c 1 10 && start_go 3 && state_is 10 go; }
to_python() { kill_bg c && bids go 3 20 && start_python 2 && state_is 20 python; }
from_python() { kill_bg go && bids python 2 30 && start_go 3 && state_is 30 go; }
to_c() { kill_bg python && bids go 3 40 && start_c 1 && state_is 40 c; }
check 'Go gets the state from C' from_c
check 'Go gives it to Python' to_python
check 'Go gets it from Python' from_python
check 'Go gives it to C' to_c

together() {
	start_python 2 && state_is 40 python && see 'members: n3 n1 n2' go c python &&
		see 'I am the auctioneer' go || return
	type_in go ' +50 euros' && see 'best bid: 50 by n3' go c python &&
		type_in c 60 && see 'best bid: 60 by n1' go c python &&
		type_in python 70 && see 'best bid: 70 by n2' go c python
}
check 'all three are in one group, and agree on the bids' together

chat() {
	start 1 near /root/group-go room && start 3 far /root/group-go room &&
		see 'view: 2 members, [12] joined, 0 left' near far &&
		type_in far hello && type_in far '' && see '3/[0-9]*: hello' near far &&
		see '3/[0-9]*: ' near far
}
check 'group.go prints views and messages' chat
leaves() { echo bye | says 0 '^2/[0-9]+: bye' on 2 /root/group-go room; }
check 'group.go leaves at the end of its input, after its last message' leaves

partition() {
	link_cut 3 && see suspended go && see 'I step down' go &&
		see 'I am the auctioneer' c && type_in go 99 && see 'not sent: try again later' go &&
		bids c 1 80
}
check 'the auctioneer in Go steps down in a partition, and takes no bid' partition

ends() {
	see 'group: gsock: receive from "room": suspended: the node is cut off.*' far &&
		exits 1 wait "${pid[far]}" && no exited near
}
check 'group.go exits on the node that is cut off, and goes on in the majority' ends

healing() {
	link_heal 3 && see rejoined go && state_is 80 go && see 'members: n1 n2 n3' go c python &&
		type_in go 90 && see 'best bid: 90 by n3' go c python
}
check 'after the healing the auction in Go rejoins, and gets the bid that it has missed' healing
finish
