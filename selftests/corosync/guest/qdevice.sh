#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Two nodes with Debian's corosync-qdevice, and corosync-qnetd on a third host.
POLL_MS=1000
# shellcheck source=selftests/corosync/guest/cluster.sh
. "${0%/*}/cluster.sh"

# route add|del: cut or repair only the link between the two nodes.
route() { ip -n n1 route "$1" blackhole 10.0.0.2 && ip -n n2 route "$1" blackhole 10.0.0.1; }

has_vote() { shows 'Total votes: +3' on "$1" corosync-quorumtool -s; }
together() { last_is probe1 quorum 'yes 1 2' && last_is probe2 quorum 'yes 1 2'; }
# wins WINNER LOSER
wins() { last_is "probe$1" quorum "yes $1" && last_is "probe$2" quorum "no $2"; }

# Succeed unless both nodes have had the quorum alone since they were last together.
never_both() {
	sort -n "$tmp"/probe[12] | awk '$2 != "quorum" || $3 == "nodes" { next }
		NF == 5 { alone[1] = alone[2] = 0 }
		NF == 4 { alone[$4] = $3 == "yes" }
		alone[1] && alone[2] { exit 1 }'
}

power_on 9 && on 9 mkdir /var/run/corosync-qnetd
spawn qnetd9 9 corosync-qnetd -f -s off -c off
quorum=$'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.0.9\ntls: off\nalgorithm: ffsplit\n}\n}'
check 'two nodes form a ring' cluster_up 2
for i in 1 2; do
	on $i mkdir /var/run/corosync-qdevice
	spawn qdevice$i $i corosync-qdevice -f
	spawn probe$i $i cs_probe app
done
explain() { tail -n 8 "$tmp"/{daemon,probe,qdevice,qnetd}?; }
for i in 1 2; do poll=2 check "the device votes on n$i" wait_for 20 has_vote $i; done
[ $fails = 0 ] || finish

route add
check 'without their link, the lower node has the quorum' wait_for 90 wins 1 2
route del
check 'they merge' wait_for 90 together

split 1
check 'if that node is cut off from all, the other has it' wait_for 90 wins 2 1
heal 1
check 'they merge again' wait_for 90 together
check 'they never had it both' never_both
cluster_down
finish
