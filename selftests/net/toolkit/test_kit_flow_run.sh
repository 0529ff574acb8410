#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock flow run: one program in each aggregation under kills, joins and cuts; bad input;
# a member that hangs; and the examples.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/flow.sh
. "$(dirname "$0")/../lib/flow.sh"

aggregations='tree ring sequenced'
cat >all.flow <<'END'
object both(bool wants, int mine) : bool holds, same int mean, same int peak {
  holds := lock(wants);
  mean, peak := load(mine);
}
END

# each FUNCTION NUMBERS ARGUMENT...: apply it to these members of all three groups.
each() {
	local a i
	for i in $2; do
		for a in $aggregations; do
			"$1" "$a$i" "${@:3}" || return
		done
	done
}
# Member i is on node 1 + i % 3, and has the input 10 * i.
member() {
	local i=${1: -1}
	start "$1" $((1 + i % 3)) all.flow "${1%?}" --aggregation "${1%?}" "mine=${i}0" "${@:2}"
}

# With seven members, the tree has three levels.
joins() {
	nodes_up 3 && each member 0 wants=true && wait_for 10 each has 0 holds=true &&
		each member '1 2 3 4 5 6' &&
		wait_for 20 each has '1 2 3 4 5 6' holds=false mean=30 peak=60 &&
		wait_for 5 each has 0 holds=true mean=30 peak=60
}
check 'members join at once, and get the shared values' joins

# A change of the mean shows that the round with the request has ended.
queue() {
	each set_inputs 5 wants=true mine=57 && wait_for 10 each has 5 mean=31 &&
		each set_inputs 1 wants=true mine=17 && wait_for 10 each has 1 mean=32 &&
		each set_inputs 3 wants=true mine=37 && wait_for 10 each has 3 mean=33 &&
		each set_inputs 0 wants=false && wait_for 10 each has 5 holds=true &&
		each has '0 1 3' holds=false
}
check 'the lock passes in the order of the requests' queue

kills() {
	each kill_bg '0 5' && wait_for 10 each has 1 holds=true mean=34 &&
		each member 7 && wait_for 10 each has '1 7' mean=40 peak=70 && each has 3 holds=false
}
check 'the holder and the root are killed, and a member joins' kills

# Succeed if the old holder's last line was written before the new holder's grant.
withdrew() { [ "$1.out" -ot "${1%?}3.out" ] && said "$1" 'no quorum'; }
same_execution() { [ "$(grep @execution "$1.out")" = "$(grep @execution "${1%?}3.out")" ]; }
cuts() {
	link_cut 2 && wait_for 10 each has 3 holds=true peak=60 &&
		each has '1 4 7' holds=none mean=none && each withdrew 1 && link_heal 2 &&
		wait_for 40 each has '1 4 7' holds=false mean=40 peak=70 && each same_execution 1 &&
		each set_inputs 3 wants=false && wait_for 10 each has 1 holds=true
}
check 'a holder that is cut off withdraws its outputs first, and later queues again' cuts

hangs() {
	local remedy
	kill -STOP "${pid[tree2]}" && set_inputs tree7 mine=71 &&
		wait_for 10 said tree1 "process $(host_pid "${pid[tree2]}") on node n3" &&
		wait_for 5 said tree7 "process $(host_pid "${pid[tree2]}") on node n3" && has tree7 peak=70 || return
	remedy=$(grep -o 'gsockctl member evict [^'\'']*' tree7.out)
	# shellcheck disable=SC2086
	in_node 1 $remedy && wait_for 10 has tree1 peak=71 && kill -CONT "${pid[tree2]}" || return
	wait "${pid[tree2]}"
	[ $? = 75 ] && has tree2 peak=none && said tree2 evicted
}
check 'a member that hangs is named, and the printed command evicts it' hangs

refusals() {
	gives 71 "another program or aggregation than 'ring:both'" flow 1 all.flow tree -a ring &&
		gives 71 'another program' flow 1 lock tree &&
		gives 2 "'star' is not" flow 1 lock x -a star &&
		gives 2 "no input 'want'" flow 1 lock x want=true &&
		gives 2 "NAME before 'wants=true'" flow 1 lock wants=true &&
		gives 2 'type bool' flow 1 lock x wants=1 &&
		gives 2 'expected INPUT=VALUE' flow 1 lock x wants && has tree1 holds=true
}
check 'another program, another aggregation and bad arguments are refused' refusals </dev/null
each kill_bg '1 2 3 4 6 7' 2>/dev/null
rm ./*.out

executions() {
	start a 1 elect e candidate=9 && wait_for 5 has a leader=9 &&
		start b 2 elect e candidate=3 && wait_for 5 has b leader=9 &&
		set_inputs b candidate=2 'candidate={' "$(printf %200000s '')" && wait_for 5 said b 'more than' &&
		said b 'must not fall' && kill_bg a && link_cut 2 && wait_for 10 has b leader=none &&
		wait_for 10 view_is 1 2 && link_heal 2 && wait_for 40 has b leader=3 &&
		[ "$(grep -c @execution b.out)" = 2 ]
}
check 'bad lines are skipped, and the last member returns to a new execution' executions

# The command must end with its reader, although it has nothing more to print.
json() {
	echo 'received={1..3,5,9007199254740993}' >set.txt
	flow 3 --json stable s <set.txt | grep -m 1 9007 >json.out && json_check <json.out &&
		said json '"everywhere":\[\[1,3\],\[5,5\],\["9007199254740993",'
}
check 'a file as input, JSON as output, and a reader that ends' json

alone() { /bin/nsenter -n/run/netns/n1 timeout $((5 * scale)) gsock flow run load "$1"; }
streams() {
	alone closed <&- | grep -m 1 peak=none && alone spaces <<<'mine = 4' | grep -m 1 peak=4
}
check 'all outputs are printed at first; the input may be closed, or have spaces' streams

manual() {
	ip netns exec n1 man_flow 7 >a.out 2>&1 &
	pid[a]=$!
	wait_for 10 said a 'leader 7' && start c 3 elect web candidate=8 &&
		wait_for 5 has c leader=7 && kill_bg a && wait_for 5 has c leader=8
}
check 'man 3 gsock-flow: the election' manual

# roll NODE: the command fails while the file "broken" exists, or if another one runs.
roll() {
	# shellcheck disable=SC2016
	ip netns exec "n$1" rolling.sh up 3 bash -c 'set -C; : >running || exit
		echo "$0" >>log; read -rt 0.2 <>/tmp/sleep.fifo; rm running; [ ! -e broken ]' "$1" \
		>"roll$1.out" 2>&1 </dev/null &
	pid[roll$1]=$!
}
rolling() {
	local first
	touch broken && roll 1 && roll 2 && wait_for 10 said roll1 'on 1 more' &&
		! wait_for 1 test -e log &&
		roll 3 && wait_for 10 test -s log && read -r first <log && ! wait "${pid[roll$first]}" &&
		! wait_for 1 grep -qv "$first" log && rm broken && roll "$first" &&
		wait "${pid[roll1]}" && wait "${pid[roll2]}" && wait "${pid[roll3]}" &&
		[ "$(tail -n +2 log | sort | xargs)" = '1 2 3' ] && [ "$(sed -n 2p log)" = "$first" ]
}
check 'rolling.sh waits for all hosts, resumes where it has failed, and runs one at a time' rolling

cd / && rm -r "$dir"
nodes_down
finish
