#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock-vote(3) with the example tally.c, as an unprivileged user under an access rule. Node 1
# has the faulty replica, nodes 2 and 3 the correct ones, and node 4 the client. Every request
# adds 1, so $total is also the number of requests. ONLY=REGEX selects stories.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$tmp" || exit
explain() { tail -v -n 4 ./*.log; }

replica_uid=1000 client_uid=1001
total=0

# job NAME NODE COMMAND...: run COMMAND in the background, as the user of the replicas.
job() {
	kill_bg "$1"
	launch "$1" "$1.log" /bin/nsenter "-n/run/netns/n$2" \
		-S "$replica_uid" -G "$replica_uid" "${@:3}"
}
logs() { wait_for 30 grep -E -- "$2" "$1.log"; }
last_line_is() { [[ $(tail -n 1 "$1.log") =~ $2 ]]; }
comes_to() { wait_for 30 last_line_is "$@"; }
members() { wait_for 30 group_has 4 vote:tally "$1"; }

# replica NODE...: start or restart correct replicas. The array $server has their command.
replica() { for node; do job "r$node" "$node" "${server[@]}"; done; }
serving() { for node; do comes_to "r$node" 'serving$' || return; done; }
waiting() { for node; do comes_to "r$node" 'no 2 nodes agree' || return; done; }
# faulty FAULT [SOCKETS [TOTAL]]: replace the replica of node 1.
faulty() { job r1 1 kit_vote "$1" "${2:-1}" "${3:-$total}" && logs r1 ready; }

as_client() {
	/bin/nsenter "-n/run/netns/n${client_node:-4}" -S "$client_uid" -G "$client_uid" "$@"
}
# shellcheck disable=SC2120 # The arguments come through check.
init() { on 4 tally init "$@"; }
# adds [REMARK]: a call must give the right total, and no other remark on a node.
# shellcheck disable=SC2120
adds() {
	total=$((total + 1))
	gives 0 "^${1:+tally: $1.}$total\$" as_client tally add 1
}
# is_unknown: a call must accept nothing, although a correct replica applies the request.
is_unknown() {
	total=$((total + 1))
	gives 3 'no 2 nodes agree.*may have taken effect' as_client tally add 1
}

# Start three correct replicas, and count to 2.
start_service() {
	replica 1 2 3 && members 3 && init && serving 1 2 3 && adds && adds
}
cut_off() { link_cut "$1" && wait_for 20 all_in_view 3 2 4; }
heal() { link_heal "$1" && wait_for 40 all_in_view 4 1 2 3 4; }

# ---- the stories ----

story_faults() {
	check 'three correct replicas agree' start_service
	check 'a second init changes nothing, and lists every claim' \
		gives 1 'n1 has 2, n2 has 2, n3 has 2$' init
	check 'a client cannot init' gives 1 'only root and' as_client tally init --discard

	faulty lie
	check 'a liar is outvoted and named' adds 'n1 dissents'
	faulty lie 20
	check 'so is one with 20 sockets' adds 'n1 dissents'
	faulty silent
	check 'a silent replica is named' adds 'n1 is silent'

	faulty evict
	check 'a replica cannot evict' test "$(grep -c 'evict: .* not permitted' r1.log)" = 2
	check 'the others go on' adds 'n1 dissents'

	faulty meddle 8
	check "a replica's unicasts and its init change nothing" adds 'n1 dissents'
	replica 4
	check 'it cannot take all snapshots from a joiner' serving 4
	check 'a name that two hosts have is not trusted' gives 1 'both node 3 and node 4' init n3
	kill_bg r3 && members 10
	check 'the joiner has the right state' adds 'n1 dissents'

	faulty deaf
	check 'calls outlast a replica that does not read' as_client kit_vote load 60 60000
	check 'that replica has been evicted' members 2
	check 'and the total is right' adds
}

story_crash() {
	check 'the service starts' start_service
	faulty lie 20
	kill_bg r3 && cut_off 3
	check 'after a crash, 20 sockets of a liar do not outvote one replica' is_unknown

	heal 3 && replica 3
	check 'the restarted replica believes neither' waiting 3
	check 'and does not vote' is_unknown
	check 'a host without a state cannot be chosen' gives 1 'no replica on n3' init n3
	check 'the owner chooses a host' init n2
	check 'the replica takes its state' serving 3
	check 'no request is lost' adds 'n1 dissents'
}

story_partition() {
	local before

	check 'the service starts' start_service
	faulty lie
	cut_off 1
	check 'calls go on without the liar' adds
	client_node=1 check "a client on the liar's side gets no answer" \
		gives 1 'was not sent' as_client tally add 1
	kill_bg r1 && heal 1

	faulty lie
	before=$total
	cut_off 3
	check 'without a correct replica, no answer is accepted' is_unknown
	heal 3 && members 3
	faulty follow 1 "$before"
	check 'a replica that has missed a request does not confirm an old total' is_unknown
	check 'it says what it has' comes_to r3 "old state of $before requests"

	faulty follow
	check 'it catches up once two nodes agree' serving 3
	check 'and all agree' adds
}

story_donors() {
	local -A complaint=([forge]='has sent a false state' [stall]='is too slow'
		[endless]='has sent a state of the wrong size')
	local fault

	check 'the service starts' start_service
	for fault in forge stall endless; do
		kill_bg r3 && faulty "$fault" && replica 3
		check "$fault: the joiner notices" logs r3 "donor on n1 ${complaint[$fault]}"
		check "$fault: it turns to the other donor" serving 3
		check "$fault: it has the right state" adds
	done
}

story_start() {
	faulty squat && replica 2
	check 'a replica refuses a group with a hostile slow_ms' logs r2 'with other settings'
	kill_bg r1 r2

	faulty lie 20 7 && replica 2 3
	check 'a liar that is first does not define the state' waiting 2 3
	check 'no answer is accepted' gives 3 'n2 has no current state' as_client tally add 1
	check 'init names the claim' gives 1 'requests: n1 has 8$' init
	check 'the owner discards it' init --discard
	check 'the count begins at 0' adds 'n1 dissents'

	faulty follow && kill_bg r2 r3 && replica 2 3
	check 'after a restart, the only replica with a state is not believed' waiting 2 3
	kill_bg r1 && members 2
	check 'init does not overlook an absent replica' gives 1 'only 2 of 3 nodes' init
	replica 1 && members 3 && total=0
	check 'with all replicas restarted, it works' init
	check 'and the count begins at 0' adds
}

story_large() {
	server=(kit_vote bulk)
	check 'the service starts' start_service
	check 'the longest answer arrives' as_client kit_vote load 1 65535
	check 'a longer one is an error' gives 1 'answer exceeds' as_client kit_vote load 1 65536
	check 'so is a longer request' gives 1 'at most 65536' as_client kit_vote load 1 65537

	job load 4 kit_vote load 1000000 1 && logs load calling && replica 3
	check 'a replica obtains 3 MB while requests arrive' serving 3
	check 'no call has failed' no exited load
	kill_bg load
	check 'all replicas agree' gives 0 '^[0-9]+$' as_client tally add 1
}

story_control() {
	check 'the service starts' start_service
	faulty lie
	job r2 2 kit_vote lie 1 "$total" && logs r2 ready
	check 'control: two liars win' gives 0 'n3 dissents.666$' as_client tally add 1
}

# This replaces the function of lib.sh, to give node 4 the host name of node 3.
on_host() {
	# shellcheck disable=SC2016 # The inner shell has the arguments.
	in_node "$1" /bin/unshare -u sh -c \
		'echo "$0" >/proc/sys/kernel/hostname; exec "$@"' "n${1/4/3}" "${@:2}"
}
add_rules() {
	for node in 1 2 3 4; do
		ctl "$node" access add vote:tally member user "$replica_uid" \
			client user "$client_uid" || return
	done
}
check 'four nodes form a cluster' nodes_up 4 || finish
check 'each gets the rule' add_rules || finish

for story in faults crash partition donors start large control; do
	[[ $story =~ ${ONLY-} ]] || continue
	echo "# $story"
	server=(tally serve) total=0
	"story_$story"
	kill_bg r1 r2 r3 r4
	wait_for 30 no ctl 4 group show vote:tally
	rm ./*.log
done
finish
