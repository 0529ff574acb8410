#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A cluster as "cluster init" makes it, against a local user and a host without the key.
# check: VMFILES=tools/packaging
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/lib/hosts.sh"

# The third host is down, so the others listen for beacons.
start() {
	local i
	for i in 1 2; do install_host $i && power_on $i && dns $i || return; done
	on 1 gsockctl cluster init 10.0.0.{1,2,3} >/dev/null && cp -a "$dir"/1/etc/gsock* "$dir/2/etc" &&
		on 1 systemctl enable --now gsock && on 2 systemctl enable --now gsock &&
		wait_for 20 gives 1 '2 of 3 votes' on 1 gsockctl status
}
check 'two of three hosts start' start

# ---- the names of the units ----

squat() { on 2 /usr/bin/setpriv --reuid 65534 gsockctl cat "$1" </dev/null; }
check 'a user can have a free name' squat free
for name in store:a register:a register-config:a lock:failover.a; do
	check "but not $name" gives 1 '[Pp]ermission denied' squat $name
done

# ---- beacons ----

occupy_port() {
	/bin/nsenter -n/run/netns/n1 -S 1002 -G 1002 hold_port 7016 >"$dir/port" &
	pid[port]=$!
	wait_for 10 grep bound "$dir/port"
}
check 'a user occupies the port of the beacons, which must not keep them out' occupy_port

link_up 4
check 'a unicast beacon, which could come from anywhere, draws no challenge' \
	gives 0 '^0$' in_node 4 forge_beacons 10.0.0.4 10.0.0.1

# The kernel has 32 candidates, and needs some of them for the peers that move.
on 2 systemctl stop gsock-retry
check 'beacons on the link take at most half of the candidates' \
	gives 0 '^([1-9]|1[0-6])$' in_node 4 forge_beacons 10.0.0.4 224.0.0.1

kill_bg port
power_off 1 2
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
