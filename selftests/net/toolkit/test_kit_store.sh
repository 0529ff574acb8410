#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock store on three nodes: the operator's recipes, and bad input.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

T=/tmp/store
rm -rf $T
mkdir -m 777 $T

explain() { tail -n 4 $T/*.log; }

# serve NAME [OPTION]...: start the replica NAME, whose digit selects the node.
serve() {
	: >"$T/$1.log"
	nsenter "-n/run/netns/n${1: -1}" gsock store serve conf "$T/$1" --name "$1" \
		--mode 0666 "${@:2}" >"$T/$1.log" 2>&1 &
	pid[$1]=$!
}
store() { nsenter -n/run/netns/n1 gsock store "$@"; }
kv() { nsenter -n/run/netns/n1 gsock kv "$1" conf "${@:2}"; }
logs() { [[ $(<"$T/$1.log") =~ $2 ]]; }
serving() { for r; do wait_for 15 logs "$r" 'serves at[^'$'\n'']*$' || return; done; }
gone() { ! kill -0 "${pid[$1]}"; }

# ends NAME STATUS PATTERN: the replica exits with this status and message.
ends() {
	wait_for 15 gone "$1" || return
	wait "${pid[$1]}"
	[ $? = "$2" ] && unset "pid[$1]" && logs "$1" "$3"
}

# refused STATUS PATTERN DIR [OPTION]...: a replica does not start, and changes nothing.
refused() {
	local before
	before=$(cat "$3"/* | md5sum)
	gives "$1" "$2" store serve conf "${@:3}" && [ "$(cat "$3"/* | md5sum)" = "$before" ]
}

check 'three nodes form a cluster' nodes_up 3
check 'status says that nothing runs' \
	gives 1 'no replica is running: start' store status conf -t 0.2
check 'a missing parent directory is named as the cause' \
	gives 1 'create or mount its parent' store serve conf $T/absent/a1 --name a1

serve a1
serve b2
check 'empty replicas wait for the store to be created' \
	wait_for 10 logs a1 "have no data.*gsock store init conf"
check 'a list has no name twice' gives 1 'no list of replicas' store init conf a1,a1
check 'all founders must run' \
	gives 1 'c3 is not running.*These run:.* a1' store init conf a1,b2,c3 -t 0.3
check 'other users cannot create the store' gives 1 'only root' \
	nsenter -n/run/netns/n1 -S 1000 -G 1000 gsock store init conf a1,b2
serve c3
check 'the store is created' gives 0 a1,b2,c3 store init conf a1,b2,c3
check 'all replicas serve' serving a1 b2 c3
check 'it cannot be created again' gives 1 'exists already' store init conf a1,b2,c3
check 'a write is acknowledged' kv put /k one
check 'status shows the replicas' \
	gives 0 'conf serves.*a1 +voter +serving.*c3 +voter +serving' store status conf
check 'any two of them have a quorum' no shows 'hosts without a replica' store status conf
check 'an oversized value is refused' \
	gives 2 'longer than' eval 'head -c 1100000 /dev/zero | kv put /big'
check 'a second process cannot use the directory' \
	gives 1 'another process is using' store serve conf $T/a1 --name a1
# Without --mode, its join would narrow the mode of the group.
check 'a second replica cannot use the name' \
	gives 1 'another process is running as replica b2' store serve conf $T/x -n b2 --mode 0666

missed_writes() {
	head -c 900000 /dev/zero | kv put /big && wait_for 10 replicated store status conf &&
		kill_bg c3 && kv put /k two && serve c3 && serving c3 &&
		logs c3 'last transfer: 0 bytes' &&
		[ "$(kv get /big | wc -c)" -ge 900000 ]
}
check 'a restart needs only the entries that were missed' missed_writes

# A silent replica is evicted only after ten minutes, which the simulator checks.
hung_sequencer() {
	kill -STOP "${pid[a1]}"
	kv put /k three
	local rc=$?
	kill -CONT "${pid[a1]}"
	[ "$rc" = 0 ] && wait_for 10 gives 0 'a1 +voter +serving' store status conf
}
check 'a hung sequencer is replaced, and returns as a follower' hung_sequencer

hung_replica() {
	kill -STOP "${pid[a1]}"
	kv put /k three && wait_for 10 gives 0 'a1 +voter +silent' store status conf
	local rc=$?
	kill -CONT "${pid[a1]}"
	[ "$rc" = 0 ] && wait_for 10 gives 0 'a1 +voter +serving' store status conf
}
check 'a hung replica is reported, and returns by itself' hung_replica

kill_bg c3
check "another replica's database is refused" \
	gives 2 'belongs to replica c3 of the kv store conf' store serve conf $T/c3 -n d3
check "another state machine's database is refused" \
	gives 1 'belongs to replica c3 of the kv store' tickets serve $T/c3 c3
mkdir $T/bad
cp $T/c3/replica.db $T/bad
printf 'other' | dd of=$T/bad/replica.db bs=1 seek=68 conv=notrunc 2>/dev/null
# Its pages have no room for checksums.
dd if=/dev/zero of=$T/bad/replica.db bs=1 seek=20 count=1 conv=notrunc 2>/dev/null
check "another program's database is refused" \
	refused 2 'another program' $T/bad --name c3

# A write may still fit into the blocks that the write-ahead log has.
write_finds_disk_full() {
	head -c 900000 /dev/zero | kv put /big2 && grep 'c3/replica.db: the disk is full' "$T/c3.log"
}
full_disk() {
	rm -r "$T"/c3/* && mount -t tmpfs -o size=16m,mode=700 none "$T/c3" &&
		serve c3 && serving c3 &&
		! cat /dev/zero >"$T/c3/filler" && poll=1 wait_for 20 write_finds_disk_full &&
		kv put /k four &&
		rm "$T/c3/filler" && wait_for 20 gives 0 'c3 +voter +serving' store status conf
}
check 'a full disk holds up only its replica, which returns by itself' full_disk

# The large write may have made the sequencer look slow. If it is replaced during the call, the
# error rightly adds that the outcome is open, so look at the replicas too.
not_added() {
	gives 1 'add: .*d3 is not running' store add conf d3 -t 2 &&
		wait_for 20 store status conf && no shows '^d3 ' store status conf
}
check 'a replica that does not run cannot be added' not_added
check 'a mistyped name cannot be removed' gives 1 'it is no replica' store del conf c4
check 'a serving store cannot be forced' gives 1 'needs no force' store force conf a1
check 'other users cannot change the replicas' gives 1 'only root' \
	nsenter -n/run/netns/n1 -S 1000 -G 1000 gsock store del conf c3
replace() {
	serve d3 && wait_for 10 logs d3 'd3 is a spare' &&
		gives 0 a1,b2,c3,d3 store add conf d3 && gives 0 a1,b2,d3 store del conf c3 &&
		wait_for 10 replicated store status conf && kill_bg c3 a1 && gives 0 four kv get /k
}
check 'a replica is replaced by adding and removing' replace
umount $T/c3

kill_bg b2 d3
rm -r $T/d3
serve a1
serve d3
check 'an old and an empty disk wait, and status says for whom' \
	wait_for 10 gives 1 'b2 is absent; d3 is empty; 1 of 3.*force conf a1' store status conf
check 'a write is refused with that reason' gives 1 'b2 is absent' kv put /k lost --timeout 0.5
check 'an empty disk cannot be forced' gives 1 'its disk is empty' store force conf d3
force() {
	gives 0 'only the replica a1' store force conf a1 && store add conf d3 &&
		gives 0 four kv get /k
}
check 'the old disk is forced' force
serve b2
check 'a disk of the former store is fenced' ends b2 2 'forced without this disk'
sole_replica() {
	store del conf d3 && wait_for 10 gives 0 'hosts without a replica can take' store status conf
}
check 'status warns if the quorum depends on hosts without a replica' sole_replica
check 'it does not advise to give up votes that would still be expected' \
	no shows '0 votes' store status conf
check 'gsock status does not count the spare' \
	shows '1 of 1 replicas serve' nsenter -n/run/netns/n1 gsock status
kill_bg a1 d3
check 'it stays fenced' gives 2 'forced without this disk' store serve conf $T/b2 -n b2

example() {
	tickets serve "$T/t" t 2>/dev/null &
	pid[t]=$!
	[ "$1" != 1 ] || gsock store init tickets t || return
	gives 0 "^$1\$" tickets take && gsock store status tickets && kill_bg t
}
check 'the example gives out a ticket' example 1
check 'after a restart it gives out the next' example 2

link_cut 1
check 'a client says that its node has no quorum' \
	wait_for 20 gives 1 'the node has no quorum' kv get /k -t 0.5

finish
