#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The services of tools/examples, while their members are killed and cut off.
# Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

dir=$(mktemp -d)
explain() { tail -n 5 "$dir"/*.log; }

# with NODE NAME COMMAND...: a member in the background; its output is NAME.log.
with() {
	local node=$1 name=$2
	shift 2
	ip netns exec "n$node" "$@" >"$dir/$name.log" 2>&1 &
	pid[$name]=$!
}
last() { [ "$(tail -n 1 "$dir/$1.log")" = "$2" ]; }
has_line() { grep -qx -- "$2" "$dir/$1.log"; }

check 'three nodes form a cluster' nodes_up 3

# ---- leader ----

disk=$dir/disk
wrote() { [ "$(tail -c +17 "$disk" | tr -d '\0')" = "$1" ]; }
leads() {
	with 1 ann leader lead ann "$disk" && wait_for 10 last ann leads &&
		with 2 bob leader lead bob "$disk" &&
		wait_for 10 last bob follows &&
		with 3 eve leader lead eve "$disk" &&
		wait_for 10 last eve follows &&
		wait_for 10 wrote ann
}
check 'leader: the first member leads, and writes to the disk' leads

stopped() { grep -q '^State:.T' "/proc/${pid[$1]}/status"; }
waits_for_disk() { grep -q -- "-> FLOCK .* ${pid[$1]} " /proc/locks; }
# The leader stands still just before it writes. Then its node is cut off.
fenced() {
	local lock
	exec {lock}<"$disk"
	flock "$lock" && wait_for 10 waits_for_disk ann &&
		kill -STOP "${pid[ann]}" && wait_for 10 stopped ann || return
	exec {lock}<&-
	link_cut 1
	wait_for 20 last bob leads && wait_for 10 wrote bob || return
	kill -CONT "${pid[ann]}"
	wait_for 10 has_line ann 'refused: there is a later leader' &&
		wait_for 10 last ann follows && wrote bob
}
check 'leader: the disk refuses a leader that was replaced' fenced
back() {
	link_heal 1
	wait_for 30 all_in_view 3 1 2 3 && end bob && wait_for 10 last eve leads &&
		wait_for 10 wrote eve && end eve && wait_for 10 last ann leads
}
check 'leader: when it is killed, the next one leads' back
led_twice() { [ "$(uniq "$dir/ann.log" | grep -cx leads)" = 2 ]; }
check 'leader: it did not claim to lead when it came back' led_twice
end ann

# ---- map ----

map() { in_node "$1" timeout 20 map values "${@:2}"; }
sets() {
	with 1 m1 map values && with 2 m2 map values &&
		wait_for 10 map 3 set color red &&
		[ "$(map 3 get color)" = red ]
}
check 'map: a client on a node without a member sets and gets a value' sets
lives() {
	with 3 m3 map values || return
	end m1
	[ "$(map 1 get color)" = red ] && [ "$(map 1 set color blue)" = 'done' ] &&
		end m2 && [ "$(map 2 get color)" = blue ]
}
check 'map: it is there as long as one member lives' lives

# client NODE: sets and gets a key until told to stop; prints lines for linearizable.py.
client() {
	local began n=$(($1 * 100000)) value
	until [ -e "$dir/enough" ]; do
		n=$((n + 1)) began=${EPOCHREALTIME/./}
		[ "$(map "$1" set 1 $n)" = 'done' ] || return
		echo "$began ${EPOCHREALTIME/./} w 1 $n"
		began=${EPOCHREALTIME/./}
		value=$(map "$1" get 1) || return
		echo "$began ${EPOCHREALTIME/./} r 1 $value"
	done
}
lines_over() { [ "$(wc -l <"$dir/c1.log")" -gt "$1" ]; }
goes_on() { wait_for 30 lines_over $(($(wc -l <"$dir/c1.log") + 4)); }
# Each member is replaced by a new one, while two clients use the map.
replaced() {
	local i
	for i in 1 2; do
		: >"$dir/c$i.log"
		client $i >>"$dir/c$i.log" &
		pid[c$i]=$!
	done
	with 1 m1 map values && goes_on && end m3 &&
		with 2 m2 map values && goes_on && end m1 && goes_on || return
	touch "$dir/enough"
	wait "${pid[c1]}" && wait "${pid[c2]}" &&
		python3 /selftests/net/helpers/linearizable.py "$dir"/c[12].log
}
check 'map: the histories of its clients are linearizable' replaced
end m2

# ---- jobs ----

# Each worker takes a while, so that the one that dies has jobs.
cat >"$dir/work" <<-'END'
	#!/bin/sh
	usleep 50000
	echo "$1 times 2 is $(($1 * 2))"
END
chmod +x "$dir/work"
jobs_done() { [ "$(grep -c 'times 2 is' "$dir/client.log")" -ge "$1" ]; }
ended() { ! kill -0 "${pid[$1]}"; }
queue() {
	with 1 w1 jobs double "$dir/work" && with 2 w2 jobs double "$dir/work" &&
		with 3 w3 jobs double "$dir/work" || return
	seq 100 >"$dir/list"
	ip netns exec n1 jobs double <"$dir/list" >"$dir/client.log" 2>&1 &
	pid[client]=$!
	wait_for 20 jobs_done 10 || return
	end w2
	link_cut 3
	wait_for 60 ended client && jobs_done 100 &&
		[ "$(grep -o 'is [0-9]*$' "$dir/client.log" | sort -u | wc -l)" = 100 ]
}
check 'jobs: all are done, though one worker dies and one is cut off' queue
again() { has_line client '.*: worker failed, retrying'; }
check 'jobs: those of the dead worker are given to another one' again

gives_up() {
	in_node 3 timeout $((40 * scale)) map values get color 2>&1 |
		grep '^map: values: timed out'
}
check 'map: a client on a node that is cut off gives up' gives_up

kill "${pid[w1]}" "${pid[w3]}"
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
