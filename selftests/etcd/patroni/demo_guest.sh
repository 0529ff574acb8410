#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The part of `make demo-patroni` that runs in the guest.
# shellcheck source=selftests/etcd/patroni/hosts.sh
. /root/patroni/hosts.sh

or_stop() {
	"$@" >"$dir/output" && return
	echo "This has failed: $*"
	cat "$dir/output"
	explain
	exit 1
}

list() {
	printf '\ndb2# patronictl list\n'
	on 2 "${debian[@]}" patronictl -c /etc/patroni/db2.yml list || exit
	echo
}

echo 'Three hosts start a store, and gateways with mutual TLS.'
or_stop gateways_up
echo 'db1 starts Patroni, which creates a PostgreSQL database.'
or_stop primary_up
echo 'db2 and db3 start Patroni, which copies that database.'
or_stop standbys_up
echo 'On each host, a client tries to write five times a second.'
or_stop probe_up
# The standbys report to the store only every ten seconds.
pause 10
list

echo '... db1 is cut off ...'
cut=$EPOCHREALTIME
link_cut 1
or_stop wait_for 60 no accepts 1
echo "db1: $(grep -m 1 -o 'store conf is unavailable.*' "$dir/gateway1")"
echo "db1: $(grep -m 1 -io 'demoting self.*' "$dir/patroni1")"
or_stop wait_for 120 standby_took_over
echo "db$primary: $(grep -m 1 -o 'promoted self.*' "$dir/patroni$primary")"

echo '... db1 is connected again ...'
link_heal 1
or_stop old_primary_streams
pause 10
list

echo 'The clients have seen this, with the times counted from the cut:'
check_writes "$cut" || exit
echo 'Two primaries never accepted writes at once.'
