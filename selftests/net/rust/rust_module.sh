#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# For a guest: the Rust crate on three nodes. The scenarios of scenarios.rs run with each of its
# interfaces, and the tutorial's auction runs in Rust, C and Python together.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs files that only its guest has'
declare -A input

cluster_is_whole() { link_heal 1 2 3 && wait_for 40 all_in_view 3 1 2 3; }
scenario() { cluster_is_whole && timeout 60 /root/features-rs "$@"; }

check 'the module has other numbers than the defaults' \
	no grep -xE '18|318' /sys/module/gsock/parameters/{family,level}
check 'three nodes form a cluster' nodes_up 3 || finish

for interface in blocking tokio; do
	names=$(/root/features-rs $interface) || exit
	for name in $names; do
		check "$interface: ${name//_/ }" scenario $interface "$name"
	done
done

chat() {
	cluster_is_whole && echo hello |
		gives 0 $'^view: 1 members.*\n1/[0-9]+: hello\nview: 0 members' on 1 /root/group-rs room
}
check 'group.rs multicasts its input, and leaves at the end' chat

# ---- the auction ----

explain() { tail -n 12 "$tmp"/*.out; }

# start NAME NODE COMMAND...: the output goes to $tmp/NAME.out, and bid writes to the input.
start() {
	local fd
	mkfifo "$tmp/$1.in"
	/bin/nsenter "-n/run/netns/n$2" "${@:3}" <"$tmp/$1.in" >"$tmp/$1.out" 2>&1 &
	pid[$1]=$!
	exec {fd}>"$tmp/$1.in"
	input[$1]=$fd
}

bid() { echo "$2" >&"${input[$1]}"; }

# printed LINE NAME...
printed() {
	local name
	for name in "${@:2}"; do wait_for 30 grep -x "$1" "$tmp/$name.out" || return; done
}

# In each of these steps, the new member has only one possible donor.
from_c() {
	cluster_is_whole && start c 1 /root/auction5 && printed 'I am the auctioneer' c &&
		bid c 10 && printed 'best bid: 10 by n1' c &&
		start rust 2 /root/auction5-rs && printed 'state: the best bid is 10' rust
}
check 'the auction in Rust gets its state from C' from_c || finish

to_python() {
	bid rust 20 && printed 'best bid: 20 by n2' c rust && kill_bg c &&
		printed 'I am the auctioneer' rust &&
		start python 1 python3 -u /root/auction5.py && printed 'state: the best bid is 20' python
}
check 'it takes over as the auctioneer, and gives its state to Python' to_python || finish

from_python() {
	kill_bg rust && bid python 30 && printed 'best bid: 30 by n1' python &&
		start rust2 3 /root/auction5-rs && printed 'state: the best bid is 30' rust2
}
check 'it gets its state from Python' from_python || finish

to_c() {
	kill_bg python && printed 'I am the auctioneer' rust2 &&
		start c2 1 /root/auction5 && printed 'state: the best bid is 30' c2
}
check 'it gives its state to C' to_c || finish

best_bids() { grep '^best bid' "$tmp/$1.out"; }
together() {
	local text
	start python2 2 python3 -u /root/auction5.py && printed 'state: the best bid is 30' python2 ||
		return
	for text in ' +31x' '++90' -90 x90 '' '0000000329' 40; do bid c2 "$text"; done
	printed 'best bid: 40 by n1' c2 python2 rust2 && [ "$(best_bids rust2 | wc -l)" = 3 ] &&
		diff <(best_bids rust2) <(best_bids c2) && diff <(best_bids rust2) <(best_bids python2)
}
check 'all three take part in one auction, and read odd bids alike' together || finish

partition() {
	link_cut 3 && printed suspended rust2 && printed 'I step down' rust2 &&
		bid rust2 70 && printed 'not sent: try again later' rust2 &&
		printed 'I am the auctioneer' c2 && bid c2 50 && printed 'best bid: 50 by n1' python2 &&
		link_heal 3 && printed rejoined rust2 && printed 'state: the best bid is 50' rust2 &&
		bid rust2 60 && printed 'best bid: 60 by n3' c2 python2 rust2
}
check 'it steps down when it is cut off, and rejoins with the new state' partition
finish
