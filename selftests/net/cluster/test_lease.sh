#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The lease: the members of a node that is cut off learn of it before the other nodes
# continue, so two holders of a lock never overlap. Uses the default detection time.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
preempt_fully
dir=$(mktemp -d)
explain() { tail -n 8 "$dir"/*.log; }

# start NODE NAME COMMAND...: run COMMAND in the background, appending to NAME.log.
start() {
	ip netns exec "n$1" "${@:3}" >>"$dir/$2.log" 2>&1 &
	pid[$2$1]=$!
}
logged() { grep -q "$2" "$dir/$1.log"; }
lines() { [ "$(grep -c "$2" "$dir/$1.log")" = "$3" ]; }
# last_time NAME WORD: print the time of the last WORD in the log of a lock holder.
last_time() { awk -v word="$2" '$1 == word { t = $2 } END { print t }' "$dir/$1.log"; }

setup() {
	local i
	DETECT_MS=1200 nodes_up 3 || return
	for i in 1 2 3; do
		start "$i" "lock$i" lock_holder lock &&
			wait_for 10 logged "lock$i" "^rank $((i - 1)) of $i" || return
	done
	# The two leaders share a log, which so shows the order of their lines.
	start 1 leader leader lead ann "$dir/disk" && wait_for 10 logged leader leads &&
		start 2 leader leader lead bob "$dir/disk" &&
		wait_for 10 logged leader follows || return
	logged lock1 '^acquired'
}
check 'the first member holds the lock' setup

# handover FROM TO: cut off node FROM, whose member holds the lock, until TO has it.
handover() {
	local before margin
	before=$(grep -c '^acquired' "$dir/lock$2.log")
	link_cut "$1" && wait_for 20 lines "lock$2" '^acquired' $((before + 1)) &&
		[ "$(grep -E '^(acq|rel)' "$dir/lock$1.log" | tail -n 1 | cut -c1)" = r ] || return
	margin=$((($(last_time "lock$2" acquired) - $(last_time "lock$1" released)) / 1000))
	echo "# node $1 released the lock $margin ms before node $2 acquired it" >>"$dir/margins"
	[ "$margin" -ge $((250 * scale)) ]
}
: >"$dir/leader.log"
check 'a holder that is cut off releases the lock 250 ms before the next acquires it' \
	handover 1 2
one_leader() {
	wait_for 10 logged leader leads &&
		[ "$(uniq "$dir/leader.log" | xargs)" = 'ann follows bob leads' ]
}
check 'leader.c: the old leader follows before the new one leads' one_leader

rejoin() { link_heal "$1" && wait_for 40 logged "lock$1" '^rank 2 of 3'; }
second_handover() { rejoin 1 && handover 2 3 && rejoin 2; }
check 'the lock moves again after the first holder has rejoined' second_handover
cat "$dir/margins"

# With a detection time of 9 s, the lease ends 3 s before any node is suspected.
no_lease() { in_node 3 gsockctl node show | grep -q '^state *suspended: no lease'; }
short_outage() {
	local was
	change_detect_time 9000 && was=$(epoch 1) && link_cut 3 && wait_for 10 no_lease || return
	in_node 3 gsockctl status >"$dir/status.log"
	link_heal 3 && logged status 'groups are suspended: no lease' &&
		wait_for 10 logged lock3 '^resumed: same view' &&
		wait_for 10 lines lock3 '^acquired' 2 && [ "$(epoch 1)" = "$was" ]
}
check 'after a short outage, status names the lease, and the holder resumes in its view' \
	short_outage
rm -r "$dir"
nodes_down
finish
