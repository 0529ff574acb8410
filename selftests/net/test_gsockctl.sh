#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Run the libgsock tests, then every gsockctl command with valid and invalid arguments,
# in network namespaces of their own.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

if [ $# = 0 ]; then
	ip netns add ctl && make_standalone ctl && ip -n ctl link set lo up || exit
	subtest libgsock ip netns exec ctl api_libgsock
	subtest 'gsockctl on one node' ip netns exec ctl bash "$0" inside
	ip netns del ctl
	subtest 'gsockctl in a partition' bash "$0" cut
	finish
fi

out='' rc=0

# report NAME STATUS: print one TAP result, with the output of gsockctl on failure.
report() {
	[ "$2" = 0 ] || printf '%s\n' "status $rc: $out" | sed 's/^/# /'
	ok "gsockctl: $1" "$2"
}

# report_file FILE NAME STATUS: likewise, for output that is in FILE.
report_file() {
	out=$(cat "$1")
	report "$2" "$3"
}

# expect STATUS PATTERN ARGS...: check that gsockctl ARGS exits with STATUS, and prints
# a line that matches PATTERN.
expect() {
	local expected=$1 pattern=$2
	shift 2
	out=$(gsockctl "$@" 2>&1)
	rc=$?
	if [ "$rc" = "$expected" ] && grep -qE -- "$pattern" <<<"$out"; then
		report "$*" 0
	else
		report "$* (expected $expected, '$pattern')" 1
	fi
}

# json PATH VALUE ARGS...: check that gsockctl -j ARGS prints JSON with VALUE at PATH.
json() {
	local path=$1 expected=$2
	shift 2
	out=$(gsockctl -j "$@" | json_check "$path" 2>&1)
	rc=$?
	[ $rc = 0 ] && [ "$out" = "$expected" ]
	report "-j $*: $path is '$expected'" $?
}

file_has() {
	grep -qE -- "$2" "$1"
}

# ---- three nodes, one of which is disconnected ----

in_cut_node() {
	local node=$1
	shift
	ip netns exec "cut$node" "$@"
}

# node_field_is NODE PATH VALUE: succeed if "node show" on NODE has VALUE at JSON PATH.
node_field_is() {
	[ "$(in_cut_node "$1" gsockctl -j node show | json_check "$2")" = "$3" ]
}

three_nodes() {
	local i j
	ip link add cutbr type bridge
	ip link set cutbr up
	for i in 1 2 3; do
		ip netns add cut$i
		ip link add cutv$i type veth peer name e0 netns cut$i
		ip link set cutv$i master cutbr up
		in_cut_node $i ip addr add 10.7.0.$i/24 dev e0
		in_cut_node $i ip link set e0 up
		in_cut_node $i ip link set lo up
		in_cut_node $i gsockctl node set id $i cluster cut expected-votes 3
		in_cut_node $i unshare -u sh -c "
			echo n$i >/proc/sys/kernel/hostname
			gsockctl bearer add 10.7.0.$i"
	done
	for i in 1 2 3; do
		for j in 1 2 3; do
			[ $i = $j ] || in_cut_node $i gsockctl peer add 10.7.0.$j
		done
	done
}

partition_test() {
	local i c1 c3 mon
	three_nodes
	for i in 1 2 3; do
		wait_for 20 node_field_is $i nodes.2.votes 1
		report "node $i is in a view of three" $?
	done
	out=$(in_cut_node 1 gsockctl node show)
	grep -qE '^  [0-2] +1 +n1 +1 +[0-9]+( to [0-9]+)? +\* this node$' <<<"$out"
	report 'node show: marks the local node' $?
	out=$(in_cut_node 1 gsockctl peer show)
	grep -qE '^10.7.0.3 +7018 +3 +n3 +up +[0-9]+ ms ' <<<"$out"
	report 'peer show: shows that a peer is up' $?
	ip netns exec cut1 gsockctl monitor >"$tmp/mon" &
	mon=$!
	mkfifo "$tmp/in1" "$tmp/in3"
	in_cut_node 1 gsockctl cat chat <"$tmp/in1" >"$tmp/c1" 2>&1 &
	c1=$!
	exec 3>"$tmp/in1"
	wait_for 10 file_has "$tmp/c1" '1 member:'
	in_cut_node 3 gsockctl cat chat <"$tmp/in3" >"$tmp/c3" 2>&1 &
	c3=$!
	exec 4>"$tmp/in3"
	wait_for 10 file_has "$tmp/c1" '2 members: n1/[0-9]+\* n3/[0-9]+ joined n3/'
	report_file "$tmp/c1" 'cat: shows a member of another node' $?
	out=$(in_cut_node 2 gsockctl member show chat)
	grep -qE '^1 +3 +n3 +[0-9]+ +[0-9]+ +0$' <<<"$out"
	report 'member show: works on a node without members' $?
	echo before >&4
	wait_for 10 file_has "$tmp/c1" '^n3/[0-9]+: before$'
	report_file "$tmp/c1" 'cat: shows a line from another node' $?
	out=$(in_cut_node 2 gsockctl -j cat chat </dev/null | head -n 1 | tee "$tmp/c2" |
		json_check members.1.host)
	[ "$out" = n3 ] && [ "$(json_check members.1.label <"$tmp/c2")" = '' ]
	report 'cat -j: names the hosts of members' $?

	ip link set cutv3 down
	# This line is sent before node 3 detects the partition.
	echo lost >&4
	wait_for 10 file_has "$tmp/c1" '1 member: n1/[0-9]+\* left n3/[0-9]+ \(node down\)'
	report_file "$tmp/c1" 'cat: shows the view without the node that is down' $?
	wait_for 10 file_has "$tmp/c3" '^suspended: no quorum$'
	report_file "$tmp/c3" 'cat: reports the suspension' $?
	wait_for 10 file_has "$tmp/mon" 'peer 10.7.0.3 port 7018: down, node n3'
	report_file "$tmp/mon" 'monitor: reports that a peer is down' $?
	file_has "$tmp/mon" ' node n1: normal, quorum yes, nodes n1, n2$' ||
		file_has "$tmp/mon" ' nodes n2, n1$'
	report 'monitor: shows the new node view' $?
	node_field_is 3 state suspended && wait_for 10 node_field_is 3 quorate false
	report 'node show: reports the suspension' $?

	ip link set cutv3 up
	wait_for 20 file_has "$tmp/c3" '^gsockctl: cat: 1 line was lost'
	report_file "$tmp/c3" 'cat: reports how many lines were lost' $?
	tr '\n' ' ' <"$tmp/c3" | grep -qE 'suspended: no quorum resumed: rejoined view [0-9.]+: 2 members: .* left .*n3/[0-9]+ \(node down\)'
	report 'cat: reports the resumption, then shows the view' $?
	echo after >&4
	exec 4>&-
	wait_for 10 file_has "$tmp/c1" '^n3/[0-9]+: after$'
	report_file "$tmp/c1" 'cat: sends lines again after its node rejoins' $?
	wait $c3
	rc=$?
	out=$(cat "$tmp/c3")
	[ $rc = 1 ] && file_has "$tmp/c3" '^n3/[0-9]+: after$'
	report 'cat: exits with status 1 if lines were lost' $?
	exec 3>&-
	wait $c1
	rc=$?
	report 'cat: exits with status 0 if no line was lost' $rc
	kill $mon
	wait $mon
	for i in 1 2 3; do
		ip netns del cut$i
	done
	ip link del cutbr
}

if [ "$1" = cut ]; then
	partition_test
	finish
fi

# ---- command-line parsing ----

expect 0 'gsockctl peer add ADDRESS .*alias' help
expect 0 'gsockctl node set' node help
expect 0 'Example' node set help
expect 0 'Example' bearer add --help
expect 0 'Example' help peer del
for noun in status why node bearer peer key group member counters monitor cat tap ping perf socket save restore; do
	expect 0 "gsockctl $noun" "$noun" help
done
expect 2 "did you mean 'bearer'" baerer show
expect 2 "did you mean 'show'" peer shwo
expect 2 "unknown verb 'rm'; expected one of: add del show" bearer rm 10.0.0.9
expect 2 "'set' needs a noun before it: node group" set cluster x
expect 0 'gsockctl peer show' peer list help
expect 0 'gsockctl bearer show' b ls help
expect 0 'gsockctl peer del' peer delete help
expect 2 "did you mean 'heartbeat'" node set heartbaet 100
expect 2 "did you mean '--json'" --jsno node show
expect 2 'member show: the name of a group is missing' m
expect 2 'takes no option -a' node show -a
expect 2 'unknown option' -z node show
expect 3 "did you mean 'status'" stauts
expect 2 'takes a file and nothing else' -b status node
expect 2 'too many arguments' node show now
expect 0 'gsockctl 0' --version

# ---- node ----

expect 0 '^state +normal' node show
expect 0 '^quorum +yes: 1 of 1 votes present, 1 needed' n
expect 0 '^state +normal' n s
expect 0 '^epoch +[0-9]+' -d node
expect 0 '^ +rank +node +host +votes +incarnation' -d node
expect 0 '' node set id 7 cluster demo votes 2 expected-votes 3 \
	heartbeat 50 detect 200
json id 7 node show
json cluster demo node show
json votes 2 node show
json expected_votes 3 node show
json heartbeat_ms 50 node show
json detect_ms 200 node show
expect 0 '^node +7$' node show
expect 2 'no setting is given' node set
expect 2 "'id' needs a value" node set id
expect 2 "'id' is given twice" node set id 1 id 2
expect 2 "id: 'x' is not a whole number from 1 to 2147483647" node set id x
expect 2 "id: '0' is out of range: 1 to 2147483647" node set id 0
expect 2 "id: '-1' is out of range" node set id -1
expect 2 "id: '2147483648' is out of range" node set id 2147483648
expect 2 "votes: '17' is out of range: 0 to 16" node set votes 17
expect 2 'expected-votes: .* 0 to 4096' node set expected-votes 4097
expect 2 'heartbeat: .* 10 to 10000' node set heartbeat 9
expect 2 'detect: .* 30 to 60000' node set detect 60001
expect 2 'not a whole number' node set votes 1x
expect 2 'not a whole number' node set votes ''
expect 2 "cluster: 'a b' has a byte" node set cluster 'a b'
expect 2 'cluster: .* is empty' node set cluster ''
expect 2 'longer than 63' node set cluster "$(printf 'x%063d' 0)"
expect 1 'detect: .*3 heartbeats' node set heartbeat 100 detect 200
json heartbeat_ms 50 node show
expect 1 'standalone: .*expected votes; remove them first$' node set standalone on
expect 2 "standalone: 'yes' is not on, off or auto" node set standalone yes
expect 2 'epoch-floor: .* out of range' node set epoch-floor 99999999999999999999
expect 1 'version: this module speaks only versions' node set version 19
expect 2 "version: 'new'" node set version new
expect 0 '' node set version 20
expect 0 '^version .*; this node speaks 20.*, set to 20' node show
expect 0 '^node set version 20$' save
expect 0 '' node set version auto
json version 0 node show
json standalone false node show
expect 0 '' node set expected-votes 0 votes 1 standalone on
wait_for 10 sh -c 'gsockctl node show | grep -q "^state  *normal"'
report 'node show: the state is normal if the local vote is a quorum' $?

# ---- bearers and peers ----

expect 0 '' bearer add 127.0.0.1
expect 0 '' bearer add 127.0.0.1 port 7020
expect 0 '' bearer add ::1 port 7021
expect 0 '127.0.0.1 +7020 +off +ready' bearer show
json 0.state ready bearer show
json 2.address ::1 bearer show
json 2.port 7021 bearer show
expect 1 '^gsockctl: bearer add: 127.0.0.1: bearer already exists$' bearer add 127.0.0.1
expect 1 '192.0.2.1: not an address of this node' bearer add 192.0.2.1
expect 1 'address: the unspecified address' bearer add 0.0.0.0
expect 0 '' bearer add 127.0.0.1 port 7022
expect 1 'at most 4 bearers' bearer add 127.0.0.1 port 7023
expect 2 'an address is missing' bearer add
expect 2 "'a/b' is not an IPv4 or IPv6 address, nor a name" bearer add a/b
expect 1 '127.0.0.1 port 7020: bearer already exists' bearer add 127.0.0.1:7020
expect 2 "'port' is given twice" bearer add 127.0.0.1:7020 port 7020
expect 2 'names a device' bearer add fe80::1%lo
expect 2 'is link-local' peer add fe80::1
expect 2 "port: '0' is out of range: 1 to 65535" bearer add 127.0.0.1 port 0
expect 2 "port: '65536' is out of range" bearer add 127.0.0.1 port 65536
expect 2 "did you mean 'port'" bearer add 127.0.0.1 prot 7018
expect 2 "'port' needs a value" bearer add 127.0.0.1 port
expect 2 "discover: 'yes' is not on or off" bearer add 127.0.0.1 discover yes
expect 2 "did you mean 'port'" peer add 127.0.0.1 discover on
expect 0 '' bearer del ::1 port 7021
expect 0 '' bearer add ::1 port 7021 discover on
json 2.discover true bearer show
json 0.discover false bearer show
expect 1 'no such bearer' bearer del 127.0.0.1 port 9
expect 1 '127.0.0.1 exists with port 70' bearer del 127.0.0.1 port 9
expect 0 '' bearer del 127.0.0.1 port 7022
expect 0 '' peer add 127.0.0.1 port 7100
expect 0 '' peer add ::1 port 7100
expect 1 'peer already exists' peer add 127.0.0.1 port 7100
expect 0 '' peer add 127.0.0.1
expect 0 '^127.0.0.1 +7018 +7 +[^ ]+ +self +- ' peer show
expect 1 'peer already exists' peer add 127.0.0.1
expect 0 '' peer del 127.0.0.1
expect 0 '' peer add 192.0.2.7 port 7100 alias 192.0.2.8 alias 2001:db8::7
expect 0 '^ +with 192.0.2.7: unreachable' peer show
expect 1 'peer already exists' peer add 2001:db8::7 alias 192.0.2.8
expect 1 'no such peer' peer del 192.0.2.7
expect 0 '' peer del 192.0.2.7 port 7100
expect 0 '^ +with 192.0.2.8: unreachable' peer show
expect 0 '' peer del 192.0.2.8
expect 0 '' peer del 2001:db8::7
expect 2 "'1.1.1.9' is one address too many: 8 at once" \
	peer add 1.1.1.1 alias 1.1.1.2 alias 1.1.1.3 alias 1.1.1.4 alias 1.1.1.5 \
	alias 1.1.1.6 alias 1.1.1.7 alias 1.1.1.8 alias 1.1.1.9
expect 2 "'192.0.2.2' is a second address: use one peer add for each node" \
	peer add 192.0.2.1 192.0.2.2 192.0.2.3
expect 0 '::1 +7100 +- +- +down +never' peer show
json 0.address 127.0.0.1 peer show
json 0.up false peer show
expect 1 'no such peer' peer del 127.0.0.1 port 9
expect 0 '' peer del 127.0.0.1 port 7100
expect 0 '' peer del ::1 port 7100
out=$(gsockctl peer show) && [ -z "$out" ]
report 'peer show: prints nothing without peers' $?
out=$(gsockctl -j peer show | json_check 2>&1)
report '-j peer show: prints JSON without peers, too' $?
expect 0 '' node set expected-votes 1
wait_for 10 gsockctl group show
report 'group show: succeeds once the node has a quorum' $?

# ---- unprivileged users may query, but not configure ----

if command -v setpriv >/dev/null; then
	unprivileged() {
		setpriv --reuid 65534 --regid 65534 --clear-groups \
			--bounding-set=-net_admin "$@"
	}
	for args in 'bearer add 127.0.0.1 port 7030' 'bearer del 127.0.0.1' \
		'peer add 127.0.0.1 port 9' 'peer del 127.0.0.1' 'node set votes 3'; do
		# shellcheck disable=SC2086
		out=$(unprivileged gsockctl $args 2>&1)
		rc=$?
		verb=$(cut -d ' ' -f 1-2 <<<"$args")
		[ $rc = 1 ] && [ "$out" = "gsockctl: $verb: needs CAP_NET_ADMIN" ]
		report "not permitted: $verb" $?
	done
	for args in 'node show' 'bearer show' 'peer show' 'group show' \
		'counters show'; do
		# shellcheck disable=SC2086
		out=$(unprivileged gsockctl $args 2>&1)
		rc=$?
		report "permitted: $args" $rc
	done
fi

# ---- groups: monitor and cat ----

expect 1 'nobody: no such group' group show nobody
expect 1 'no such group' member show nobody
expect 2 'the name of a group is missing' member show
expect 2 'the name of a group is missing' cat
expect 2 "'a/b' has a byte" cat a/b
expect 2 "'total.' is not an order: none, fifo, causal, total or safe" \
	cat -o total. room
expect 2 'nothing is not an order' cat room -o

gsockctl monitor >"$tmp/mon" 2>&1 &
mon=$!
gsockctl -j monitor >"$tmp/mon.json" 2>&1 &
monj=$!
# Both monitors have subscribed once they have printed a notification.
monitors_ready() {
	gsockctl node set heartbeat 40 && gsockctl node set heartbeat 50
	[ -s "$tmp/mon" ] && [ -s "$tmp/mon.json" ]
}
wait_for 10 monitors_ready
report 'monitor: shows changes of the node' $?

mkfifo "$tmp/in.a" "$tmp/in.b"
gsockctl cat room <"$tmp/in.a" >"$tmp/a" 2>&1 &
a=$!
exec 3>"$tmp/in.a"
wait_for 10 file_has "$tmp/a" '^view [0-9]+[.][0-9]+: 1 member: 7/[0-9]+\* joined 7/[0-9]+$'
report_file "$tmp/a" 'cat: shows the first view' $?
gsockctl -j cat -o fifo room <"$tmp/in.b" >"$tmp/b" 2>&1 &
b=$!
exec 4>"$tmp/in.b"
wait_for 10 file_has "$tmp/a" '^view .*: 2 members: .* joined 7/[0-9]+$'
report_file "$tmp/a" 'cat: shows the view with a second member' $?

printf 'one\n\ntw\too\n\033[31m\n' >&3
# The checks below expect these lines before those of the second member.
wait_for 10 file_has "$tmp/b" '\[31m'
printf 'caf\303\251 "\\\\"\n\377\n' >&4
wait_for 10 file_has "$tmp/a" '^7/[0-9]+: \\xff$'
report_file "$tmp/a" 'cat: escapes bytes that are not UTF-8' $?
wait_for 10 file_has "$tmp/b" '"hex":"ff"'
report_file "$tmp/b" 'cat -j: prints bytes that are not UTF-8 in hexadecimal' $?
file_has "$tmp/a" '^7/[0-9]+: one$' && file_has "$tmp/a" '^7/[0-9]+: $' &&
	file_has "$tmp/a" "^7/[0-9]+: tw	oo\$" &&
	file_has "$tmp/a" '^7/[0-9]+: \\x1b\[31m$'
report_file "$tmp/a" 'cat: preserves tabs and empty lines, and escapes control sequences' $?
out=$(json_check text <"$tmp/b" | grep -c .) && [ "$out" = 4 ]
report 'cat -j: prints one JSON value per line' $?
[ "$(json_check order <"$tmp/b" | tr '\n' ' ')" = 'total total total total fifo fifo ' ]
report_file "$tmp/b" 'cat -o fifo: sends its lines with this order level' $?

expect 0 '^rw------- +0 +0 +room +[0-9]+[.][0-9]+ +2 +2 +total +[0-9]+$' group show
json 0.mode rw------- group show
expect 0 '^name room .* epoch [0-9]+ ' -d group show
json name room group show room
json 0.members 2 group show
json 0.slow_node 0 group show
json 1.rank 1 member show room
json 1.local true member show room
json 1.user 0 member show room
json 1.label '' member show room
expect 0 '^1 +7 +[^ ]+ +[0-9]+ +[1-9][0-9]* +0 +\* this node$' member show room

wait_for 10 file_has "$tmp/mon" '^[0-9-]+ [0-9:.]+ group room: view [0-9]+[.][0-9]+, 2 members'
report_file "$tmp/mon" 'monitor: shows each new view of a group' $?
wait_for 10 file_has "$tmp/mon.json" '"event":"group".*"name":"room"'
out=$(json_check event <"$tmp/mon.json" 2>&1)
report 'monitor -j: prints one JSON value per line' $?

# The last line has no newline. cat leaves after all its lines were delivered to it.
seq 1 2000 >&4
printf 'last' >&4
exec 4>&-
wait $b
rc=$?
out=$(tail -n 3 "$tmp/b")
[ $rc = 0 ] && [ "$(json_check text <"$tmp/b" | tail -n 2001 | md5sum)" = \
	"$( (seq 1 2000; echo last) | md5sum)" ]
report 'cat: leaves after all its lines were delivered' $?
wait_for 10 file_has "$tmp/a" '^view .*: 1 member: 7/[0-9]+\* left 7/[0-9]+ \(leave\)$'
out=$(grep -v '^7/' "$tmp/a")
report 'cat: shows the view without the member that has left' $?

gsockctl cat room </dev/null >"$tmp/c" 2>&1
rc=$?
out=$(cat "$tmp/c")
[ $rc = 0 ] && file_has "$tmp/c" '^view .*: 2 members'
report 'cat: joins and leaves when there is nothing to send' $?

gsockctl cat -k room </dev/null >"$tmp/k" 2>&1 &
k=$!
wait_for 10 file_has "$tmp/k" '2 members'
printf 'kept\n' >&3
wait_for 10 file_has "$tmp/k" 'kept'
report_file "$tmp/k" 'cat -k: remains a member after the end of its input' $?
kill -TERM $k
wait $k
rc=$?
out=$(cat "$tmp/k")
report 'cat: exits with status 0 on SIGTERM' $rc

head -c 1100000 /dev/zero | tr '\0' x >"$tmp/long"
out=$(gsockctl cat room <"$tmp/long" 2>&1 | cut -c 1-100)
rc=${PIPESTATUS[0]}
grep -q 'more than 1048576 bytes' <<<"$out"
report 'cat: rejects a line that is too long' $?
(head -c 1048576 "$tmp/long"; echo) >"$tmp/max"
gsockctl cat room <"$tmp/max" >"$tmp/max.out" 2>&1
rc=$?
out=$(cut -c 1-100 "$tmp/max.out")
[ $rc = 0 ] && [ "$(grep -E '^7/[0-9]+: x' "$tmp/max.out" | sed 's/^[^ ]* //' |
	md5sum)" = "$(md5sum <"$tmp/max")" ]
report 'cat: sends a line of the maximum length' $?

exec 3>&-
wait $a
rc=$?
out=$(grep -v '^7/' "$tmp/a" | cut -c 1-100)
report 'cat: exits with status 0 as the last member' $rc

kill -INT $mon
kill -TERM $monj
wait_for 10 gone $mon && wait_for 10 gone $monj
report 'monitor: exits on SIGINT and on SIGTERM' $?
wait $mon
rc=$?
out=$(tail -n 3 "$tmp/mon")
report 'monitor: exits with status 0' $rc

expect 0 '' counters show
expect 0 ' 0$' counters show -a
out=$(gsockctl -j -a counters show | json_check 2>&1)
report '-j -a counters show: prints JSON' $?

finish
