#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A cluster as "cluster init" makes it, against a local user.
# check: VMFILES=tools/packaging
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"

start() {
	local i
	for i in 1 2 3; do install_host "$i" && power_on "$i" && dns "$i" || return; done
	on 1 gsockctl cluster init 10.0.0.{1,2,3} >/dev/null || return
	for i in 2 3; do cp -a "$dir"/1/etc/gsock* "$dir/$i/etc"; done
	for i in 1 2 3; do on "$i" systemctl enable --now gsock || return; done
	wait_for 20 gives 0 '3 of 3 votes' on 1 gsockctl status
}
check 'three hosts start' start

squat() { on 2 /usr/bin/setpriv --reuid 65534 gsockctl cat "$1" </dev/null; }
check 'a user can have a free name' squat free
for name in store:a register:a register-config:a lock:failover.a; do
	check "but not $name" gives 1 '[Pp]ermission denied' squat $name
done
check 'nor can a user change the hosts' \
	gives 1 'CAP_NET_ADMIN|root' on 2 /usr/bin/setpriv --reuid 65534 gsockctl cluster set detect 5s

power_off 1 2 3
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
