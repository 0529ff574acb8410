#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# `make check-all T=arm64/cluster`: a cluster of two architectures. Guest a is an x86-64 with
# nodes 1 and 3, and guest b is an arm64 with node 2. Members on all nodes send throughout.
#
# Nodes 1 and 2 are partitioned from the majority in turn. Only these two have replicas of a
# state, so the node that returns must get the state from the other architecture. Finally the
# checker reads the members' histories, and gsock-decode a capture of the link. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
script=mixed lifetime=1800 reply_limit=600
# shellcheck source=selftests/vm/pair.sh
. selftests/vm/pair.sh

guest_of=([1]=a [2]=b [3]=a)
machine_of=([1]=x86_64 [2]=aarch64)

explain() { both explain; }

# node N FUNCTION ARGUMENT...: call "FUNCTION N ARGUMENT..." in the guest of node N.
node() { at "${guest_of[$1]}" "$2" "$1" "${@:3}"; }

boots_as() { reply "$1" && at "$1" uname -rm | grep " $2\$"; }

cluster() { both nodes_here && both together && both members_here; }

# exchange N M: messages of every kind pass between these nodes, in both directions.
exchange() { node "$1" receives_from "$2" && node "$2" receives_from "$1"; }

# The following steps use the nodes $donor and $isolated.
first_transfer() {
	both use_group "state$isolated" || return
	node "$donor" create_state && node "$isolated" start_replica replica 0 &&
		at "${guest_of[isolated]}" receives_state replica 1
}

partition() {
	node "$isolated" link_cut && node "$isolated" suspends &&
		node "$donor" forms_majority && node 3 forms_majority
}

majority_continues() { node "$donor" change_state && exchange "$donor" 3; }

heal() { node "$isolated" link_heal && both together; }

# Only change_state has sent to the replicas, so a replica that kept its state counts no message.
second_transfer() {
	local original copy

	at "${guest_of[isolated]}" receives_state replica 2 && node "$donor" stop_replicas || return
	original=$(at "${guest_of[donor]}" final_state) || return
	copy=$(at "${guest_of[isolated]}" final_state) || return
	echo "donor: $original; recipient: $copy"
	[[ $copy = "$original" && $copy != *' of 0' ]]
}

shut_down() { at a cat '/etc/gsock/keys/*.key' >"$tmp/key" && both exit 0; }

# With --write, the decoder fails on a plain datagram, as it does on one that is not authentic.
sealed() {
	says 0 ' DATA$' tools/decode/gsock_decode.py --summary --key "$tmp/key" \
		--write "$tmp/plain.pcap" "$tmp/link.pcap"
}

VMQEMU="-object filter-dump,id=capture,netdev=link,file=$tmp/link.pcap" \
	start_guest a 6.12 7001 7002 1 3
VMPROGRAMS='gsockctl chaos_member state_member' start_guest b arm64 7002 7001 2
check "guest a is an ${machine_of[1]}" verbosely boots_as a "${machine_of[1]}" || finish
check "guest b is an ${machine_of[2]}" verbosely boots_as b "${machine_of[2]}" || finish
check 'the three nodes form a cluster' cluster || finish
check 'total and safe messages, small and fragmented, cross both ways' exchange 1 2 || finish

for isolated in 1 2; do
	donor=$((3 - isolated))
	from=${machine_of[donor]} to=${machine_of[isolated]}

	check "$to: a new replica receives the state from $from" first_transfer || finish
	check "$to: a partition suspends node $isolated" partition || finish
	check "$to: the majority continues without it" majority_continues || finish
	check "$to: the node rejoins when the partition heals" heal || finish
	check "$to: its replica receives the changed state from $from" \
		verbosely second_transfer || finish
	check "$to: messages of every kind cross both ways again" exchange 1 2 || finish
done

check 'the last message of each member reaches all others' collect_history
check 'the checker finds no violation' verbosely build/checker "$tmp/history"
check 'both guests exit, and their kernel logs have no errors' shut_down
check 'every datagram between the guests is sealed with the key' verbosely sealed
finish
