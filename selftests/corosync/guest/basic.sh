#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock-corosync with Debian's libraries and tools, on three encrypted nodes.
# shellcheck source=selftests/corosync/guest/cluster.sh
. "${0%/*}/cluster.sh"
nobody=(/usr/bin/setpriv --reuid 65534 --regid 65534 --clear-groups)
cp /root/cs_* /root/corosync-* /usr/bin

# ---- the start ----

totem='config_version: 1'
configure 3
for i in 1 2 3; do power_on $i; done
spawn impostor 1 "${nobody[@]}" cs_hostile socket-name
wait_for 20 logged impostor listening
check 'the daemon names a user who has taken its socket' gives 1 'user 65534' on 1 gsock-corosync
kill_bg impostor
spawn squatter 1 "${nobody[@]}" gsockctl cat corosync -k
check 'a user takes the name of the group' wait_for 20 group_has 1 corosync 1
for i in 1 2 3; do start_daemon $i; done
check 'the daemons form a ring nevertheless' wait_for 60 ring_is 3 1 2 3 || finish
check 'a user cannot join their group' gives 1 'ermission' on 2 "${nobody[@]}" gsockctl cat corosync
check 'the group is encrypted' prints ' corosync .*secure' 2 group show
status_has_no_advice() { prints '^healthy' 2 status && no prints 'save|boot' 2 status; }
check 'gsockctl status does not advise saving their key' wait_for 20 status_has_no_advice
check 'a second daemon does not start' gives 1 'is Corosync running' on 1 gsock-corosync

# ---- libraries and tools ----

replicate() {
	local i
	for i in 1 2 3; do spawn "replica$i" "$i" cs_replicate 3; done
	for i in 1 2 3; do wait_for 60 exited "replica$i" || return; done
	logged replica1 '^600 messages' && cmp "$tmp"/replica{1,2} && cmp "$tmp"/replica{1,3}
}
check 'threads replicate their state in several groups' replicate

for i in 1 2 3; do spawn probe$i $i cs_probe app 500; done
check 'three clients are in one group' wait_for 20 logged probe1 'members 1 2 3'
check 'corosync-quorumtool' gives 0 'Quorate: +Yes.*Total votes: +3.* 2 +1 n2 \(local' \
	on 2 corosync-quorumtool -s
check 'corosync-cmapctl' says 0 '^nodelist.local_node_pos \(u32\) = 1$' on 2 corosync-cmapctl
check 'corosync-cpgtool' says 0 "${pid[probe3]}.* 3 \(10.0.0.3\)" on 2 corosync-cpgtool
check 'corosync-cfgtool' gives 0 '1:.connected.*2:.localhost.*3:.connected' on 2 corosync-cfgtool -s

# ---- hostile and slow clients ----

as_user() { on 1 "${nobody[@]}" corosync-cmapctl -g totem.version; }
check 'a user is refused' gives 1 CS_ERR_ACCESS as_user
spawn idle 1 "${nobody[@]}" cs_hostile idle
check 'and can open connections that say nothing' wait_for 20 logged idle connected
check 'which keep nobody else out' is_serving 1
kill_bg idle
on 1 corosync-cmapctl -s uidgid.gid.65534 u8 1
check 'uidgid admits the user' as_user
check 'bad requests get an error, or end the connection' on 1 cs_hostile requests
check 'a passed descriptor cannot block the daemon' on 1 cs_hostile descriptors
check 'slow requests do not keep another client waiting' on 1 cs_hostile slow
check 'a flood of reloads causes one' on 1 cs_hostile reloads
on 1 touch /run/victim
check 'corrupt shared memory harms only its client' on 1 "${nobody[@]}" cs_hostile memory
spawn greedy 1 "${nobody[@]}" cs_hostile connections
check 'a user gets a limited number of connections' wait_for 60 logged greedy '^64 connections'
check 'and root gets more' is_serving 1
kill_bg greedy
check 'a client that never reads is disconnected' on 1 cs_hostile never-read

kill -STOP "${pid[daemon2]}"
spawn flood 1 cs_hostile flood
check 'flow control stops a flood, and not the other clients' wait_for 15 logged flood throttled
kill -CONT "${pid[daemon2]}"
flood_ends() { wait_for 60 exited flood && wait "${pid[flood]}"; }
check 'all of it is delivered when the stopped daemon continues' flood_ends
check 'no node has left meanwhile' no logged probe1 nodedown

# ---- faults ----

split 1 && pause 1.2 && heal 1 && pause 3
check 'a short cut is not reported' no logged probe1 nodedown

split 1
check 'a node that is cut off loses the quorum' wait_for 30 last_is probe1 quorum 'no 1'
check 'the others go on' wait_for 30 last_is probe2 quorum 'yes 2 3'
check 'corosync-cfgtool shows the failed link' wait_for 20 \
	shows '1:.disconnected' on 2 corosync-cfgtool -s
heal 1
check 'the groups merge' wait_for 60 last_is probe1 'cpg members' '1 2 3 \+2:nodeup \+3:nodeup'

kill -STOP "${pid[daemon3]}"
check 'a daemon that hangs is evicted' wait_for 60 last_is probe2 quorum 'yes 1 2'
kill -CONT "${pid[daemon3]}"
check 'it learns of that, and returns' wait_for 60 last_is probe2 quorum 'yes 1 2 3'
kill "${pid[probe1]}"
check 'a client gets all its messages back' wait_for 20 logged probe1 'end: 0 lost, 0 out'

on 1 corosync-cfgtool -k 3 >/dev/null
check 'corosync-cfgtool -k ends a daemon' wait_for 20 exited daemon3
check 'its clients are disconnected' wait_for 20 logged probe3 disconnected
check 'it leaves no bearer' no prints 10.0.0.3 3 bearer show
check 'no record' no prints volatile 3 cluster show
check 'and no shared memory' gives 0 '^$' on 3 ls /dev/shm

# ---- reload ----

echo 'bad line' >>$conf
check 'a reload of a bad file fails' shows CS_ERR_INVALID_PARAM on 1 corosync-cfgtool -R
check 'and names the line' wait_for 20 logged daemon2 "corosync.conf:$(wc -l <$conf): expected"

KEYED=0 configure 3
check 'a reload cannot turn encryption off' shows CS_ERR_INVALID_PARAM on 1 corosync-cfgtool -R
check 'and says so' wait_for 20 logged daemon2 'whether to encrypt'

totem=${totem%1}2
timeouts=$'token: 1500\ntoken_coefficient: 0' configure 4
check 'a reload adds a node' on 1 corosync-cfgtool -R
boot 4
check 'which joins' wait_for 60 last_is probe2 quorum 'yes 1 2 4'
check 'and is expected' says 0 'Expected votes: +4' on 2 corosync-quorumtool -s
check 'also by the kernel' wait_for 20 prints '3 of 4 votes present' 2 status
check 'which has the new token time' wait_for 20 prints '"detect_ms": ?3300' 2 -j node show

sed -i 's/config_version: 2/config_version: 1/' $conf
start_daemon 3
check 'a node with an older file exits' wait_for 60 exited daemon3
check 'and says why' logged daemon3 'higher config_version'

check 'corosync-cfgtool -H ends a daemon' on 4 corosync-cfgtool -H --force
check 'with success' wait "${pid[daemon4]}"
check 'two of four nodes have no quorum' wait_for 60 last_is probe2 quorum 'no 2'

# ---- from one node to two and back, with two links ----

cluster_down
totem=
# This cluster is plain, for the advice to turn on encryption.
KEYED=0
links() { node_1='ring1_addr: fd00::1' node_2='ring1_addr: fd00::2' "$@"; }
has_quorum() { shows 'Quorate: +Yes' on 1 corosync-quorumtool -s; }
links cluster_up 1
check 'a single node has the quorum' wait_for 20 has_quorum
links configure 2
check 'it can get a second' on 1 corosync-cfgtool -R
boot 2
check 'which joins' wait_for 60 ring_is 2 1 2
check 'on both links' wait_for 20 \
	gives 0 'LINK: 0 .* connected.*LINK: 1 .*fd00::2. enabled connected' on 1 corosync-cfgtool -n
check 'gsockctl status names the file that turns on encryption' \
	wait_for 20 prints 'not encrypted: .* corosync.conf' 1 status
kill "${pid[daemon2]}"
wait_for 20 exited daemon2
links configure 1
check 'a reload removes it again' on 1 corosync-cfgtool -R
check 'and the first has the quorum alone' wait_for 20 has_quorum

# ---- a log that is blocked ----

kill "${pid[daemon1]}"
wait_for 20 exited daemon1
mkfifo "$tmp/unread1"
exec {unread}<>"$tmp/unread1"
head -c 65536 /dev/zero >&$unread
spawn unread1 1 gsock-corosync
serves() { wait_for 3 on 1 timeout 5 corosync-cmapctl -g totem.version; }
check 'a daemon whose log is blocked serves its clients' serves
kill "${pid[unread1]}"
check 'and can exit' wait_for 20 exited unread1

# ---- reloads in a minority of two nodes ----

cluster_down
configure 5
boot 1 2
wait_for 20 gives 0 'nodeid: +2:\s+connected' on 1 corosync-cfgtool -s
wait_for 20 is_serving 2
reload_both() { on 1 corosync-cfgtool -R && on 2 corosync-cfgtool -R; }
never_quorate() { pause 1 && ! grep 'has the quorum' "$tmp"/daemon[12]; }

sed -i '/^nodeid:/a quorum_votes: 3' $conf
check 'a minority reloads a file that triples all votes' reload_both
check 'and has no quorum for a moment either' never_quorate

quorum=$'two_node: 1\nwait_for_all: 0' configure 2
check 'it refuses a file that would give each node a quorum' \
	shows CS_ERR_INVALID_PARAM on 1 corosync-cfgtool -R
check 'and names the remedy' wait_for 20 logged daemon1 'first run corosync-quorumtool -e 6'
on 1 corosync-quorumtool -e 6
check 'which forms a ring' wait_for 60 ring_is 2 1 2
check 'that accepts the file' on 1 corosync-cfgtool -R
check 'with its votes' wait_for 20 \
	gives 0 'Expected votes: +2.*2Node Quorate' on 2 corosync-quorumtool -s

# ---- a node that /etc/gsock.conf configures ----

cluster_down
KEYED=1
configure 2
printf '%s\n' 'bearer add self' 'peer add 10.0.0.1' 'peer add 10.0.0.9' \
	"key use $(cluster_key)" >/etc/gsock.conf
power_on 1 && power_on 2 && on 1 gsockctl restore
check 'the two files must have the same nodes' gives 1 'node 2 .* is not a peer' on 1 gsock-corosync
on 1 gsockctl restore /dev/null
sed -i 's/10.0.0.9$/10.0.0.2/' /etc/gsock.conf
for i in 1 2; do on $i gsockctl restore; done
spawn squatter 2 "${nobody[@]}" cs_hostile group-name
check 'a user keeps a state in the group, on a host without the rule' wait_for 20 group_has 1 corosync 1
start_daemon 1
check 'the daemon of another host takes the name' wait_for 20 prints corosync/2 1 -j group show corosync
kill_bg squatter
start_daemon 2
check 'then the daemons use the node as it is' wait_for 60 ring_is 2 1 2
on 1 gsockctl restore
check 'a reload of gsock.conf keeps their rule' prints '^corosync +gsock-corosync' 1 access show
kill "${pid[daemon1]}"
check 'SIGTERM ends a daemon' wait "${pid[daemon1]}"
check 'and leaves that node configured' view_is 1 2

power_off 1 2
power_on 2 && on 2 gsockctl restore
start_daemon 2
wait_for 20 is_serving 2
check 'without its quorum, the expected votes cannot be set' \
	shows CS_ERR_NOT_SUPPORTED on 2 corosync-quorumtool -e 1
check 'nor the votes' shows CS_ERR_NOT_SUPPORTED on 2 corosync-quorumtool -v 2 -n 2
configure_nodes 2
check 'nor can a reload remove a node' shows CS_ERR_INVALID_PARAM on 2 corosync-cfgtool -R
on 2 gsockctl restore /dev/null
sed -i 's/^peer add 10.0.0.1$/node set bootstrap-expect 1/' /etc/gsock.conf
on 2 gsockctl restore
wait_for 20 view_is 1 2
check 'until the cluster record lacks it' on 2 corosync-cfgtool -R
check 'which gives the quorum' wait_for 20 shows 'Quorate: +Yes' on 2 corosync-quorumtool -s

cluster_down
rm /etc/gsock.conf
check 'the kernel log is clean' kernel_log_clean
finish
