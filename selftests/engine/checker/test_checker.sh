#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests build/checker: malformed input, histories in several files, and histories from
# the simulator. Prints TAP.
#
# 	test_checker.sh CHECKER SIM SIM_WITH_MUTANTS
set -u
checker=$1 sim=$2 mutants=$3
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# checker_says STATUS PATTERN ARGUMENT...
checker_says() { says "$1" "$2" "$checker" "${@:3}"; }

# good: print a correct history with two members and one message.
# malformed LINE PATTERN: expect that history to be rejected if LINE is appended.
good() {
	cat <<-'END'
	{"e":"join","m":"a","g":"x"}
	{"g":"x","m":"b","e":"join"}
	{"e":"view","m":"a","g":"x","view":"7.1","self":"1:ab:5","members":["1:ab:5","2:CD:6"]}
	{"e":"view","m":"b","g":"x","view":"7.1","self":"2:cd:6","members":["1:ab:5","2:cd:6"]}
	{"e":"send","m":"a","g":"x","id":"one","order":"total","len":3}
	{"e":"sent","m":"a","id":"one","view":"7.1"}
	{"e":"deliver","m":"a","g":"x","id":"one","from":"1:ab:5","view":"7.1","order":"total","pos":1,"len":3,"ok":true,"lamport":9}
	{"e":"deliver","m":"b","g":"x","id":"one","from":"1:ab:5","view":"7.1","order":"total","pos":1,"len":3,"ok":true,"other":[{}]}
	{"e":"epoch","n":1,"inc":"ab","epoch":7,"before":0,"nodes":["1:ab","2:cd"],"at":5}
	END
}

malformed() {
	good >"$tmp/bad"
	printf '%s\n' "$1" >>"$tmp/bad"
	checker_says 2 "^checker: $tmp/bad:10: .*$2" "$tmp/bad"
}

good >"$tmp/good"
check 'a correct history has no violation' checker_says 0 \
	'^checker: 9 lines, 2 members, 1 messages, 1 views, 0 violations$' \
	"$tmp/good"
check 'refused: a file that does not exist' checker_says 2 \
	'no-such-file: No such file' "$tmp/no-such-file"
check 'without an argument the usage is shown' checker_says 2 '^usage: '
check 'refused: a limit that is not a number' checker_says 2 \
	'limit needs a number, not "-1"' --limit -1 x
check 'refused: an unknown option' checker_says 2 '^usage: ' --lots x

check 'refused: an empty line' malformed '' 'invalid JSON'
check 'refused: half a line' malformed '{"e":"end","m":"a"' 'invalid JSON'
check 'refused: two objects in a line' malformed '{"e":"end","m":"a"} {}' 'invalid JSON'
check 'refused: a trailing comma' malformed '{"e":"end","m":"a",}' 'invalid JSON'
check 'refused: a list' malformed '["e"]' 'not a JSON object'
check 'refused: no event' malformed '{"m":"a"}' '"e" is missing'
check 'refused: an unknown event' malformed '{"e":"jump","m":"a"}' '"jump" is not an event'
check 'refused: a number instead of a string' malformed '{"e":"end","m":4}' '"m" is missing or not'
check 'refused: an unknown member' malformed '{"e":"end","m":"c"}' '"c" has not joined'
check 'refused: a second join' malformed '{"e":"join","m":"a","g":"x"}' 'joins twice'
check 'refused: another group' malformed \
	'{"e":"send","m":"a","g":"y","id":"two","order":"fifo","len":1}' \
	'not in group "y"'
check 'refused: an unknown order' malformed \
	'{"e":"send","m":"a","g":"x","id":"two","order":"all","len":1}' \
	'"all" is not an order'
check 'refused: a negative length' malformed \
	'{"e":"send","m":"a","g":"x","id":"two","order":"fifo","len":-1}' \
	'"len" is missing'
check 'refused: a message that is sent twice' malformed \
	'{"e":"send","m":"a","g":"x","id":"one","order":"fifo","len":1}' \
	'"one" is sent twice'
check 'refused: a second result of a send' malformed '{"e":"sent","m":"a","id":"one"}' \
	'has not sent message "one"'
check 'refused: a wrong address' malformed \
	'{"e":"send","m":"a","g":"x","id":"two","order":"fifo","len":1,"to":"1:0xab:5"}' \
	'"1:0xab:5" is not node:inc:port'
check 'refused: a wrong view number' malformed \
	'{"e":"left","m":"a","view":"7"}' 'not epoch.seq'
check 'refused: a wrong member of a view' malformed \
	'{"e":"view","m":"a","g":"x","view":"7.2","self":"1:ab:5","members":["1:ab:5","b"]}' \
	'entry 2 is not'
check 'refused: members that left without those that joined' malformed \
	'{"e":"view","m":"a","g":"x","view":"7.2","self":"1:ab:5","members":[],"left":[]}' \
	'"joined" is missing or not a list'
check 'refused: a wrong member that left' malformed \
	'{"e":"view","m":"a","g":"x","view":"7.2","self":"1:ab:5","members":[],"joined":[],"left":["b"]}' \
	'"left": entry 1 is not'
check 'refused: a wrong node' malformed \
	'{"e":"epoch","n":1,"inc":"ab","epoch":8,"before":7,"nodes":["0:ab"]}' \
	'entry 1 is not id:inc'
check 'refused: a quorum that is not true or false' malformed \
	'{"e":"epoch","n":1,"inc":"ab","epoch":8,"before":7,"nodes":[],"quorum":0}' \
	'"quorum" is missing or not'
check 'refused: an epoch too large' malformed \
	'{"e":"epoch","n":1,"inc":"ab","epoch":99999999999999999999,"before":7,"nodes":[]}' \
	'"epoch" is missing'
{ good; printf '{"e":"end","m":"a"}\n{"e":"crash","m":"a"}\n'; } >"$tmp/two"
check 'refused: two ends of one member' checker_says 2 \
	'two:11: member "a" has both exited' "$tmp/two"

# Three files: the sender's lines, the receiver's, and their final events.
good | grep -v '"m":"b"' >"$tmp/a"
good | grep '"m":"b"' >"$tmp/b"
printf '{"e":"end","m":"a"}\n{"e":"crash","m":"b"}\n' >"$tmp/c"
check 'a history can have a file for each member, in any order' checker_says 0 \
	'^checker: 11 lines, .* 0 viol' \
	"$tmp/b" "$tmp/a" "$tmp/c"
check 'with --each every file is a separate history' checker_says 1 \
	"^checker: $tmp/b: 3 lines, 1 members" --each \
	"$tmp/good" "$tmp/b"

# a sends "one" after delivering "two", and b sends "two" after delivering "one". So one
# of the messages was delivered before it was sent.
cat >"$tmp/cycle" <<'END'
{"e":"join","m":"a","g":"x"}
{"e":"join","m":"b","g":"x"}
{"e":"view","m":"a","g":"x","view":"7.1","self":"1:ab:5","members":["1:ab:5","2:cd:6"]}
{"e":"view","m":"b","g":"x","view":"7.1","self":"2:cd:6","members":["1:ab:5","2:cd:6"]}
{"e":"deliver","m":"a","g":"x","id":"two","from":"2:cd:6","view":"7.1","order":"fifo","pos":1,"len":3,"ok":true}
{"e":"send","m":"a","g":"x","id":"one","order":"fifo","len":3}
{"e":"deliver","m":"b","g":"x","id":"one","from":"1:ab:5","view":"7.1","order":"fifo","pos":1,"len":3,"ok":true}
{"e":"send","m":"b","g":"x","id":"two","order":"fifo","len":3}
END
check 'a message that was read before it was sent is found' checker_says 1 \
	"^V3: message two at a before it was sent \[$tmp/cycle:5\]" \
	"$tmp/cycle"

# violates SED_SCRIPT PATTERN LINES: expect a violation after this edit of the
# history, reported with these line numbers.
violates() {
	sed "$1" "$tmp/good" >"$tmp/other"
	checker_says 1 "^$2 .*$tmp/other:$3\]" "$tmp/other"
}
check 'the report names the lines of a message with a corrupt payload' violates \
	'8s/true/false/' 'V3: message one at b has' \
	'8, .*5'
check 'the report names the lines of two versions of one view' violates \
	'4s/cd:6","m/ce:6","m/;4s/2:cd:6"\]/2:ce:6"]/' \
	'V1: view 7.1 differs at rank 1' '4, .*3'

# with_diff JOINED LEFT: append a view without b, with these reported joins and leaves.
with_diff() {
	{
		good
		printf '{"e":"view","m":"a","g":"x","view":"%s","self":"1:ab:5","members":["1:ab:5"%s],"joined":[%s],"left":[%s]}\n' \
			7.2 '' "$1" "$2" 7.3 ',"3:e:1"' '"3:e:1"' ''
	} >"$tmp/diff"
}
with_diff '' '"2:cd:6"'
check 'joins and leaves lead to the members of the view' checker_says 0 \
	' 0 viol' "$tmp/diff"
ghost="^V1: a has 2 members .* not the 1 of view 7.2 .*$tmp/diff:10"
with_diff '' ''
check 'an unreported leave is found' checker_says 1 \
	"$ghost" "$tmp/diff"
with_diff '' '"2:ce:6"'
check 'a leave of a member that was not there is found' checker_says 1 "$ghost" "$tmp/diff"
with_diff '"1:ab:5"' '"2:cd:6"'
check 'a join of a member that was there is found' checker_says 1 "$ghost" "$tmp/diff"

# with_suspension KEYS: b is suspended, resumes with these keys, and installs the next view
# without having delivered the message.
with_suspension() {
	{
		good | grep -v '"deliver","m":"b"'
		printf '{"e":"suspended","m":"b"}\n{"e":"resumed","m":"b"%s}\n' "$1"
		good | sed -n '/"e":"view"/s/7\.1/7.2/p'
	} >"$tmp/resumed"
}
with_suspension ''
check 'a suspended member may miss a message' checker_says 0 ' 0 viol' "$tmp/resumed"
with_suspension ',"missed":false'
check 'a member that resumes without a loss must not miss a message' checker_says 1 \
	'^V2: .*message one' "$tmp/resumed"

# send_while_suspended [LINE...]: a sends during a suspension that ends without a loss, and
# never delivers that message. The LINEs follow.
send_while_suspended() {
	good
	printf '%s\n' '{"e":"suspended","m":"a"}' \
		'{"e":"send","m":"a","g":"x","id":"two","order":"fifo","len":1}' \
		'{"e":"resumed","m":"a","missed":false}' \
		'{"e":"sent","m":"a","id":"two","view":"7.1"}' "$@" '{"e":"end","m":"a"}'
} >"$tmp/resumed"
send_while_suspended
check 'a message that was sent as a suspension ended must arrive' checker_says 1 \
	'^V9: .*message two' "$tmp/resumed"
send_while_suspended '{"e":"suspended","m":"a"}' '{"e":"resumed","m":"a"}'
check 'a later suspension may lose it' checker_says 0 ' 0 viol' "$tmp/resumed"

# The simulator checks a run as it goes, and build/checker checks its history
# afterwards. Both must reach the same verdict.
accepts_correct_runs() {
	"$sim" --seeds 20 --first 501 --history "$tmp/h" || return
	"$checker" --each "$tmp"/h/*.jsonl 2>&1 | tee "$tmp/out"
	[ "${PIPESTATUS[0]}" = 0 ] && [ "$(grep -c ' 0 violations$' "$tmp/out")" = 20 ]
}
check '20 correct histories of the simulator have no violation' accepts_correct_runs

finds_same_violations() {
	local mutant=$1 seeds seed property

	rm -rf "$tmp/h"
	# A run ends at its first violation. Without a quorum, that is mostly V15.
	seeds=10
	[ "$mutant" != NO_QUORUM ] || seeds=60
	"$mutants" --mutant "$mutant" --seeds "$seeds" --history "$tmp/h" >"$tmp/seeds"
	# A history does not show missed deadlines (V11), application state (V12), or
	# the order in time of events at different members (V15).
	sed -nE 's/^seed ([0-9]+): (V[0-9]+) violated.*/\1 \2/p' "$tmp/seeds" |
		grep -v ' V1[125]$' >"$tmp/bad"
	cat "$tmp/seeds"
	[ -s "$tmp/bad" ] || return

	while read -r seed property; do
		checker_says 1 "^$property: " "$tmp/h/seed-$seed.jsonl" || return
	done <"$tmp/bad"
}

for mutant in VIEW_RANKS_DIFFER MARKERS_IGNORED FRAGS_SWAPPED WRONG_VIEW_STAMP FIFO_OVERTAKE \
	VCLOCK_IGNORED TOTAL_UNSEQUENCED NO_QUORUM; do
	check "mutant $mutant: the checker finds what the simulator finds" \
		finds_same_violations "$mutant"
done
finish
