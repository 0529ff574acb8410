# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Pacemaker with two_node. A delay before n1 is fenced lets that node win a race.
# shellcheck source=selftests/corosync/guest/pacemaker_lib.sh
. "$here/pacemaker_lib.sh"
quorum='two_node: 1' fencing_delay='n1:5s'

expect cluster_up 2
expect pacemaker_up 1 2
event 1 'the start'

power_off 1
event 2 'n1 dies'
expect return_to_cluster 1
event 1 'n1 returns'

# Now n2 is the senior node, which notices first.
split 2
expect wait_for 120 has_fenced 2
observe 15
report 'a cut, at which both try to fence'

expect boot_apart 2
expect start_pacemaker 2
observe 45
report 'n2 boots behind the cut'

heal 2
expect all_online 1 2
report 'the cut heals'
