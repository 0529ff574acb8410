#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# make demo-pacemaker: a resource fails over, with Debian's Pacemaker on gsock-corosync.
# shellcheck source=selftests/corosync/guest/cluster.sh
. "${0%/*}/cluster.sh"
# shellcheck source=selftests/corosync/guest/pacemaker_lib.sh
. "${0%/*}/pacemaker_lib.sh"

# show N COMMAND...
show() {
	printf '\nn%s# %s\n' "$1" "${*:2}"
	on "$@" | grep -v '^$\|Last \|configured$'
}

or_stop() { "$@" >/dev/null || { echo "This has failed: $*" && explain && exit 1; }; }

echo 'Three hosts start gsock-corosync and Pacemaker.'
or_stop cluster_up 3
or_stop pacemaker_up 1 2 3
or_stop wait_for 120 monitor_shows 2 'service.*Started n1'
show 2 gsockctl member show corosync
show 2 crm_mon -1

printf '\n... n1 loses its power ...\n'
began=$SECONDS
power_off 1
or_stop moves_to 2
echo "After $((SECONDS - began)) s, Pacemaker has fenced ${fenced[*]} and has moved the resource."
or_stop wait_for 120 monitor_shows 2 'service.*Started n2'
show 2 crm_mon -1
cluster_down
