#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock store with files that were damaged, copied or planted.
POLL_MS=200
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

T=$(mktemp -d)

explain() { tail -n 4 "$T"/*.log; }

# All replicas run on one standalone node.
ip netns add n1 && make_standalone n1
in_n1=(nsenter -n/run/netns/n1)
store() { "${in_n1[@]}" gsock store "$@"; }
kv() { "${in_n1[@]}" gsock kv "$1" conf "${@:2}"; }
start() {
	for r; do
		: >"$T/$r.log"
		"${in_n1[@]}" gsock store serve conf "$T/$r" -n "$r" >"$T/$r.log" 2>&1 &
		pid[$r]=$!
	done
}
# A replica that is stopped in this way moves its write-ahead log into the database.
stop() { for r; do kill "${pid[$r]}" && wait "${pid[$r]}" && unset "pid[$r]"; done; }
logs() { [[ $(<"$T/$1.log") =~ $2 ]]; }
serving() { for r; do wait_for 10 logs "$r" 'serves at' || return; done; }

refused() { gives "$1" "$2" timeout 3 "${in_n1[@]}" gsock store serve conf "$T/$3" -n "$3"; }
waits() { wait_for 5 gives 1 "$1" store status conf; }

# Create a store in which c lacks the last write, and kill all replicas.
outdate_c() {
	kill_bg a b c
	rm -rf "$T"/[abc] "$T/copy"
	start a b c && store init conf a,b,c && kv put /k old && stop b &&
		cp -a "$T/b" "$T/copy" && start b && serving b && stop c && kv put /k new && kill_bg b a
}

damaged() { wait_for 10 logs "$1" "$1 is damaged: [^"$'\n'"]*$2"; }

truncated_log() {
	outdate_c && truncate -s 10000 "$T/b/replica.db-wal" && start b &&
		damaged b 'lost commits' && waits 'b is damaged.*b +voter +damaged' && kill_bg b
}
check 'a database with a truncated write-ahead log is damaged' truncated_log
without_stamp() { rm "$T/b/replica.stamp" && start b c && waits 'a is absent; b is copied'; }
check 'without its stamp it starts, but does not vote' without_stamp
check 'status has no term for an absent replica' waits 'a +voter +absent +- +-'

restored_copy() {
	outdate_c && rm -r "$T/b" && cp -a "$T/copy" "$T/b" && start b c &&
		waits 'b is copied' && kill_bg b && start b && wait_for 5 logs b 'b is copied'
}
check 'a restored copy does not vote, even after a restart' restored_copy
updated_copy() {
	start a && serving b && kill_bg a b c && start b c && gives 0 new kv get /k
}
check 'it votes once the store has updated it' updated_copy

moved() {
	kill_bg b c
	for r in a b c; do cp -a "$T/$r" "$T/new" && rm -r "${T:?}/$r" && mv "$T/new" "$T/$r"; done
	start a b c && waits '0 of 3 disks.*force conf [bc]' && store force conf b &&
		gives 0 new kv get /k
}
check 'if all disks are copies, one can be forced' moved

# ---- damage to one replica ----

# offset FILE TEXT: print the offset of the last TEXT in FILE.
offset() {
	strings -t d "$1" | awk -v text="$2" '
		{ start = $1; sub(/^ *[0-9]+ /, "") }
		index($0, text) { at = start + index($0, text) - 1 }
		END { if (!at) exit 1; print at }'
}
# poke FILE OFFSET: overwrite bytes in place with standard input.
poke() { dd of="$1" bs=1 seek="$2" conv=notrunc 2>/dev/null; }
# flip FILE TEXT: change the first byte of the last TEXT in FILE.
flip() { local at; at=$(offset "$1" "$2") && printf '#' | poke "$1" "$at"; }

all_vote() {
	wait_for 20 gives 0 'a +voter +serving.*b +voter +serving.*c +voter +serving' \
		store status conf
}
new_store() {
	kill_bg a b c 2>/dev/null
	rm -rf "$T"/[abc]
	start a b c && store init conf a,b,c && all_vote
}
write() { printf '%s' "$1" >"$T/value" && kv put /k "$1" && wait_for 10 replicated store status conf; }
# Each stale read goes to a replica that the client chooses.
reads_are_right() {
	local option
	for option in '' '' '' --stale --stale --stale; do
		kv get /k ${option:+"$option"} >"$T/got" && cmp "$T/got" "$T/value" || return
	done
}
repaired() {
	wait_for "$2" logs "$1" "$1 of store conf is damaged" &&
		wait_for 20 gives 0 "$1 +voter +serving.*$1 was damaged \(1 time, last at" \
			store status conf
}

# Each of these damages the value of /k on replica a, and leaves that replica stopped.
db=$T/a/replica.db
# The status may come from a replica that does not know of the write yet.
write_100() { write "${1:-balance=100}" && wait_for 10 offset "$db-wal" balance=100; }
last_sector() {
	local at
	write_100 "$(printf '%05000d balance=100 %09000d' 0 0)" && stop a &&
		at=$(offset "$db" balance=100) &&
		head -c 512 /dev/zero | tr '\0' "$1" | poke "$db" $((at / 4096 * 4096 + 3584))
}
junk_in_a_sector() { last_sector x; }
zeros_in_a_sector() { last_sector '\0'; }
bit_in_the_log() { write_100 && flip "$db-wal" balance=100 && stop a; }
lost_write() {
	local at
	write balance=900 && stop a && cp "$db" "$T/former" && start a && all_vote &&
		write_100 && stop a && at=$(offset "$db" balance=100) &&
		dd if="$T/former" of="$db" bs=4096 skip=$((at / 4096)) seek=$((at / 4096)) \
			count=1 conv=notrunc
}
junk_for_a_database() { write_100 && stop a && seq 1000 >"$db"; }

# The disks of the other replicas are replaced afterwards, so a is a donor.
does_not_spread() {
	local r
	new_store && $1 && start a && reads_are_right && repaired a 20 || return
	for r in b c; do stop "$r" && rm -r "${T:?}/$r" && start "$r" && serving "$r" && all_vote || return; done
	reads_are_right
}
for kind in junk_in_a_sector zeros_in_a_sector bit_in_the_log lost_write junk_for_a_database; do
	check "${kind//_/ } is neither served nor passed on" does_not_spread $kind
done
check 'the damaged files are kept' gives 0 '^1000$' tail -n 1 "$T"/a/damaged-*/replica.db
check 'the log names the replica' logs a 'replica a of store conf is damaged.*has moved its damaged'
check 'so does a metric' \
	gives 0 'replica_damage_total\{store="conf",replica="a"\} 1' store metrics conf

# ---- latent damage ----

# Write values that no read needs any more, and damage another of them on each replica.
damage_old_values() {
	local r
	new_store || return
	for r in a b c; do kv put /k "$(printf 'old-%s %03000d' "$r" 0)" || return; done
	write new && stop a b c && start a b c && all_vote || return
	for r; do flip "$T/$r/replica.db" "old-$r" || return; done
}
scrubbed() { damage_old_values a && repaired a 60 && reads_are_right; }
check 'the scrub finds damage that no read meets' scrubbed

# ---- no intact majority ----

# small_store REPLICA...: make a store with a deleted value to damage, and stop it.
small_store() {
	local IFS=,
	kill_bg a b c 2>/dev/null
	rm -rf "$T"/[abc] "$T/out"
	start "$@" && store init conf "$*" && kv put /k kept &&
		kv put /old "$(printf '%05000d stale %09000d' 0 0)" && kv del /old &&
		wait_for 10 replicated store status conf && stop "$@"
}
# The last replica is intact.
forced() {
	local r intact=${*: -1}
	small_store "$@" || return
	for r in "${@:1:$#-1}"; do flip "$T/$r/replica.db" stale || return; done
	start "$@" && waits "a is damaged.*run 'gsock store force conf $intact'" &&
		gives 1 'cannot force a: its disk is damaged' store force conf a &&
		store force conf "$intact" && gives 0 kept kv get /k &&
		wait_for 10 logs a 'move the directory away' && test -s "$T/a/replica.db"
}
check 'with one intact disk of two, the command in the status revives the store' forced a b
check 'so it does with one of three' forced a b c

# The damage is in the last write, which SQLite takes for an interrupted one.
salvaged() {
	small_store a && start a && serving a && kv put /last forgotten && kill_bg a &&
		flip "$db-wal" forgotten && start a && damaged a 'lost commits' &&
		waits "'gsock store salvage DIR... OUTPUT'" && stop a &&
		gives 3 '1 keys are in' store salvage "$T/a" "$T/out" && rm -r "$T/a" && start a &&
		store init conf a --hold && "${in_n1[@]}" gsock backup restore "$T/out" conf &&
		gives 0 kept kv get /k
}
check 'and with a single replica that is damaged' salvaged

deleted_files() { new_store && write kept && rm "$T"/c/replica.db* && repaired c 60 && reads_are_right; }
check 'files that are deleted under a running replica are noticed' deleted_files
kill_bg a b c 2>/dev/null

read_only() {
	mount --bind "$T/copy" "$T/b" && mount -o remount,ro,bind "$T/b" &&
		refused 1 'Read-only file system' b
}
check 'a read-only file system is named as the cause' read_only
umount "$T/b"

mkdir "$T/planted"
chown 1000 "$T/planted"
check "a mirror refuses another user's directory" gives 1 'another user can write' \
	timeout 3 "${in_n1[@]}" gsock kv mirror conf / "$T/planted"

rm -r "$T"
finish
