#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock store with damage on all replicas: gsock store salvage.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

T=$(mktemp -d)

explain() { tail -n 4 "$T"/*.log; }

# All replicas run on one standalone node.
ip netns add n1 && make_standalone n1
in_n1=(nsenter -n/run/netns/n1)
gs() { "${in_n1[@]}" gsock "$@"; }
kv() { gs kv "$1" conf "${@:2}"; }
# serve STORE REPLICA...
serve() {
	for r in "${@:2}"; do
		launch "$r" "$T/$r.log" "${in_n1[@]}" gsock store serve "$1" "$T/$r" -n "$r"
	done
}
# A replica that is stopped in this way moves its write-ahead log into the database.
stop() {
	for r; do kill "${pid[$r]}"; done
	for r; do wait "${pid[$r]}" && unset "pid[$r]"; done
}

value() { printf '%s-value%01500d' "$1" 0; }
has() { [ "$(kv get "$1")" = "$(value "$2")" ]; }
# flip REPLICA TEXT: change a bit in each copy of that value, in the log and in the history.
flip() {
	grep -q "$2-value" "$T/$1/replica.db" &&
		LC_ALL=C sed -i "s/$2-value/$2-valud/g" "$T/$1/replica.db"
}

# fill REPLICA...: make a store in which /1 to /3 have had an old value, and have a new one.
fill() {
	local IFS=, i age
	kill_bg a b c
	rm -rf "${T:?}"/*
	serve conf "$@" && gs store init conf "$*" || return
	for age in old new; do
		for i in 1 2 3; do kv put "/$i" "$(value "$age$i")" || return; done
	done
	for i; do wait_for 5 grep -q new3-value "$T/$i/replica.db-wal" || return; done
	stop "$@"
}

lost_value() {
	fill a b c && flip a new1 && flip a new2 && flip b new2 && flip c new2 && serve conf a b c &&
		wait_for 20 gives 1 'gsock store salvage' gs store status conf &&
		gives 1 salvage kv get /1 --stale -t 1
}
check 'if all replicas are damaged, the store waits, and names the command' lost_value
kill_bg a b c

# The command runs in the namespace of the test, which has no node.
salvage() { gsock store salvage "$@"; }
mkdir "$T/before" && cp -a "$T"/[abc] "$T/before"

check 'salvage names what one directory lacks' \
	gives 3 'may have later writes.*missing: /1 .*missing: /2 .*1 keys are in' \
	salvage "$T/a" "$T/one"
check 'several directories complete each other' \
	gives 3 'missing: /2 \(revision 6; --older.*2 keys are in' salvage "$T"/[abc] "$T/all"
check 'an older value is taken only on request, and is reported' \
	gives 3 '"what": ?"outdated".*"/2".*"keys": ?3' salvage -j --older "$T"/[abc] "$T/older"

bad_arguments() {
	gives 1 'must name a new or empty directory' salvage "$T/a" "$T/b" &&
		gives 1 'is within' salvage "$T/a" "$T/a/out" &&
		gives 1 'cannot read the directory' salvage "$T/none" "$T/out" &&
		gives 1 'has no replica.db' salvage "$T/all" "$T/out"
}
check 'bad arguments are refused with their cause' bad_arguments

hostile_files() {
	mkdir -p "$T/sparse" "$T/many/damaged-"{1..48} "$T/escape/damaged-"$'\e' &&
		truncate -s $((1 << 40)) "$T/sparse/replica.db" &&
		gives 1 'bytes are free' salvage "$T/sparse" "$T/out" &&
		gives 1 'too many' salvage "$T/many" "$T/out" &&
		cp "$T/a/replica.db" "$T"/escape/damaged-* &&
		gives 3 'x1b has reached.*x1b has no intact' salvage "$T/escape" "$T/escaped" &&
		mkdir "$T/escape/damaged-"$'\e/replica.stamp' &&
		gives 1 'x1b/replica.stamp is not' salvage "$T/escape" "$T/out"
}
check 'huge inputs are refused, and names are escaped' hostile_files

unchanged() {
	local file
	[ "$(cd "$T" && echo [abc]/*)" = "$(cd "$T/before" && echo [abc]/*)" ] || return
	for file in "$T"/[abc]/*; do cmp "$file" "$T/before/${file#"$T"/}" || return; done
}
check 'the input has not changed' unchanged

restore() {
	serve conf d && gs store init conf d --hold && gs backup restore "$T/all" conf &&
		has /1 new1 && has /3 new3 && ! kv get /2
}
check 'the output can be restored' restore
check 'a replica that runs is refused' gives 1 'is in use' salvage "$T/d" "$T/busy"

intact() {
	stop d && gives 0 '2 keys are in' salvage "$T/d" "$T/intact" &&
		gives 1 'belongs to another store' salvage "$T/a" "$T/d" "$T/mixed" &&
		head -c 65536 /dev/urandom >"$T/d/replica.db" &&
		gives 1 'no key is intact' salvage "$T/d" "$T/junk"
}
check 'an intact directory, two stores, and a destroyed database' intact

shards() {
	serve users e && serve users/1 f && gs store init users e && gs store init users/1 f &&
		gs store split users /m && gs kv put users /a 1 && gs kv put users /z 2 && kill_bg e f &&
		gives 3 'has 2 shards, and only 1' salvage "$T/f" "$T/shard" &&
		gives 0 '2 keys are in' salvage "$T/f" "$T/e" "$T/shards" &&
		gives 0 '^users ' gsock backup status "$T/shards"
}
check 'the shards of a store give one backup' shards

lost_commits() {
	LC_ALL=C sed -i 's,/z2,/z3,g' "$T/f/replica.db-wal" &&
		gives 3 'Later commits are lost.*1 keys are in' salvage "$T/e" "$T/f" "$T/behind" &&
		rm "$T/f/replica.stamp" &&
		gives 3 'f has no intact replica.stamp' salvage "$T/e" "$T/f" "$T/unstamped" &&
		[ ! -e "$T/behind/salvage-1.db" ]
}
check 'commits that only the stamp shows are reported, and so is a lost stamp' lost_commits

program() {
	"${in_n1[@]}" tickets serve "$T/t" t 2>"$T/t.log" &
	pid[t]=$!
	gs store init tickets t && "${in_n1[@]}" tickets take && "${in_n1[@]}" tickets take &&
		kill_bg t && gives 0 'snapshot has the state.*2 later commands' salvage "$T/t" "$T/state" &&
		ls "$T"/state/snapshot "$T"/state/command-*
}
check "a program's snapshot and commands" program

damaged_program() {
	"${in_n1[@]}" tickets serve "$T/t" t 2>"$T/t.log" &
	pid[t]=$!
	"${in_n1[@]}" tickets take && kill_bg t && rm "$T/t/replica.db-wal" &&
		dd if=/dev/zero of="$T/t/replica.db" bs=4096 count=1 conv=notrunc &&
		gives 3 'Later commits.*snapshot has.*missing: the log entries.*2 later commands' \
			salvage "$T/t" "$T/earlier"
}
check 'and without its first page and its write-ahead log' damaged_program

participant() {
	"${in_n1[@]}" gsock commit serve g "$T/p" --name p -p p --commit : 2>"$T/p.log" &
	pid[p]=$!
	wait_for 5 gs commit show g && gs commit run g <<<change && kill_bg p &&
		gives 0 '[0-9a-f]{16}  committed' salvage "$T/p" "$T/records" &&
		[ "$(<"$T/records/data")" = change ] && rm "$T/p/commit.db-wal" &&
		gives 3 'committed.*Records are missing.*missing: the data' salvage "$T/p" "$T/fewer"
}
check 'the records of a participant' participant

rm -r "$T"
finish
