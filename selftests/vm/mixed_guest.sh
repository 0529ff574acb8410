#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# mixed_guest.sh NODE...: the guest side of mixed.sh, which creates these nodes.
set -u
# The guests run in real time, perhaps on a busy host. TIMESCALE slows the members down, and
# multiplies the deadlines and the detection time, which thus is 10 s.
export TIMESCALE=4 POLL_MS=1000
detect_ms=2500
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/net/lib/two_guests.sh
. /selftests/net/lib/two_guests.sh
groups=red
orders='total safe'
state_bytes=1000000

explain() {
	local i
	for i in "${here[@]}"; do ctl "$i" node show; done
	grep -s '' "$dir/errors" "$dir"/*.state
}

suspends() { wait_for 60 prints '"state": *"suspended"' "$1" -j node show; }
forms_majority() { wait_for 60 view_is "$1" 2; }

# ---- messages ----

members_here() {
	local i
	for i in "${here[@]}"; do
		seed=$((VMSEED + i))
		member_start "$i"
	done
}

# has_every_kind N SENDER: succeed if node N has delivered four kinds of intact multicast from
# node SENDER in its current epoch: total and safe, each both small and larger than the MTU.
has_every_kind() {
	grep -hE "\"from\":\"$2:[^,]*,\"view\":\"$(epoch "$1")\..*\"ok\":true}" "$dir/n$1"-*.log |
		sed -E 's/.*"order":"([a-z]+)".*"len":([0-9]+).*/\1 \2/' | awk '
			$2 < 200 { small[$1] = 1 }
			$2 > 1500 { large[$1] = 1 }
			END { exit !(small["total"] && small["safe"] && large["total"] && large["safe"]) }'
}

receives_from() { wait_for 90 has_every_kind "$@"; }

# ---- the state ----

# use_group NAME: select the group of the replicas that start from now on.
use_group() { state_group=$1; }

# start_replica N NAME MESSAGES: start a replica on node N that sends this many updates.
start_replica() {
	{ on "$1" state_member "$state_group" "$state_bytes" "$3" & } >"$dir/$2.state" 2>&1
}

# receives_state NAME COUNT: wait until this replica has verified COUNT complete transfers.
receives_state() { wait_for 60 has_received "$@"; }
has_received() { [ "$(grep -c "^received $state_bytes\$" "$dir/$1.state")" -ge "$2" ]; }

create_state() {
	start_replica "$1" replica 0
	wait_for 60 grep -q initialized "$dir/replica.state"
}

change_state() {
	start_replica "$1" writer 20
	receives_state writer 1
}

stop_replicas() { on "$1" state_member "$state_group" 0 0 stop; }

# Print the checksum and the number of the updates in the state of the stopped replica.
final_state() {
	wait_for 60 grep -q '^sum' "$dir/replica.state" && grep '^sum' "$dir/replica.state"
}

serve_host
