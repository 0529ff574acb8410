#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A host of gsock store starts with one disk, then with another, and then with the first
# again. No acknowledged write may be lost, and no entry may be overwritten in silence.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"

kv() { on 3 gsock kv "$1" conf "${@:2}"; }
status() { on 3 gsock store status conf -t 1; }
# shellcheck disable=SC2016 # The command expands the variable.
token() { on 3 gsock lock --store conf job -- sh -c 'echo $GSOCK_TOKEN'; }

# disk_of HOST: print the id of the disk that votes for this host.
disk_of() { status | awk -v name="r$1" '$1 == name && $2 == "voter" { print $6 }'; }

# swap_disks: stop replica 2, and exchange its directory with the one that is put aside.
swap_disks() {
	kill_bg replica2
	mv "$dir/disk2" "$dir/moving" && mv "$dir/aside" "$dir/disk2" &&
		mv "$dir/moving" "$dir/aside"
}

setup() {
	mkdir "$dir/aside" && replicas_up 1 2 3 && create_store && wait_for 30 serving 1 2 3 &&
		kv put /k old
}
check 'three hosts found a store' setup

# ---- an earlier disk returns ----

first_disk=$(disk_of 2)
second_disk='' last_token=''
new_disk_votes() {
	swap_disks && : >"$dir/replica2" && start_replica 2 &&
		wait_for 30 grep 'serves at' "$dir/replica2" && wait_for 10 replicated status || return
	second_disk=$(disk_of 2)
	kill_bg replica3
	kv put /k new && last_token=$(token)
}
check 'an empty disk is filled, and votes without an operator' new_disk_votes
check 'it has another id' test "$second_disk" != "$first_disk"

# Neither replica 3 nor the first disk has the last write.
earlier_disk_returns() {
	kill_bg replica1
	swap_disks && start_replica 2 && start_replica 3 &&
		gives 1 'r2 has another disk' kv get /k -t 5
}
check 'the first disk returns, and the store does not serve the old value' earlier_disk_returns
check 'status names the missing disks, and the command to force' \
	gives 1 "start r1 with disk [0-9a-f]{16}, r2 with disk $second_disk.*store force conf r3" status
check 'it warns against starting a host that was given up' \
	gives 1 "but no host that 'gsockctl cluster force'" status
check 'it shows the first disk as a spare' \
	gives 1 "r2 +voter +missing +- +- +$second_disk.*r2 +spare +waiting .* $first_disk" status

nothing_is_lost() {
	start_replica 1 && wait_for 30 serving 1 2 3 && gives 0 new kv get /k &&
		[ "$(token)" -gt "$last_token" ]
}
check 'with replica 1, the store has the write, and issues a higher token' nothing_is_lost
check 'the first disk has its vote again' test "$(disk_of 2)" = "$first_disk"

# ---- a disk has an entry that the store lacks ----

# The sequencer sends the write to two stopped followers, and is killed before it has a
# receipt. Only replica 1, which is no sequencer after its restart, then reads the write.
write_to_one_disk() {
	local follower
	kill_bg replica1 && wait_for 30 serving 2 3 && start_replica 1 &&
		wait_for 30 serving 1 2 3 && follower=$((5 - $(sequencer_host 3))) || return

	on 3 kit_lone_put conf /k unconfirmed "${pid[replica1]}" "${pid[replica$follower]}" || return
	kill_bg replica2 replica3
	kill -CONT "${pid[replica1]}" && wait_for 10 gives 1 'r1 +voter +waiting' status &&
		kill_bg replica1
}
check 'only replica 1 logs a write' write_to_one_disk

compact_log() {
	local i revision retain=4
	start_replica 2 && start_replica 3 && wait_for 30 serving 2 3 &&
		read -r revision _ < <(kv get -l /k) || return
	for i in {1..12}; do kv put /filler "$i" || return; done
	# The log is compacted as its entries become durable, and the history after that.
	wait_for 10 gives 5 compacted kv get --rev "$revision" /k
}
check 'the others continue until their logs are compacted' compact_log

last_index() { [[ $(status) =~ index\ ([0-9]+) ]] && echo "${BASH_REMATCH[1]}"; }
log_is_at_rest() {
	local before
	before=$(last_index) && sleep 1 && [ "$(last_index)" = "$before" ]
}
check 'the compaction of so short a log ends when the writes do' wait_for 15 log_is_at_rest

copy=''
saves_a_copy() {
	start_replica 1 && wait_for 30 serving 1 2 3 || return
	[[ $(<"$dir/replica1") =~ 'store conf lacks'.*'A copy is in '([^ ]*)\. ]] &&
		copy=${BASH_REMATCH[1]} && gives 0 new kv get /k
}
check 'replica 1 reports that it is overwritten, and names a copy' saves_a_copy

copy_has_the_write() { grep -q unconfirmed "$copy/entries.db" && [ ! -e "$copy/replica.db" ]; }
check 'the copy has the write, and not the whole database' copy_has_the_write

lists_no_copy() { [[ $(status) =~ serves && ! $(status) =~ keeps ]]; }
copy_is_listed() {
	wait_for 10 gives 0 "r1 keeps ${copy##*/} .*writes that the store lacks" status &&
		rm -r "$copy" && wait_for 10 lists_no_copy
}
check 'the status lists the copy until it is deleted' copy_is_listed
kill_bg replica1 replica2 replica3

check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
