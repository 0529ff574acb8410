#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# /sys/class/group on a cluster with default settings: what root sees of the node and of a
# private group through a partition, and that other users cannot learn the group's name.
# shellcheck disable=SC2016 # The inner shells expand their own variables.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

class=/sys/class/group
user=(setpriv --reuid 1002 --regid 1002 --clear-groups)
explain() { in_node 1 sh -c "cd $class && grep . node/* node/nodes/* node/record/* node/host*/* group*/*" 2>&1; }

# reads N FILES VALUES: succeed if the FILES, which may be patterns, have these VALUES on node N.
reads() {
	local values
	values=$(in_node "$1" sh -c "cd $class && cat $2") && [ "${values//$'\n'/ }" = "$3" ]
}

DETECT_MS=1200 check 'three nodes form a cluster' nodes_up 3
check 'the node has its id, its state and a quorum' \
	wait_for 10 reads 1 'node/id node/state node/quorate' '1 normal 1'
check 'each node of the view has a file with its host name' \
	wait_for 10 reads 1 'node/nodes/1 node/nodes/2 node/nodes/3' 'n1 n2 n3'

check 'the record has the hosts, their votes and the detection time' wait_for 10 reads 1 \
	'node/record/hosts node/record/votes node/record/detect_ms node/host*/votes' \
	"3 3 $((1200 * scale)) 1 1 1"
host_names() { in_node 1 "${user[@]}" sh -c "sort $class/node/host*/name" | xargs echo; }
check 'any user can read the names of these hosts' says 0 '^n1 n2 n3$' host_names
cluster_id=$(in_node 2 cat $class/node/record/cluster_id)
same_cluster() { ((0x$cluster_id)) && reads 1 node/record/cluster_id "$cluster_id"; }
check 'the nodes have the same cluster id' same_cluster

for n in 1 2 3; do
	launch "member$n" "$tmp/member$n" /bin/nsenter "-n/run/netns/n$n" gsockctl cat -k secret
done
check 'root sees the name and the members of a group with the default mode' \
	wait_for 10 reads 1 'group0/name group0/members group0/local_members' 'secret 3 1'
same_view() { grep "^view $(in_node 1 cat "$class"/group0/view_id): 3" "$tmp/member1"; }
check 'and the view that its member has' wait_for 10 same_view

# ---- other users ----

# search COMMAND...: behind COMMAND on node 1, print all paths, links and files of the class.
search() {
	in_node 1 "$@" sh -c 'ls -lR $0 $1; cat $1/*/*' "$class" /sys/devices/virtual/group 2>&1
}
finds_name() { search "$@" | grep secret; }
finds_no_name() {
	search "$@" >"$tmp/found"
	grep 'group0/name.*Permission denied' "$tmp/found" && ! grep secret "$tmp/found"
}
reads_nothing() {
	! in_node 1 "${user[@]}" sh -c "cat $class/group0/*" 2>/dev/null | grep .
}

check 'a search by root finds the name' finds_name
check 'the same search by another user does not' finds_no_name "${user[@]}"
check 'nor does one by the root of a user namespace' finds_no_name "${user[@]}" unshare -Ur
check 'the user can read no value of the group' reads_nothing
check "the user can read the node's state" says 0 normal in_node 1 "${user[@]}" cat $class/node/state

ctl 2 group set secret mode 644
check 'with the mode 0644, the user finds the name' wait_for 10 finds_name "${user[@]}"

mkfifo -m 666 "$tmp/go"
exec 4<>"$tmp/go"
launch reader "$tmp/reader" in_node 1 "${user[@]}" \
	sh -c 'exec <$0 && echo opened && read -r go <&4 && cat' $class/group0/members
check 'the user opens a file' wait_for 10 grep opened "$tmp/reader"
ctl 2 group set secret mode 600
check 'the mode 0600 hides the name again' wait_for 10 finds_no_name "${user[@]}"
echo >&4
check 'and revokes the open file' wait_for 10 grep 'No such device' "$tmp/reader"

own_namespace() {
	userns_sockets 1
	launch own "$tmp/own" "${user[@]}" unshare -Urnm sh -c 'mount -t sysfs sysfs /sys &&
		gsockctl node set id 1 && supply_record 1 && gsockctl node set standalone on &&
		{ gsockctl cat -k mine >/dev/null & } &&
		for i in $(seq $1); do grep -H . $0/*/name && break; sleep 1; done; kill $!
		grep -H . $0/node/record/hosts $0/node/host0/votes' \
		"$class" $((10 * scale))
	wait "${pid[own]}"
	grep group0/name:mine "$tmp/own" && ! grep secret "$tmp/own"
}
check_in_guest "the root of a user namespace sees the private groups of its own node" own_namespace
no_host_directory() { grep record/hosts:1 "$tmp/own" && ! grep host0/votes:1 "$tmp/own"; }
check_in_guest 'its record gets no directories, which would not be charged' no_host_directory

# ---- a partition ----

link_cut 1
check 'a node that is cut off is suspended, and has no quorum' \
	wait_for 10 reads 1 'node/state node/quorate' 'suspended 0'
check 'it still shows its group' reads 1 'group0/name group0/local_members' 'secret 1'
check 'but does not claim to know the members' says 1 'severed' in_node 1 cat $class/group0/members
check 'the majority has a quorum, two nodes and two members' \
	wait_for 10 reads 2 'node/state node/quorate node/nodes/* group0/members' 'normal 1 n2 n3 2'

link_heal 1
for n in 1 2; do
	check "after the healing, node $n has three nodes and three members" wait_for 40 \
		reads $n 'node/state node/quorate node/nodes/* group0/members' 'normal 1 n1 n2 n3 3'
done

# ---- access rules, and the end of the group ----

ctl 2 group set secret mode 644
check 'the group is public again' wait_for 10 finds_name "${user[@]}"
ctl 1 access add secret
check 'an access rule hides its name' wait_for 10 finds_no_name "${user[@]}"
check 'but not from root' wait_for 10 reads 1 'group0/name group0/local_members' 'secret 1'

kill_bg member1
check 'the directory ends with the last local socket' wait_for 10 in_node 1 test ! -e $class/group0
launch member1 "$tmp/member1" on 1 gsockctl cat -k other
check 'the next group gets a new number' wait_for 10 reads 1 group1/name other

# The node learns of no later change of mode for a socket that is evicted but still open.
launch evicted "$tmp/evicted" ip netns exec n1 "${user[@]}" gsockctl cat -k theirs
check "root sees another user's group" wait_for 10 reads 1 group2/name theirs
kill -STOP "${pid[evicted]}"
ctl 1 access add theirs
check 'an evicted socket keeps no directory' wait_for 10 in_node 1 test ! -e $class/group2

check 'a host is removed from the record' ctl 1 cluster remove n3
check 'its directory ends' wait_for 10 reads 1 'node/record/hosts node/host*/votes' '2 1 1'
check 'the kernel log is clean' kernel_log_clean
finish
