# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Two nodes with corosync-qdevice, and corosync-qnetd on a third host.
poll=1
explain() { tail -n 8 "$tmp"/{daemon,probe,qdevice,qnetd}?; }

# route add|del: cut or repair only the link between the two nodes.
route() { ip -n n1 route "$1" blackhole 10.0.0.2 && ip -n n2 route "$1" blackhole 10.0.0.1; }

has_vote() { shows 'Total votes: +3' on "$1" corosync-quorumtool -s; }
together() { last_is probe1 quorum 'yes 1 2' && last_is probe2 quorum 'yes 1 2'; }
apart() { last_is probe1 quorum '(yes|no) 1' && last_is probe2 quorum '(yes|no) 2'; }
one_wins() { apart && states 1 2 | grep -q 'quorum yes'; }

# change CONDITION COMMAND...
change() {
	echo "${*:2}"
	expect "${@:2}"
	expect wait_for 90 "$1"
	settle
	states 1 2
}

# Succeed unless both nodes have had the quorum alone since they were last together.
never_both() {
	sort -n "$tmp"/probe[12] | awk '$2 != "quorum" || $3 == "nodes" { next }
		NF == 5 { alone[1] = alone[2] = 0 }
		NF == 4 { alone[$4] = $3 == "yes" }
		alone[1] && alone[2] { exit 1 }'
}

expect power_on 9
on 9 mkdir /var/run/corosync-qnetd
spawn qnetd9 9 corosync-qnetd -f -s off -c off
quorum=$'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.0.9\ntls: off\nalgorithm: ffsplit\n}\n}'
expect cluster_up 2
for i in 1 2; do
	on $i mkdir /var/run/corosync-qdevice
	spawn qdevice$i $i corosync-qdevice -f
	spawn probe$i $i cs_probe app
done
for i in 1 2; do poll=2 expect wait_for 20 has_vote $i; done

change one_wins route add
change together route del
change one_wins split 1
change together heal 1
expect never_both
echo 'they never had the quorum both'
