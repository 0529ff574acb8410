#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests "gsock flow check" and "gsock flow simulate", which need no module. Prints TAP.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=selftests/lib/tap.sh
. "$top/selftests/lib/tap.sh"
PATH=$top/build/bin:$PATH
cd "$tmp" || exit

"$top/selftests/net/tutorial.sh" "$top/libgsock/man/gsock-flow-tutorial.7" 'flow run|kill' >out
result $? 'the tutorial shows what its commands print'

# says NAME STATUS PATTERN ARGUMENT...: check the exit status, and a part of the output.
says() {
	gsock flow "${@:4}" >out 2>&1
	[[ $? = "$2" && $(<out) == *$3* ]]
	result $? "$1"
}
# acts NAME COUNT TEXT: the program TEXT fails in a run of COUNT actions, with any seed.
acts() {
	local seed
	echo "$3" >p.flow
	for seed in 1 2 3; do
		gsock flow simulate --seed $seed p.flow >out
		[[ $? = 1 && $(grep -cE ' (joins|crashes|sets an input)' out) = "$2" ]] || seed=0
		[ $seed != 0 ] || break
	done
	result $((!seed)) "$1"
}

for file in "$top"/libgsock/experimental/flow/std/*.flow; do
	says "${file##*/} keeps its promises" 0 'no violation' simulate -r 200 "$file"
done
cat >p.flow <<'END'
object mutex(bool wants) : bool holds {
  holds := lock(wants);
  where (holds) invariant sum 1 <= 1;
}
object commit(up set yes, up set no) : set committed, set aborted {
  committed, aborted := decide(yes, no);
  invariant committed & union aborted = {};
}
END
says 'lock has one holder' 0 'no violation' simulate -r 500 -n 8 -o mutex p.flow
says 'decide decides one way' 0 '{"runs":500,"members":4}' simulate -r 500 -j p.flow
echo 'object o(bool sick) : int n { bool some; int k; n := sum sick; some := any sick;
	k := sum 1; invariant (n > 0) = some and n <= k; }' >count.flow
says 'a sum of bools counts them, down to 0' 0 'no violation' simulate -r 200 count.flow
says 'the ports as JSON' 0 '"inputs":\[{"name":"yes","type":"set","qualifier":"up"}' \
	check -j p.flow
says 'an unknown object' 1 "p.flow: error: there is no object 'x'" check -o x p.flow
says 'a file without a dot' 2 "has atomic, *; write './prog' for a file" check prog
says 'a missing file' 2 'No such file' check ./prog
says 'a directory' 2 'Is a directory' check .
says 'an endless file' 1 'longer than 65536 bytes' check /dev/zero
says 'too many members' 2 '--members' simulate -n 9 lock

printf 'object o(bool b) : int x {\n\twhere (b ∧ b) x := y; # \033[2J\n}\n' >p.flow
says 'the caret follows tabs and UTF-8, and no escape is printed' 1 \
	"p.flow:2:21: error: 'y' is not declared
    2 | 	where (b ∧ b) x := y; # [?]\\[2J
      | 	                   ^
remedy: " check p.flow
echo 'object o(up set s) : s-up set u { u := union s; }' >union.flow
says 'the remedy for a union leaves no member out' 1 "write 'u | union" check union.flow
echo 'object o() : int x { int y = 3; }' >equals.flow
says 'an initial value after =' 1 "expected ':=' before '='" check equals.flow
says 'an error as JSON' 1 '{"file":"p.flow","line":2,"column":21,"error":' check -j p.flow

echo 'object o() : s-up int n { int k := 0; k := k + sum 1; n := k; }' >p.flow
says 'endless rounds' 1 'the rounds go on*ends a round   n=4 k=4' simulate p.flow
says 'which can be allowed' 0 'no violation' simulate -r 100 --endless p.flow
echo 'object o(int i) : int l { l := elect(i); }' >p.flow
says 'the timeline shows an embedded flow that fails' 1 \
	'"event":"sets an input","changes":{"i":"1","elect.candidate":"1"}}]}' simulate -j p.flow

echo 'object o(up int i) : int b { b := barrier(i); invariant b <= i; }' >p.flow
says 'an invariant that fails for want of a value' 1 "reason: 'i' has no value" simulate p.flow

acts 'a run needs a crash' 3 'object o() : s-up int n { n := sum 1; }'
acts 'a run needs a constant of the program' 2 \
	'object o(int i) : int n { n := max i; invariant not (n > 1000); }'
acts 'a run needs an input to change during a join' 4 \
	'object o(int i) : int n { s-up int x := 0; where (x <= i) x := min i; n := x; }'
acts 'a run needs a member to lag' 4 \
	'object o(bool w) : bool h { int o; where (w) o := max id; h := o = id;
	where (h) invariant sum 1 <= 1; }'
finish
