#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Each common fault is made, and gsockctl status has to name it: on the node
# where it is, and on another one. Prints TAP.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
dir=$(mktemp -d)

# status N: the exit status of gsockctl status in node N. Its output is kept.
status() { in_node "$1" gsockctl status >"$dir/$1" 2>&1; }

# told N EXIT PATTERN: status in node N ends with EXIT, and a line before the
# first empty one matches PATTERN.
status_is() {
	status "$1"
	[ $? = "$2" ] && sed '/^$/q' "$dir/$1" | grep -qE -- "$3"
}
explain() { tail -n 20 "$dir"/[0-9]*; }
# prints PATTERN N WORDS...: gsockctl, in node N, prints a line that matches.
prints() {
	in_node "$2" gsockctl "${@:3}" 2>&1 | tee /dev/stderr |
		grep -qE -- "$1"
}

# says N EXIT PATTERN: told, as soon as it is so.
await_status() { wait_for 20 status_is "$@"; }

healthy() {
	nodes_up 3 && await_status 1 0 '^healthy: 3 of 3 votes present, 2 needed$' &&
		await_status 3 0 '^healthy: '
}

# complete_line TEXT WORDS: in node 1, these words complete the text.
complete_line() {
	# shellcheck disable=SC2016
	in_node 1 bash -c '. gsockctl.bash; COMP_LINE=$1 COMP_POINT=${#1}
		_gsockctl; echo "${COMPREPLY[*]}"' - "$1" | tee /dev/stderr |
		grep -qx -- "$2"
}

check 'three nodes are well' healthy
check 'completion knows the names of hosts' \
	complete_line 'gsockctl why n' 'n1 n2 n3'

# ---- wrong cluster name ----

in_node 3 gsockctl node set cluster tset
check 'a wrong cluster name is named on the node that has it' \
	await_status 3 2 "different cluster name at 10.0.0.1: test, and tset here: "
check 'it is told of each node with the other name' \
	await_status 3 2 "different cluster name at 10.0.0.2: test"
check 'a wrong cluster name is named on another node' \
	await_status 1 1 "different cluster name at 10.0.0.3: tset: .* cluster test there"
in_node 3 gsockctl node set cluster production
check 'of a long name the beginning is shown' await_status 1 1 '10.0.0.3: pro[.]{3}: '
in_node 3 gsockctl node set cluster test
check 'all is well with the right name' await_status 1 0 '^healthy: 3 of 3'
link_cut 3
ip -n n3 addr del 10.0.0.3/24 dev eth0
check 'an address that went with its link is no reason to delete the bearer' \
	await_status 3 2 'address 10.0.0.3 was removed from this host: check its link'
no_stale_advice() { ! grep "bearer del\|different cluster name" "$dir/3"; }
check 'nor is a name told that was corrected just now' no_stale_advice
ip -n n3 addr add 10.0.0.3/24 dev eth0
link_heal 3
check 'all is well when link and address are back' await_status 1 0 '^healthy: 3 of 3'

# ---- settings that differ ----

in_node 3 gsockctl node set expected-votes 5
check 'a node that expects more votes is named on another node' \
	await_status 1 1 '^  node 3 on n3 expects 5 votes, this one 3: set the same '
check 'a node that expects fewer votes is named on the one that expects more' \
	await_status 3 1 '^  node 1 on n1 expects 3 votes, this one 5: set the same '
none_missing() { ! grep -q 'is missing' "$dir"/[13]; }
check 'no node is said to be missing' none_missing
in_node 3 gsockctl node set expected-votes 3 partition none
check 'a node that expects no votes is named on another node' \
	await_status 1 1 '^  node 3 on n3 expects no votes, this one 3: .* partition '
check 'a node that expects votes is named on the one that expects none' \
	await_status 3 1 '^  node 1 on n1 expects 3 votes, this one none: .* partition '
in_node 3 gsockctl node set partition primary
check 'all is well with the same settings' await_status 3 0 '^healthy: 3 of 3'

set_expected_votes() { for i in 1 2 3; do in_node $i gsockctl node set expected-votes "$1"; done; }
# Nodes that are told no number count their peers.
set_expected_votes 0
check 'all is well where nodes count their peers' await_status 1 0 '^healthy: 3 of 3'
in_node 3 gsockctl peer add 10.0.0.4
check 'a node that counts more peers is named where votes are missing' \
	await_status 1 1 '^  node 3 on n3 expects 4 votes, this one 3: set the same peers'
check 'a node that gets its peers misses the new one' \
	await_status 3 1 '10.0.0.4 was never seen'
no_vote_mismatch() { ! grep 'expects' "$dir/3"; }
check 'and does not blame those that do not have it yet' no_vote_mismatch
in_node 3 gsockctl peer del 10.0.0.4
set_expected_votes 3
check 'all is well with a number again' await_status 1 0 '^healthy: 3 of 3'

# ---- a firewall drops the port on one node ----

# drop N PROTOCOL [egress]: node N gets no packets for port 7018, or sends none, until
# its qdisc is deleted.
block_port() {
	tc -n "n$1" qdisc add dev eth0 clsact
	tc -n "n$1" filter add dev eth0 "${3:-ingress}" protocol ip flower \
		ip_proto "$2" dst_port 7018 action drop
}
# restart_closed WORDS...: node 3 stops, and starts again behind a closed port.
restart_blocked() {
	in_node 3 gsockctl bearer del 10.0.0.3
	wait_for 20 all_in_view 2 1 2
	block_port 3 udp
	in_node 3 gsockctl bearer add 10.0.0.3 "$@"
}
no_reply='^  10.0.0.3 sends, but does not reply: check that UDP port 7018 is open there'

block_port 3 udp
check 'a closed port is named on another node' \
	await_status 1 1 '10.0.0.3 does not receive from this node: check that UDP port 7018 is open there'
check 'a closed port is named on the node that has it' \
	await_status 3 2 'all 2 peers are down: .* UDP port 7018 is open on this host'
check 'status says that there is no quorum, and how many votes it needs' \
	await_status 3 2 '^no quorum: 1 of 3 votes present, 2 needed$'
check 'its view is shown as the last one' prints '^last view ' 3 status
check 'why has the evidence for a node that was lost' \
	prints '^node 3 on n3, .* ago: lost: ' 1 why n3
tc -n n3 qdisc del dev eth0 clsact
check 'all is well when the port is open' await_status 3 0 '^healthy: 3 of 3'
logged() { dmesg | grep -q "gsock: $1"; }
check 'the log tells of the node that was lost' \
	logged 'node 1: lost node 3 on host n3: '
check 'the log tells that a node was suspended' \
	logged 'node 3: suspended: no quorum'
check 'the log tells that it was resumed' logged 'node 3: resumed'

link_cut 3
cat_reports_wait() {
	in_node 3 timeout 5 gsockctl cat chat </dev/null 2>&1 |
		grep 'still waiting to join the group'
}
check 'cat says why nothing comes where there is no quorum' \
	wait_for 20 cat_reports_wait
check 'a node that is silent is named' \
	await_status 1 1 'node 3 on n3 at 10.0.0.3 has been silent for .* gsockctl why 3'
check 'why says for how long it was silent, and what is allowed' \
	prints 'lost: heartbeat timeout: silent for [0-9]+ ms, limit [0-9]+ ms' 1 why 3
link_heal 3
check 'all is well when it is back' await_status 1 0 '^healthy: 3 of 3'
check 'why takes an address, and says that the node is back' \
	prints 'the node is in the view now' 1 why 10.0.0.3
in_node 1 gsockctl peer add 10.0.0.1 port 7019
check 'a peer that is this host at another port is named' \
	await_status 1 1 'peer 10.0.0.1 port 7019 is this host at another port'
in_node 1 gsockctl peer del 10.0.0.1 port 7019

# It was cut off twice by now, so it has to wait for some seconds.
link_cut 3
wait_for 20 all_in_view 2 1 2
link_heal 3
check 'a node that came and went is said to wait until it is let in' \
	await_status 1 1 '^  node 3 on n3 is flapping: it will be readmitted in [0-9]+ s$'
check 'the node itself is told where to ask' \
	await_status 3 2 'note: flap damping may delay .* by up to 30 s'
check 'it is let in after that' await_status 1 0 '^healthy: 3 of 3'

# ---- a stopped reader ----

# The reader keeps its input open, and stays in the group. The name of its process
# would clear the operator's terminal.
cp "$(command -v gsockctl)" "$dir/"$'clear\ec'
ip netns exec n2 "$dir/"$'clear\ec' cat -k chat </dev/null >"$dir/reader" &
pid[reader]=$!
ip netns exec n3 gsockctl cat -k chat </dev/null >"$dir/listener" &
pid[listener]=$!
joined() { in_node 1 gsockctl -j group show chat | json_check members | grep -qx 2; }
check 'readers join a group on nodes 2 and 3' wait_for 20 joined
kill -STOP "${pid[reader]}"
ip netns exec n1 sh -c 'yes 0123456789 | gsockctl cat chat' >"$dir/sender" &
pid[sender]=$!
check 'a stopped reader is named on the node of the sender' \
	await_status 1 1 "group chat is blocked by a slow consumer: process ${pid[reader]} of node 2 on n2"
check 'a stopped reader is named on a node where nobody sends' \
	await_status 3 1 "group chat is blocked by a slow consumer: process ${pid[reader]} of node 2 on n2"
check 'group show says there, too, that the group waits' \
	prints 'chat .* slow consumer on node 2$' 3 group show
check 'a stopped reader is named with its process where it runs' \
	await_status 2 1 "chat .* process ${pid[reader]} \(clear\?c\) here has not read .* terminate it"
kill -CONT "${pid[reader]}"
check 'all is well when it reads again' await_status 2 0 '^healthy: '
check 'and on a node where nobody sends' await_status 3 0 '^healthy: '
kill_bg reader
kill_bg listener
# shellcheck disable=SC2046
kill $(ip netns pids n1)
wait "${pid[sender]}" 2>/dev/null

# ---- a firewall that lets only UDP through ----

# follow N: a member in node N that wants the group's map, and gives it to others.
start_map() {
	ip netns exec "n$1" map atlas </dev/null >/dev/null 2>&1 &
	pid[map$1]=$!
}
block_port 1 tcp
start_map 1
map_exists() { in_node 1 gsockctl group show atlas; }
wait_for 20 map_exists
start_map 2
xfer_stalled='group atlas: node 2 on n2 has attempted the state transfer . times, .* from node 1 on n1: check that TCP port 7018'
check 'a closed TCP port is named on the node that needs it' await_status 2 1 "$xfer_stalled"
check 'a closed TCP port is named on a third node' await_status 3 1 "$xfer_stalled"
check 'the log names the address and the port' \
	logged 'node 2: cannot fetch .* from node 1 at 10.0.0.1: is TCP port 7018'
tc -n n1 qdisc del dev eth0 clsact
check 'all is well when the state has come' await_status 2 0 '^healthy: '
kill_bg map2
kill -STOP "${pid[map1]}"
start_map 2
check 'a stopped member that should give the state is named at once' \
	await_status 3 0 "note: .* node 2 on n2 waits for the state from process ${pid[map1]} of node 1"
kill -CONT "${pid[map1]}"
kill_bg map1
kill_bg map2

# ---- a node that starts again behind a firewall ----

restart_blocked
check 'a peer that restarts behind a closed port is not called silent' \
	await_status 1 1 "$no_reply"
link_cut 3
check 'when its datagrams stop, its goodbye is the last news of it' \
	await_status 1 1 'at 10.0.0.3 left the cluster .* ago: if it is running again'
tc -n n3 qdisc del dev eth0 clsact
block_port 3 udp egress
link_heal 3
check 'a node that may not send looks for the fault on its own host' \
	await_status 3 2 'none of them receives from this node: check that this host may send to UDP port 7018'
no_peer_blamed() { ! grep 'does not receive' "$dir/3"; }
check 'and does not blame each of the others' no_peer_blamed
tc -n n3 qdisc del dev eth0 clsact
check 'all is well when it is reached again' wait_for 60 status_is 3 0 '^healthy: 3 of 3'

# ---- no discovery, or another port ----

start_map 3
wait_for 20 map_exists
check 'deleting the last bearer warns that members go on alone' \
	prints 'warning: .* local members continue alone' 3 bearer del 10.0.0.3
in_node 3 gsockctl bearer add 10.0.0.3
echo 'bearer add 10.0.0.3 discover on' >"$dir/conf"
check 'so does a restore that has to delete it for a moment' \
	prints 'warning: .* local members continue alone' 3 restore "$dir/conf"
kill_bg map3
printf 'bearer del 10.0.0.3\npeer add 10.0.0.1\npeer add 10.0.0.2\n' |
	in_node 3 gsockctl -b -
check 'a node that has peers and no bearer says so' await_status 3 1 '^  no bearer: '
in_node 3 gsockctl bearer add 10.0.0.3 port 7019
in_node 3 gsockctl peer add 10.0.0.3
check 'a node at another port than its list of peers names that as the cause' \
	await_status 3 2 'peer 10.0.0.3 is this host at another port .* add a bearer at port 7018'
in_node 3 gsockctl peer del 10.0.0.3
check 'the old port of a node that has moved is to be deleted' \
	await_status 1 1 'peer add 10.0.0.3 port 7018 10.0.0.3 port 7019, and peer del the other'
in_node 1 gsockctl peer add 10.0.0.3 port 7019
check 'that is said again if only the new port was added' \
	await_status 1 1 'check this network. If the node has moved, gsockctl peer del 10.0.0.3$'

# find_up N WORDS...: starts a node with a bearer and without peers.
start_node() {
	local i=$1
	shift
	link_up "$i" && set_detect_time "$i" &&
		in_node "$i" gsockctl node set id "$i" cluster find &&
		in_node "$i" gsockctl bearer add "$(addr "$i")" "$@"
}
reset_nodes() { nodes_down && rm -f "$dir"/[0-9]* && bridge_up; }
reset_nodes
start_node 1 discover on
start_node 2 discover on
check 'where no votes are expected, status counts the nodes' \
	await_status 1 0 '^healthy: 2 nodes present, no votes are expected$'
in_node 1 gsockctl peer add 10.0.0.2
check 'a node without peers is told of one that counts its own' \
	await_status 2 1 '^  node 1 .*expects 2 votes, this one none: .* peers or expected-votes'
in_node 1 gsockctl peer del 10.0.0.2
check 'all is well when that has none, either' await_status 2 0 '^healthy: 2 nodes present'
link_cut 2
check 'a node that was found and is silent is missed by the only other one' \
	await_status 1 1 'node 2 .*at 10.0.0.2 has been silent for .* port 7018 is open'
reset_nodes
start_node 1 discover on
start_node 2
check 'a node without discovery says so' \
	await_status 2 1 'alone: no other node is a peer and discovery is off'
check 'the other node asks whether all discover, and at its port' \
	await_status 1 1 'alone: no other node of cluster find .* UDP port 7018'
in_node 2 gsockctl bearer del 10.0.0.2
in_node 2 gsockctl bearer add 10.0.0.2 port 7019 discover on
check 'a node that discovers at another port names that port' \
	await_status 2 1 'alone: no other node of cluster find .* UDP port 7019'

# ---- a node that nobody hears though it announces itself ----

reset_nodes
start_node 1 discover on
start_node 2 discover on
link_up 3
block_port 3 udp
set_detect_time 3
in_node 3 gsockctl node set id 3 cluster find
in_node 3 gsockctl bearer add 10.0.0.3 discover on
check 'a closed port is named on others before the node was ever heard' \
	await_status 1 1 '10.0.0.3 was discovered, but does not reply: check that UDP port 7018 is open'
# A path that does not answer used to be forgotten after 10 s, and found again.
reported_once() {
	in_node 1 timeout 25 gsockctl -j status --watch | tee "$dir/watch"
	[ "$(wc -l <"$dir/watch")" = 1 ]
}
check 'it stays named, and --watch says so once' reported_once
tc -n n3 qdisc del dev eth0 clsact
check 'all is well when it is open' await_status 3 0 '^healthy: 3 nodes present'
restart_blocked discover on
check 'a node that was found, and restarts behind a closed port, is named' \
	await_status 1 1 "$no_reply"
tc -n n3 qdisc del dev eth0 clsact
check 'all is well when it is open again' await_status 3 0 '^healthy: 3 nodes present'
link_cut 3
check 'a lost node is still mentioned when its address is forgotten' \
	wait_for 60 await_status 1 0 'note: node 3 .*is missing'
link_heal 3
wait_for 60 all_in_view 3 1 2 3
# move FROM TO: the bearer of node 3 gets another port while the node runs.
move_port() {
	in_node 3 gsockctl bearer add 10.0.0.3 port "$2" discover on
	in_node 3 gsockctl bearer del 10.0.0.3 port "$1"
}
set_expected_votes 3
await_status 3 0 '^healthy: 3 of 3'
move_port 7018 7019
check 'a node that was moved to another port while it ran names that port' \
	await_status 3 2 'alone: no other node of cluster find .* UDP port 7019'
move_port 7019 7018
set_expected_votes 0
check 'all is well when it is moved back' wait_for 60 status_is 1 0 '^healthy: 3 nodes present'

# ---- the same node id twice ----

in_node 3 gsockctl node set id 2
check 'a node whose id is taken names the node that has it' \
	await_status 3 2 '10.0.0.2 has id 2, like this node: .* node set id'
check 'it does not blame a firewall for that' no_peer_blamed
check 'the node that has the id names the other one' \
	await_status 2 1 '10.0.0.3 has id 2, like this node'
check 'a third node names both' \
	await_status 1 1 '10.0.0.3 has the id of node 2'
in_node 3 gsockctl node set id 3
check 'all is well with another id' await_status 1 0 '^healthy: 3 nodes present'

reset_nodes
start_node 1 discover on
start_node 2
in_node 2 gsockctl bearer del 10.0.0.2
in_node 2 gsockctl bearer add 10.0.0.2 port 7019 discover on

# The same with peers: node 1 expects node 2 at the usual port.
in_node 1 gsockctl peer add 10.0.0.2
in_node 2 gsockctl peer add 10.0.0.1
check 'the port that a node uses is named where another one is expected' \
	await_status 1 2 '10.0.0.2 port 7019: .* peer was added with port 7018'
check 'the node at the other port says that it does not hear its peer' \
	await_status 2 2 '10.0.0.1 was never seen: .* with this one as a peer'
rejected_sender_forgotten() {
	printf 'bearer add 10.0.0.1 port 7020\nbearer del 10.0.0.1\n' |
		in_node 1 gsockctl -b - && status_is 1 2 '10.0.0.2 was never seen'
}
check 'a node that only a deleted bearer has heard is forgotten' rejected_sender_forgotten
in_node 1 gsockctl bearer del 10.0.0.1 port 7020
in_node 1 gsockctl bearer add 10.0.0.1 discover on

# ---- what else status can say ----

check 'a node without a bearer is well, and a cluster of its own' \
	sh -c 'unshare -n gsockctl | tee /dev/stderr | grep -q "note: single-node cluster"'
in_node 1 gsockctl status x 2>/dev/null
[ $? = 3 ]
ok 'status ends with 3 if its words are wrong' $?
json() { in_node 1 gsockctl -j | json_check problems.0; }
check 'status -j prints JSON' json
watch() {
	ip netns exec n1 gsockctl status -w >"$dir/watch" &
	pid[watch]=$!
	wait_for 10 grep -q 'port 7019' "$dir/watch" || return
	in_node 1 gsockctl peer add 10.0.0.2 port 7019 &&
		in_node 1 gsockctl peer del 10.0.0.2 || return
	wait_for 20 grep -q '^healthy: ' "$dir/watch" || return
	kill "${pid[watch]}"
	wait "${pid[watch]}"
}
check 'status -w prints a change, and ends with the last status' watch

# ---- completion ----

check 'completion knows the nouns' complete_line 'gsockctl stat' status
check 'completion knows the verbs' complete_line 'gsockctl peer ' 'add del show'
check 'completion knows the settings' \
	complete_line 'gsockctl node set id 1 cl' cluster
check 'completion knows the peers that there are' \
	complete_line 'gsockctl peer del 10' 10.0.0.2
check 'completion knows the nodes that there are' \
	complete_line 'gsockctl why ' '1 2'
check 'completion offers only the options of the noun' \
	complete_line 'gsockctl status --' '--details --help --json --watch'
ip netns exec n1 gsockctl cat -k tasks </dev/null >/dev/null &
pid[member]=$!
check 'completion knows the groups that there are' \
	wait_for 10 complete_line 'gsockctl group set ta' tasks
kill "${pid[member]}"
wait "${pid[member]}"
# Anybody in the cluster chooses names, and root completes them.
# shellcheck disable=SC2016
ip netns exec n2 gsockctl cat -k '$(id>ran);`id>ran`' </dev/null >/dev/null &
pid[member]=$!
# shellcheck disable=SC2016
check 'a name that is a command is completed' \
	wait_for 10 complete_line 'gsockctl group show $' '.*ran.*'
not_executed() { [ ! -e ran ]; }
check 'and not run' not_executed
kill "${pid[member]}"
wait "${pid[member]}"
check 'all nodes can be removed' nodes_down

# Nothing is left of the third node but that its vote is missing.
missing() {
	nodes_up 3 && in_node 1 gsockctl node set expected-votes 3 || return
	link_cut 3
	wait_for 20 all_in_view 2 1 2 && in_node 1 gsockctl peer del 10.0.0.3 &&
		in_node 1 gsockctl status | grep 'node 3 on n3 is missing; .* ago: lost'
}
check 'a node that was lost is named for as long as it is missing' missing
nodes_down

# Node 3 gets another id, and then node 2 is lost.
in_node_view() { in_node "$1" gsockctl | grep -E "^view .*\\b$2 on n"; }
id_changed() {
	nodes_up 3 && in_node 3 gsockctl node set id 4 &&
		wait_for 20 in_node_view 1 4 || return
	link_cut 2
	wait_for 20 all_in_view 2 1 3 && in_node 1 gsockctl peer del 10.0.0.2 &&
		await_status 1 1 'node 2 on n2 is missing; .* ago: lost' &&
		! grep 'node 3 .*is missing' "$dir/1"
}
check 'a node that has another id now is not missed by its old one' id_changed
nodes_down

# ---- nodes that count their peers, and have one list of them ----

# listed N...: each of these nodes gets the peers 1 to 3, and no bearer yet.
prepare_peer_lists() {
	local i
	reset_nodes
	for i in "$@"; do
		link_up "$i" && set_detect_time "$i" || return
		printf '%s\n' "node set id $i cluster list" "peer add 10.0.0."{1,2,3} |
			in_node "$i" gsockctl -b - || return
	done
}
add_bearers() { for i in "$@"; do on_host "$i" gsockctl bearer add "10.0.0.$i"; done; }
# omits N PATTERN: no line of the last status of node N matches.
omits() { ! grep -E -- "$2" "$dir/$1"; }

prepare_peer_lists 1 2 3
in_node 3 gsockctl node set expected-votes 30
add_bearers 1 2 3
too_many='^  node 3 on n3 expects 30 votes, this one 3: '
check 'a node that expects too many votes is named before there is a view' \
	await_status 1 2 "$too_many"
check 'the others do not seem to be joining' \
	status_is 1 2 '^no quorum: 3 of 30 votes present, 16 needed$'
check 'nor to have come and gone' omits 1 '[fF]lap'
in_node 3 gsockctl node set expected-votes 0
wait_for 20 all_in_view 3 1 2 3
in_node 3 gsockctl node set expected-votes 30
check 'it is named on nodes that it has suspended' await_status 1 2 "$too_many"
check 'they are not told to wait for more nodes' omits 1 'more nodes are reachable'
nodes_down

# ---- a node gets another address ----

# obey N PATTERN NODE...: runs the command that status of node N advises, on these nodes.
follow_advice() {
	local words i
	await_status "$1" 1 "gsockctl $2" || return
	words=$(grep -oE -- "gsockctl $2" "$dir/$1" | head -n 1)
	# shellcheck disable=SC2086
	for i in "${@:3}"; do in_node "$i" $words || return; done
}
expects() { in_node 1 gsockctl -j node show | json_check expected_local | grep -x "$1"; }
# moves PATTERN: nodes 1 and 2 do as node 1 advises. Node 3 cannot be heard meanwhile,
# so a vote too many would be missed. After that it is let in.
readmit_moved_node() {
	await_status 1 1 'sends from|replies from' && link_cut 3 || return
	follow_advice 1 "$1" 1 2 && expects 3 || return
	link_heal 3
	wait_for 20 all_in_view 3 1 2 3
}
prepare_peer_lists 1 2 3
add_bearers 1 2 3
wait_for 20 all_in_view 3 1 2 3
ip -n n3 addr del 10.0.0.3/24 dev eth0
ip -n n3 addr add 10.0.0.13/24 dev eth0
on_host 3 gsockctl bearer add 10.0.0.13
wait_for 20 all_in_view 2 1 2
check 'the advice for a node at a new address adds no vote' \
	readmit_moved_node 'peer add [0-9. ]*[0-9]'

prepare_peer_lists 1 2 3
add_bearers 1 2 3
wait_for 20 all_in_view 3 1 2 3
in_node 3 gsockctl bearer del 10.0.0.3
on_host 3 gsockctl bearer add 10.0.0.3 port 7019
check 'nor does the advice for a node at a new port' \
	readmit_moved_node 'peer add[0-9. port]*[0-9]'

# Node 3 is down, and a fourth one knocks.
prepare_peer_lists 1 2 4
add_bearers 1 2
wait_for 20 all_in_view 2 1 2
add_bearers 4
check 'a new node may be the one that was never heard' \
	await_status 1 1 'if it is the node meant by 10.0.0.3, gsockctl peer add 10.0.0.3 10.0.0.4'
check 'status warns if one more node would suspend the groups' \
	status_is 1 1 'one more vote would suspend the groups'
in_node 4 gsockctl node set id 2
check 'a second node with the id of one that is heard is not taken for that one' \
	await_status 1 1 '10.0.0.4 has the id of node 2 on n2'
nodes_down

# ---- what is left over when nodes have moved or gone ----

prepare_peer_lists 1 2 3
add_bearers 1 2 3
wait_for 20 all_in_view 3 1 2 3
for i in 1 2; do in_node $i gsockctl peer add 10.0.0.3 10.0.0.13; done
ip -n n3 addr del 10.0.0.3/24 dev eth0
ip -n n3 addr add 10.0.0.13/24 dev eth0
on_host 3 gsockctl bearer add 10.0.0.13
wait_for 20 all_in_view 3 1 2 3
check 'a node that has moved is to delete its old address as a peer, too' \
	await_status 3 1 'gsockctl peer del 10.0.0.3, then gsockctl bearer del 10.0.0.3$'
check 'it is not told to add the bearer that it has' omits 3 'add a bearer'

prepare_peer_lists 1
for i in 2 3; do in_node 1 gsockctl peer del 10.0.0.$i; done
check 'a node that is its only peer expects no others' \
	await_status 1 0 'note: single-node cluster'
add_bearers 1
check 'with a bearer it is alone, as one without peers is' \
	await_status 1 1 'alone: no other node is a peer and discovery is off'
in_node 1 gsockctl peer add 10.0.0.1 10.0.0.2
check 'an address that was added together with its own is named' \
	await_status 1 1 'alone: 10.0.0.2 counts as an address of this node'
nodes_down
rm -r "$dir"
finish
