#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsockctl perf: its figures, each of its verdicts, and what it does when the other side is
# missing, slow, dead or hostile. The client is on node 1, and the servers on nodes 2 and 3.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

explain() { tail -n 4 "$tmp"/*.log | cut -c -900; }
has() { grep -qE -- "$2" "$tmp/$1.log"; }
# start NAME N COMMAND...: run COMMAND on node N in the background.
start() { launch "$1" "$tmp/$1.log" /bin/nsenter "-n/run/netns/n$2" "${@:3}" </dev/null; }
# ends NAME STATUS PATTERN: the process exits with STATUS, and has printed PATTERN.
ends() { wait_for 30 exited "$1" && exits "$2" wait "${pid[$1]}" && has "$1" "$3"; }
# serve N [OPTION...]: start or replace the server on node N.
serve() {
	kill_bg "server$1"
	start "server$1" "$1" gsockctl perf server "${@:2}"
	wait_for 10 has "server$1" 'waiting for clients|"ready"'
}
client() { ctl 1 perf client "$@"; }
# measure OPTION...: run a client, whose summary the next two functions examine.
measure() { client -j "$@" >"$tmp/json.log"; }
value() { grep '"summary"' "$tmp/json.log" | json_check "$1"; }
within() { [ "$(value "$1")" -ge "$2" ] && [ "$(value "$1")" -le "$3" ]; }
# limit_is LIMIT HOST OPTION...
limit_is() {
	measure "${@:3}" && [[ $(value limit) = "$1" && $(value limit_at) = $2/* ]]
}
# background_client OPTION...: start a long measurement at a low rate.
background_client() {
	start client 1 gsockctl perf client -t 600 -i 0.1 -r 50 "$@"
	wait_for 10 has client '^ +0.00-'
}

check 'three nodes form a cluster' nodes_up 3

# ---- before a measurement ----

check 'a size below the header is refused' gives 2 '--size' client -s 15
check 'best-effort order is refused' gives 2 'not an order' client -o lossy
# gsockctl takes a word such as -1 for an argument, here the name of a group.
no_digit_option() { shows --once gsockctl perf server --help && ! shows '^ +-[0-9]' gsockctl perf server --help; }
check 'no option of the server looks like a negative number' no_digit_option
check 'a missing server is named as the cause' gives 1 'no server: run gsockctl perf server' client
check 'a server starts' serve 2
check 'the client gives up on a second one' gives 1 'only 1 of 2 servers' client -n 2 -W "$scale"
late_server() {
	start client 1 gsockctl perf client -n 2 -t 0.1 -r 100 -W 60
	wait_for 10 group_has 1 perf 2 && serve 3 && ends client 0 'to 2 servers'
}
check 'it waits for one that comes' late_server

other_program() {
	start cat 2 gsockctl cat -k chat
	wait_for 10 has cat member && gives 1 'another program uses' client chat && kill_bg cat
}
check 'the group of an application is not entered' other_program
as_nobody() { in_node 1 setpriv --reuid 65534 --regid 65534 --clear-groups gsockctl perf client "$@"; }
check 'another user is told why it cannot join' gives 1 'run all sides as one user' as_nobody
by_rule() {
	local i
	for i in 1 2; do ctl "$i" access add ruled member user nobody || return; done
	start ruled 2 gsockctl perf server ruled --once
	gives 0 delivered as_nobody ruled -n 1 -t 0.1 -r 100 && ends ruled 0 ' messages in '
}
check 'an access rule admits it, and --once ends the server' by_rule

# ---- figures ----

check 'the text has intervals, sides and a verdict' gives 0 \
	'0.00-0.1.*0.1.-0.2.*n1/[0-9]+ +client.*n2/[0-9]+ +server.*delivered.*round trip.*limit: ' \
	client -t 0.2 -i 0.1 -r 100
counted() {
	local before
	before=$(counter 3 msg_delivered)
	# The server also gets BEGIN and END.
	measure -t 0.02 "$@" && json_check <"$tmp/json.log" &&
		[ "$(counter 3 msg_delivered)" = $((before + $(value messages) + 2)) ]
}
for order in fifo causal total safe; do
	check "order $order: the count is that of the receiving kernel" counted -o $order -s 16
done
check 'likewise with the largest message' counted -s 1048576 -r 1

delay() { printf "qdisc replace dev v%s root netem limit 100000 delay $1\n" "${@:2}" | tc -batch -; }
no_delay() { printf 'qdisc del dev v%s root\n' "$@" | tc -batch -; }
known_path() {
	limit_is offered-rate n1 -t 1 -r 200 -o fifo && within messages 198 200 &&
		within bits_per_s 1500000 1600000 && within servers.0.rtt_p50_ns 1 3000000 &&
		within servers.1.rtt_p50_ns 20000000 23000000
}
delay 20ms 3
check_timing 'an offered rate is kept, and each server has the round trip of its path' known_path
no_delay 3

# ---- verdicts ----

check_timing 'verdict: the processor, which the nodes share' limit_is processor n1 -t 0.3

# The processor encrypts and decrypts about 400 of these messages a second.
serve 3 --rate 150
check_timing 'verdict: a slow receiver' limit_is receiver n3 -t 1 -s 8000
check_timing 'also if its buffer absorbs the offered rate' limit_is receiver n3 -t 0.1 -r 1000 -s 16
serve 3

tc qdisc replace dev v3 root netem limit 100000 rate 4mbit
check_timing 'verdict: the window, if a full link queues the offered rate' \
	limit_is window n1 -t 0.1 -r 1000
no_delay 3

delay 50ms 1 2 3
check_timing 'verdict: the window, on a long path' limit_is window n1 -t 0.5

# Drop every 20th datagram of node 1.
ip -n n1 link set eth0 gso_max_segs 1
tc -batch - <<-END
	qdisc add dev v1 ingress
	filter add dev v1 ingress protocol ip u32 match u8 0 0 action pass random determ drop 20
END
check_timing 'verdict: loss, on the same path' limit_is loss n1 -t 1
tc qdisc del dev v1 ingress
no_delay 1 2 3

# ---- during a measurement ----

check 'a long measurement starts' background_client
check 'a second client is refused' gives 1 'n1/[0-9]+ is measuring already' ctl 2 perf client
kill -INT "${pid[client]}"
check 'SIGINT ends the first with its result' ends client 0 '^delivered: .*interrupted'

client_dies() { background_client && kill_bg client && wait_for 10 has server2 'left before the end'; }
check 'a server reports a client that dies' client_dies

server_dies() { background_client && kill_bg server3 && ends client 1 'server n3/[0-9]+ has left .killed'; }
check 'the client reports a server that dies' server_dies
serve 3

server_hangs() {
	background_client -W "$scale" && kill -STOP "${pid[server3]}" &&
		ends client 1 'server n3/[0-9]+ has not replied'
}
check 'and one that hangs' server_hangs
serve 3
impatient() {
	background_client -W 600 && kill -STOP "${pid[server3]}" &&
		kill -INT "${pid[client]}" && kill -TERM "${pid[client]}" &&
		ends client 1 'interrupted; there is no result'
}
check 'a second signal ends the wait for it' impatient
kill_bg server3

bystander_hangs() {
	start cat 3 gsockctl cat -k perf
	wait_for 10 has cat member && kill -STOP "${pid[cat]}" &&
		gives 1 'n3/[0-9]+ is no server.*no message could be sent' \
			client -s 100000 -t 600 -W "$scale"
}
check 'a member that is no server and does not read is reported' bystander_hangs
kill_bg cat

# ---- hostile members ----

rogue() { start rogue 3 perf_rogue "$@" && wait_for 10 has rogue joined; }
check 'a bystander sends forgeries' rogue bystander
check 'they are ignored' gives 0 'delivered.*ignored messages.*: [1-9]' client -t 0.2 -r 100
kill_bg rogue
check 'a server sends forgeries' rogue perf-server
check 'its report is refused' gives 1 'n3/[0-9]+ reports 0 messages, but' client -t 0.1 -r 100
kill_bg rogue
stalled() {
	rogue perf-server stall && start client 1 gsockctl perf client -t 0.1 -r 100 -W "$scale" &&
		ends client 1 'server n3/[0-9]+ has not replied'
}
check 'invented echoes do not keep the client waiting' stalled
kill_bg rogue
rogue_client() { on 3 perf_rogue perf-client && wait_for 10 group_has 1 perf 1 && client -t 0.1 -r 100; }
check 'the server survives a hostile client' rogue_client

# ---- the network fails ----

cut_off() { background_client -W $((2 * scale)) && link_cut 1 && ends client 1 'lost its quorum'; }
check 'a client that is cut off says so' cut_off
check 'so does one that starts then' gives 1 'cannot join' client -W 0.3
server_returns() {
	link_heal 1 && wait_for 20 all_in_view 3 1 2 3 &&
		link_cut 2 && wait_for 20 view_is 1 2 && link_heal 2 &&
		wait_for 20 has server2 'resumed: rejoined' && has server2 suspended &&
		client -t 0.1 -r 100
}
check 'a server reports its exclusion, and serves again' server_returns
kill -TERM "${pid[server2]}"
check 'SIGTERM ends a server' ends server2 0 'ignored messages'

check 'all nodes can be removed' nodes_down
finish
