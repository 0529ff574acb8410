#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock store with files that were damaged, copied or planted.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

T=$(mktemp -d)

explain() { tail -n 4 "$T"/*.log; }

# All replicas run on one standalone node.
ip netns add n1 && make_standalone n1
in_n1=(nsenter -n/run/netns/n1)
store() { "${in_n1[@]}" gsock store "$@"; }
kv() { "${in_n1[@]}" gsock kv conf "$@"; }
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
	start a b c && store create conf a,b,c && kv put /k old && stop b &&
		cp -a "$T/b" "$T/copy" && start b && serving b && stop c && kv put /k new && kill_bg b a
}

# flip FILE: change one bit of the value "intact", in place.
flip() { sed s/intact/intacu/g "$1" >"$T/flipped" && dd if="$T/flipped" of="$1" conv=notrunc; }

truncated_log() {
	outdate_c && truncate -s 10000 "$T/b/replica.db-wal" && refused 2 'lost commits' b
}
check 'a database with a truncated write-ahead log is refused' truncated_log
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

flipped_while_stopped() {
	outdate_c && start a b c && serving a b c && kv put /k intact && stop b && flip "$T/b/replica.db" &&
		refused 2 corrupt b
}
check 'a database with a flipped bit is refused' flipped_while_stopped
damaged_donor() {
	stop a c && start a c && serving a c && flip "$T/a/replica.db" &&
		flip "$T/c/replica.db" && rm -r "$T/b" && start b &&
		wait_for 10 eval 'logs a corrupt || logs c corrupt' &&
		! grep intacu "$T"/b/replica.db*
}
check 'a donor does not pass on a bit that flips while it runs' damaged_donor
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
	timeout 3 "${in_n1[@]}" gsock kv conf mirror / "$T/planted"

rm -r "$T"
finish
