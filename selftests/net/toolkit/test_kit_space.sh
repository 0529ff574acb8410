#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A store on small file systems stays usable when it is full, and gives space back.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

T=$(mktemp -d)

explain() {
	tail -n 4 "$T"/*.log
	store status conf
	ls -s "$T"/[abc]
}

# All replicas run on one standalone node.
ip netns add n1 && make_standalone n1
store() { on 1 gsock store "$@"; }
kv() { on 1 gsock kv "$1" conf "${@:2}"; }
lease() { on 1 gsock lease "$1" conf "${@:2}"; }
load() { on 1 kit_load conf "$@"; }
start() {
	for r; do
		nsenter -n/run/netns/n1 gsock store serve conf "$T/$r" -n "$r" \
			--retain "${retain:-100000}" >>"$T/$r.log" 2>&1 &
		pid[$r]=$!
	done
}
serving() { for r; do wait_for 20 says 0 "^$r +voter +serving" store status conf || return; done; }
restart() { kill_bg a b c && start a b c && serving a b c; }
all_run() { kill -0 "${pid[a]}" "${pid[b]}" "${pid[c]}"; }

# new_store SIZE...: create a store on file systems of these sizes, with the key /k.
new_store() {
	local r
	kill_bg "${!pid[@]}"
	for r in a b c; do
		mkdir -p "$T/$r" && { umount "$T/$r" 2>/dev/null || :; } &&
			mount -t tmpfs -o "size=$1,mode=700" disk "$T/$r" && : >"$T/$r.log" || return
		shift
	done
	start a b c && store init conf a,b,c && kv put /k small
}

# Let another program take the last free byte of each of these disks.
fill() { for r; do ! cat /dev/zero >>"$T/$r/other" 2>/dev/null || return; done; }
put_large() { head -c "${2:-200000}" /dev/zero | kv put "$1"; }
kilobytes() { du -sk "$T/a" | cut -f 1; }
smaller_than() { [ "$(kilobytes)" -lt "$1" ]; }

# Everything but growth works, also after a restart.
is_usable() {
	local lease=$1
	gives 0 small kv get /k && lease renew "$lease" && kv compact &&
		on 1 gsock lock --store conf job -- true && all_run &&
		restart && gives 0 small kv get /k && lease renew "$lease"
}

one_small_disk() {
	new_store 100m 100m 2m && shows 'quota [0-9.]+K' store status conf && store quota conf 10M &&
		shows '^c is short of disk space' store status conf &&
		gives 0 '12 written' load /big/ 12 12 200000 &&
		wait_for 10 grep 'disk is full' "$T/c.log" && gives 0 small kv get /k
}
check 'the smallest disk sets the quota, and stops no write beyond it' one_small_disk

tiny_disks() {
	new_store 2m 2m 2m && gives 0 '[1-9] written, [1-9] rejected' load /big/ 6 6 200000 &&
		restart && gives 0 small kv get /k && kv del --prefix /big/ && put_large /big/0
}
check 'three disks of 2 MB are filled, read and emptied' tiny_disks

one_full_disk() {
	new_store 16m 16m 16m && lease=$(lease grant 1h) && fill c &&
		gives 0 '100 written' load /app/ 100 100 2000 &&
		wait_for 10 grep 'disk is full' "$T/c.log" &&
		wait_for 10 shows '^c does not vote, because its disk is full' store status conf &&
		rm "$T/c/other" && serving c && all_run
}
check 'a replica whose disk another program fills comes back by itself' one_full_disk

client_fills() {
	gives 0 '^[1-9][0-9]{2} written, [0-9]+ rejected' load /junk/ 999 200 20000 &&
		gives 1 'store conf is full: delete data, or raise its quota' put_large /more 1000000 &&
		shows 'store conf is full' store status conf &&
		shows '^gsock_store_full.* 1$' store metrics conf
}
check 'a client that fills 16 MB is told the remedy' client_fills
check 'the full store is usable' is_usable "$lease"

rejected_writes() {
	gives 0 '[0-9]{3} rejected' load /more/ 200 200 100000 4 && smaller_than 8000
}
check '20 MB of rejected writes do not fill the disks' rejected_writes

resumes() {
	kv del --prefix /junk/ && gives 0 '100 written' load /app/ 100 100 2000 &&
		[ "$(kv list /app/ --keys-only | wc -l)" = 100 ]
}
check 'writes resume after a deletion' resumes

# The sequencer has more work than the others, which is no reason for a failover.
burst() {
	gives 0 '[1-9] written, [0-9]+ rejected' load /junk/ 30 30 1000000 30 &&
		! grep 'disk is full' "$T/a.log" && ! grep 'is replaced as the sequencer' "$T"/?.log &&
		kv del --prefix /junk/
}
check 'a burst of twice the volume overruns no disk' burst

# A replica notices a full disk when a write fails. The last one gets no further writes.
majority_is_full() {
	fill a b c
	head -c 500000 /dev/zero | kv put -t 1s /probe
	says 1 ' voter +full' store status conf -t 1s &&
		[ "$(store status conf -t 1s | grep -cE ' voter +full')" -ge 2 ]
}
others_fill() {
	wait_for 30 majority_is_full && rm "$T"/[abc]/other && serving a b c && all_run &&
		gives 0 small kv get /k
}
check 'a store whose disks another program fills waits, and resumes by itself' others_fill

quota() {
	new_store 100m 100m 100m && lease=$(lease grant 1h) &&
		gives 2 'not a quota' store quota conf 1X && store quota conf 1M &&
		gives 0 '^5 written' load /big/ 6 6 200000 &&
		gives 1 'raise its quota of 1048576 bytes' put_large /more &&
		shows 'quota 1.0M' store status conf && is_usable "$lease" &&
		gives 1 'is full' put_large /more && smaller_than 11000 &&
		store quota conf none && put_large /more
}
check 'a quota limits the data and the files' quota

space_returns() {
	local full
	store quota conf none && gives 0 ' 0 rejected' load /junk/ 200 200 50000 && full=$(kilobytes) &&
		kv del --prefix / && kv compact && wait_for 60 smaller_than $((full - 18000))
}
check 'the history and the log give their space back after a compaction' space_returns

# Without compaction, the history and the log would have 4 MB each. The reserve file has
# a size of its own.
database_is_small() { [ "$(cat "$T"/a/replica.db{,-wal} | wc -c)" -lt 2000000 ]; }
overwrites() {
	retain=100 new_store 100m 100m 100m && gives 0 ' 0 rejected' load /hot/ 10 1000 4000 8 &&
		wait_for 60 database_is_small
}
check 'overwrites of the same keys leave the files small' overwrites

kill_bg a b c
umount "$T"/[abc]
rm -r "$T"
finish
