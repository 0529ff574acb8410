#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# For a guest: the examples in Go and Rust, on three nodes.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
# shellcheck source=selftests/net/lib/store.sh
. /selftests/net/lib/store.sh
declare -A input
readonly LINES_EACH=200 INCREMENTS=15

explain() { tail -n 8 "$dir"/*.out; }

# start NODE NAME PROGRAM: join the group, and wait for the first view. The output goes to
# $dir/NAME.out, and the input comes from the descriptor ${input[NAME]}.
start() {
	local fd
	mkfifo "$dir/$2.in"
	(
		for fd in "${input[@]}"; do exec {fd}>&-; done
		exec /bin/nsenter "-n/run/netns/n$1" "/root/$3" room
	) <"$dir/$2.in" >"$dir/$2.out" 2>&1 &
	pid[$2]=$!
	exec {fd}>"$dir/$2.in"
	input[$2]=$fd
	wait_for 20 grep ^view "$dir/$2.out"
}

# printed LINE NAME...
printed() {
	local name
	for name in "${@:2}"; do grep -x "$1" "$dir/$name.out" || return; done
}

join_all() {
	replicas_up 1 2 3 && wait_for 20 all_in_view 3 1 2 3 && start 1 go group-go &&
		start 2 rust group-rs && start 3 victim group-go &&
		wait_for 20 printed 'view: 3 members, 1 joined, 0 left' go rust victim
}
check 'members in Go and in Rust read the same view' join_all

messages() { grep -v ^view "$dir/$1.out"; }
has_all() { [ "$(messages "$1" | wc -l)" = $((2 * LINES_EACH)) ]; }
# in_order NODE NAME: the messages from that node are those of this member.
in_order() { [ "$(messages go | sed -n "s,^$1/[0-9]*: $2 ,,p")" = "$(seq "$LINES_EACH")" ]; }

same_order() {
	local i
	for ((i = 1; i <= LINES_EACH; i++)); do
		echo "go $i" >&"${input[go]}"
		echo "rust $i" >&"${input[rust]}"
	done
	wait_for 20 has_all go && wait_for 20 has_all rust &&
		[ "$(messages go)" = "$(messages rust)" ] && in_order 1 go && in_order 2 rust
}
check 'both send at once, and read all messages in the same order' same_order

empty() {
	echo >&"${input[go]}" && echo >&"${input[rust]}" &&
		wait_for 20 printed '1/[0-9]*: ' go rust && wait_for 20 printed '2/[0-9]*: ' go rust
}
check 'an empty message is not taken for the end' empty

killed() { kill_bg victim && wait_for 20 printed 'view: 2 members, 0 joined, 1 left' go rust; }
check 'both read the view without a member that was killed' killed

# leaves PROGRAM
leaves() { echo "bye from $1" | says 0 "^3/[0-9]+: bye from $1" on 3 "/root/$1" room; }
long_name() { says 1 'bind: [Ff]ile name too long|invalid group name' on 3 "/root/$1" "$(printf %070d 0)"; }
for program in group-go group-rs; do
	check "$program leaves at the end of its input, after its last message" leaves $program
	check "$program reports a name that is too long" long_name $program
done

# ../static/published.sh reads this list.
programs=(
	group.go group.rs
)

partition() {
	local name
	for name in "${programs[@]}"; do start 3 "$name" "${name/./-}" || return; done
	link_cut 3
	for name in "${programs[@]}"; do
		wait_for 20 printed 'group: .*\(link has been severed\|cut off\).*' "$name" &&
			exits 1 wait "${pid[$name]}" || return
	done
	wait_for 20 printed 'view: 2 members, 0 joined, 2 left' go rust
}
check 'both exit on a node that is cut off, and go on in the majority' partition

healing() {
	link_heal 3 && wait_for 40 all_in_view 3 1 2 3 && leaves group-go && leaves group-rs
}
check 'both can join there again after the healing' healing

count() {
	local i counters=()
	create_store || return
	for i in 1 2 3; do
		launch "gateway$i" "$dir/gateway$i.out" \
			on "$i" /root/gsock-etcd conf --insecure --listen "10.0.0.$i:2379"
		wait_for 20 grep 'is available' "$dir/gateway$i.out" || return
	done

	for i in 1 2 3; do
		on "$i" /root/counter-go "10.0.0.$i:2379" /visits "$INCREMENTS" >"$dir/counter$i.out" &
		counters+=($!)
	done
	for i in "${counters[@]}"; do wait "$i" || return; done

	[ "$(sort -n "$dir"/counter?.out)" = "$(seq $((3 * INCREMENTS)))" ] &&
		[ "$(on 1 gsock kv get conf /visits)" = $((3 * INCREMENTS)) ]
}
check "counters with etcd's client for Go lose no increment through three gateways" count
finish
