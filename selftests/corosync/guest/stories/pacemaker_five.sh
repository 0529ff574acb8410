# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Pacemaker on four nodes. A reload adds a fifth, two are cut off, and a reload removes one.
# shellcheck source=selftests/corosync/guest/pacemaker_lib.sh
. "$here/pacemaker_lib.sh"

# reload NODES
reload() { configure "$1" && on 2 corosync-cfgtool -R; }
show_votes() { on 2 corosync-quorumtool -s | grep -E '^(Expected|Total) votes' | tr -s ' '; }

expect cluster_up 4

# A new coordinator does not fence a lost node that ran no resource, such as n5. So the
# coordinator must survive the cut: n2 elects itself before the others start.
expect start_pacemaker 2
pause 25
expect all_online 2
for i in 1 3 4; do expect start_pacemaker $i; done
expect all_online 1 2 3 4
expect add_resources
event 1 'the start'

expect reload 5
expect boot 5
expect start_pacemaker 5
expect all_online 1 2 3 4 5
report 'n5 is added'
show_votes

split 1 5
expect wait_for 120 has_fenced 5
event 2 'n1 and n5 are cut off'
show_votes

expect reload 4
expect on 2 crm_node --force --remove n5
poll=3 expect wait_for 120 monitor_shows 2 '4 nodes configured'
report 'n5 is removed'
show_votes
