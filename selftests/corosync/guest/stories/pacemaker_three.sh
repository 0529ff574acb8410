# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Pacemaker on three nodes, which also run a store of gsock(1) under load.
# shellcheck source=selftests/corosync/guest/pacemaker_lib.sh
. "$here/pacemaker_lib.sh"

# The store needs the kernel's node under Corosync too.
printf '%s\n' 'node set detect 6600ms' 'bearer add self' 'peer add 10.0.0.'{1,2,3} \
	"key use $(cluster_key)" >/etc/gsock.conf
trap 'cluster_down; rm /etc/gsock.conf' EXIT

start_programs() {
	on "$1" gsockctl restore || return
	spawn "store$1" "$1" gsock store serve conf /var/lib/conf
	start_daemon "$1"
}

# The writer prints each key whose write was acknowledged.
start_writer() {
	# shellcheck disable=SC2016
	spawn writer3 3 bash -c 'for ((i = 1; ; i++)); do
		gsock kv put conf "/key/$i" value >/dev/null 2>&1 && echo "/key/$i"
		read -rt 1 <>/tmp/sleep.fifo
	done'
}
has_written() { [ "$(wc -l <"$tmp/writer3")" -gt "$1" ]; }
writes_go_on() { wait_for 60 has_written "$(wc -l <"$tmp/writer3")"; }
all_are_stored() {
	sort "$tmp/writer3" >"$tmp/written"
	on 2 gsock kv list conf /key/ | awk '{ print $1 }' | sort | comm -13 - "$tmp/written" | no grep .
}

expect cluster_up 3
expect wait_for 60 on 1 gsock store init conf n1,n2,n3
start_writer
expect pacemaker_up 1 2 3
event 1 'the start'

for fault in 'kill_bg daemon1' 'split 1'; do
	# shellcheck disable=SC2086
	expect $fault
	event 2 "$fault"
	expect writes_go_on
	expect return_to_cluster 1
	event 1 'n1 returns'
done

signal STOP daemon1
observe 12
! is_on 1 || signal CONT daemon1
observe 30
report 'the daemon of n1 stops for 12 s'

expect writes_go_on
expect all_are_stored
echo 'the store has every write that it has acknowledged'
