#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The last part of `make demo`. Five members of one group on three nodes log all that
# they read. bert on node 2 sends a file in total order while dora joins on node 1 and
# emil on node 2. Then anna on node 1 and cleo on node 3 send their files too. emil is
# killed, and node 3 is disconnected. The logs of the survivors (anna, bert and dora)
# must be identical.
. /selftests/net/lib.sh || exit 4
cd /tmp || exit
log=/tmp/logs
mkdir -p $log

fail() {
	echo "demo: FAILED: $*"
	for f in "$log"/*.err; do [ -s "$f" ] && cat "$f"; done
	nodes_down
	exit 1
}

now() { awk '{printf "%.3f", $1}' /proc/uptime; }
note() { echo "$(now) -- $*" >>$log/scenario.time; }

# member NODE NAME OPTIONS...: starts a member (selftests/net/helpers/member.c)
member() {
	local node=$1 name=$2
	shift 2
	ip netns exec "n$node" member -g story -n "$name" \
		-l "$log/$name.log" -t "$log/$name.time" -e 'the end' "$@" \
		2>"$log/$name.err" &
	eval "pid_$name=$!"
}

# received NAME NODE N: succeed if NAME has logged at least N messages from NODE.
received() {
	[ "$(grep -c "^message [^ ]* [0-9]* total $2/" $log/"$1".log)" -ge "$3" ]
}
progress() { echo "  $(grep -c '^message' $log/anna.log) messages so far"; }
saw_view() { grep -q "^view .*$2" $log/"$1".log; }

echo 'Five members send three files at once; one is killed, and a node is cut off.'
start=$(now)
KEYED=1 nodes_up 3 || fail "three nodes do not form a cluster"
note 'three nodes are one cluster'
member 1 anna -f /root/manual.txt -m /tmp/all-sent -b /tmp/all-joined
wait_for 20 saw_view anna members || fail "anna has no view"
member 2 bert -f /root/engine.txt
member 3 cleo -f /root/library.txt -b /tmp/all-joined
wait_for 20 received anna 2 200 || fail "no messages arrive"
member 1 dora
wait_for 20 received anna 2 500 || fail "no messages arrive while dora joins"
member 2 emil
wait_for 20 saw_view emil members || fail "emil has no view"
touch /tmp/all-joined
wait_for 20 received emil '[123]' 100 || fail "emil receives nothing"
note 'emil is killed (SIGKILL)'
# shellcheck disable=SC2154
kill -9 "$pid_emil"
wait "$pid_emil" 2>/dev/null
for lines in 1000 2000 3000 4000; do
	wait_for 20 received anna 3 $lines || fail "node 3 is too slow"
	progress
done
note 'node 3 is cut off: its link is down'
link_cut 3
wait_for 20 saw_view anna 'left 3/' || fail "no view without node 3"
wait_for 20 grep -q '^suspended' $log/cleo.log || fail "node 3 is not suspended"
n1=$(wc -l </root/manual.txt) n2=$(wc -l </root/engine.txt)
progress
wait_for 60 received anna 1 "$n1" || fail "the file of node 1 has not arrived"
wait_for 60 received anna 2 "$n2" || fail "the file of node 2 has not arrived"
progress
touch /tmp/all-sent
for name in anna bert dora; do
	p=pid_$name
	wait_for 20 grep -q 'the end$' $log/$name.log || fail "$name misses the last message"
	wait "${!p}" || fail "$name: exit status $?"
done
note 'anna, bert and dora have read the last message'

# ---- the logs ----

echo 'Timeline (seconds; who; what)'
cat $log/*.time | sort -n |
	awk -v s="$start" '{ t = $1 - s; $1 = ""; printf "%7.3f %s\n", t, $0 }'
echo

# text NAME NODE: the lines that NODE has sent, from the log of NAME, without
# the last message.
text() {
	grep "^message [^ ]* [0-9]* total $2/" $log/"$1".log |
		sed 's/^message [^ ]* [^ ]* [^ ]* [^ ]* //' | grep -v '^the end$'
}
# from_view_of NAME: anna's log from the first view of NAME on.
from_view_of() {
	tail -n +"$(grep -nxF "$(head -n 1 $log/"$1".log)" $log/anna.log |
		cut -d: -f1)" $log/anna.log
}
echo "anna, the first to join: $(wc -l <$log/anna.log) lines"
for name in bert dora; do
	n=$(wc -l <$log/$name.log)
	tail -n "$n" $log/anna.log | cmp - $log/$name.log ||
		fail "anna and $name differ"
	echo "$name: $n lines from its first view to the end, identical"
done
# emil's log is the same from its first view to where it was killed.
n=$(wc -l <$log/emil.log)
[ "$n" -gt 100 ] || fail "emil wrote too little"
cmp <(from_view_of emil | head -n "$n") $log/emil.log ||
	fail "emil differs before its end"
echo "emil, who was killed: $n lines, identical up to its end"
# cleo's log matches up to a message in her last view. Messages sent after node 3 was
# disconnected were delivered on one side of the partition only.
sed '/^suspended$/,$d' $log/cleo.log >$log/cleo.before
last=$(grep -n '^view' $log/cleo.before | tail -n 1 | cut -d: -f1)
cmp <(head -n "$last" $log/cleo.before) <(from_view_of cleo | head -n "$last") ||
	fail "cleo differs before its last view"
same=$(cmp $log/cleo.before <(from_view_of cleo) 2>&1 |
	sed -n 's/.*line \([0-9]*\)$/\1/p')
same=$((${same:-$(($(wc -l <$log/cleo.before) + 1))} - 1))
[ "$same" -gt 4000 ] || fail "cleo differs at line $same"
echo "cleo, who was cut off: $same of $(wc -l <$log/cleo.before) lines identical; the others never saw the rest"
cmp <(text anna 1) /root/manual.txt || fail "the file of node 1 is corrupt"
cmp <(text anna 2) /root/engine.txt || fail "the file of node 2 is corrupt"
n3=$(text anna 3 | wc -l)
cmp <(text anna 3) <(head -n "$n3" /root/library.txt) ||
	fail "the file of node 3 is corrupt"
echo "files: all $n1 and $n2 lines of nodes 1 and 2, $n3 lines of node 3 before it was cut off"

messages=$(grep -c '^message' $log/anna.log)
views=$(grep -c '^view' $log/anna.log)
nodes_down || fail "a namespace is left over"
echo "demo: 3 nodes, $messages messages, $views views, logs identical"
