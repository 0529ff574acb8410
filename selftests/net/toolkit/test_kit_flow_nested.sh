#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock flow run in a hierarchy: "lock" and "stable" on three racks of three, while
# delegates are killed and a rack is cut off; three levels; bad names; and access rules.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/flow.sh
. "$(dirname "$0")/../lib/flow.sh"

cat >both.flow <<'END'
object both(bool wants, up set received) : bool holds, s-up set everywhere {
  holds := lock(wants);
  everywhere := stable(received);
}
END

# Rack a is on node 1, b on node 2, and c on node 3. A member is called like a1.
declare -A node_of=([a]=1 [b]=2 [c]=3)
site=site
member() {
	start "$1" "${node_of[${1::1}]}" both.flow "$site/${1::1}" "${@:2}" &&
		wait_for 20 said "$1" '^everywhere={'
}
# each FUNCTION NAMES ARGUMENT...
each() {
	local name
	for name in $2; do "$1" "$name" "${@:3}" || return; done
}
never() { ! said "$@"; }
# view_of GROUP: print the id of its view.
view_of() { in_node 1 gsockctl -j group show "$1" | grep -oE '"(epoch|seq)": *[^,]+' | tr -d ' '; }

starts() {
	local all='a1 a2 a3 b1 b2 b3 c1 c2 c3'
	nodes_up 3 && each member "$all" && each set_inputs "$all" 'received={1..2}' &&
		wait_for 10 each has "$all" 'everywhere={1..2}' holds=false &&
		set_inputs b3 wants=true && wait_for 10 has b3 holds=true && set_inputs a3 wants=true
}
check 'three racks of three agree, and one member gets the lock' starts

local_join() {
	local before own
	others() { view_of flow:site && view_of flow:site:a && view_of flow:site:b; }
	before=$(others) && own=$(view_of flow:site:c) && [ "$(wc -w <<<"$before")" -ge 6 ] &&
		member c4 'received={1..2}' && [ "$(view_of flow:site:c)" != "$own" ] &&
		[ "$(others)" = "$before" ] && kill_bg c4
}
check 'a join in one rack causes no view in another, nor in the parent' local_join

# b2 is stopped, so that it cannot succeed b1. The parent ceases to exist.
no_delegate() {
	kill -STOP "${pid[b2]}" && kill -9 "${pid[a1]}" "${pid[b1]}" "${pid[c1]}" &&
		each set_inputs 'a2 a3 c2 c3' 'received={1..5}' && set_inputs b3 'received={1..3}' &&
		wait_for 10 each said 'a3 c3' 'flow:site waits for a delegate of flow:site:b' &&
		has b3 holds=true && never a3 holds=true && each has 'a3 c3' 'everywhere={1..2}'
}
check 'all delegates are killed, and the new parent waits for the rack that has none' no_delegate
kill_bg a1 b1 c1 2>/dev/null

remedy() {
	local command
	command=$(grep -o -m 1 "gsockctl member evict [^']*" a3.out)
	# shellcheck disable=SC2086
	in_node 1 $command && wait_for 10 each has 'a3 b3 c3' 'everywhere={1..3}' && kill_bg b2 &&
		has b3 holds=true && never a3 holds=true
}
check 'the printed command gives it a delegate, which keeps the lock' remedy

partition() {
	link_cut 2 && wait_for 10 has a3 holds=true && has b3 holds=none && [ b3.out -ot a3.out ] &&
		wait_for 10 has c3 'everywhere={1..5}' && link_heal 2 &&
		wait_for 40 has b3 holds=false 'everywhere={1..5}' &&
		set_inputs a3 wants=false && wait_for 10 has b3 holds=true
}
check 'a rack that is cut off withdraws first, stops counting, and later queues again' partition

rack_ends() {
	set_inputs c3 wants=true && kill_bg b3 && wait_for 10 has c3 holds=true &&
		[ "$(grep -c @execution c3.out)" = 1 ]
}
check 'a rack whose last member is killed releases the lock' rack_ends

refusals() {
	gives 71 'another program, number of levels' flow 1 lock site/d &&
		gives 71 'group flow:site runs another' flow 1 both.flow site/d/e &&
		gives 71 'group flow:site runs another' flow 1 both.flow site &&
		gives 2 'each part of a name' flow 1 lock site//a &&
		gives 2 'each part of a name' flow 1 lock 'site/a:b' &&
		gives 2 'at most 4 levels' flow 1 lock a/b/c/d/e &&
		gives 2 'at most 58 characters' flow 1 lock "$(printf %030d/%030d 0 0)" &&
		has c3 holds=true
}
check 'another program, another depth and bad names are refused' refusals </dev/null
kill_bg a2 a3 c2 c3

# The site of rack b loses its only member, so that the top must look for the rack itself.
three_levels() {
	site=dc/x each member 'a1 a2' && site=dc/y each member 'b1 b2 b3' &&
		set_inputs b3 wants=true && wait_for 10 has b3 holds=true &&
		set_inputs a2 wants=true && kill -STOP "${pid[b2]}" && kill_bg b1 a1 &&
		wait_for 10 said a2 'flow:dc waits for a delegate of flow:dc:y:b' &&
		kill_bg b2 && each set_inputs 'a2 b3' 'received={7}' &&
		wait_for 10 each has 'a2 b3' 'everywhere={7}' && never a2 holds=true &&
		has b3 holds=true && set_inputs b3 wants=false && wait_for 10 has a2 holds=true
}
check 'the same on three levels' three_levels
kill_bg a2 b3

manual() {
	cat >total.flow <<-'END'
		object total(int mine) : same int everywhere {
		  same int here;
		  here := sum mine;
		  everywhere := parent total(here) else here;
		}
	END
	start a1 1 total.flow sum/a mine=1 && start a2 2 total.flow sum/a mine=2 &&
		start b1 3 total.flow sum/b mine=4 && wait_for 10 each has 'a1 a2 b1' everywhere=7 &&
		kill_bg a1 && wait_for 10 each has 'a2 b1' everywhere=6
}
check 'man 7 gsock-flow: the total' manual
kill_bg a2 b1

as_user() {
	/bin/nsenter "-n/run/netns/n$1" /usr/bin/setpriv --reuid 1000 \
		timeout $((20 * scale)) gsock flow run lock "$2" wants=true
}
rules() {
	local n
	start a1 1 lock own/a && wait_for 10 has a1 holds=false &&
		gives 71 'group flow:own' as_user 2 own/b || return
	for n in 1 2; do
		in_node "$n" gsockctl access add 'flow:ruled*' member user 1000 || return
	done
	start a2 1 lock ruled/a && wait_for 10 has a2 holds=false &&
		as_user 2 ruled/b | grep -m 1 holds=true &&
		in_node 2 gsockctl access add flow:ruled:a &&
		gives 71 "'flow:ruled:a' is granted separately" as_user 2 ruled/c
}
check 'a user needs one rule for all groups of the hierarchy' rules </dev/null

hidden_rack() {
	start a3 1 --mode 0666 lock wide/a && wait_for 10 has a3 holds=false &&
		in_node 1 gsockctl group set flow:wide:a mode 600 &&
		gives 71 'may not read group flow:wide:a' as_user 1 wide/b
}
check 'a delegate that may not read another rack fails' hidden_rack </dev/null
kill_bg a1 a2 a3

# vacate SITE: a3 holds the lock, and its rack has no delegate, so that the parent ends.
vacate() {
	local name
	for name in a1 a2 a3; do
		start "$name" 1 lock "$1/a" && wait_for 10 has "$name" holds=false || return
	done
	set_inputs a3 wants=true && wait_for 10 has a3 holds=true &&
		kill -STOP "${pid[a2]}" && kill_bg a1 && wait_for 10 no_group "flow:$1"
}
no_group() { ! in_node 1 gsockctl group show "$1"; }

vacant_name() {
	vacate gap && gives 71 'is above flow:gap:a' flow 2 lock gap wants=true &&
		wait_for 10 no_group flow:gap &&
		gives 71 'is above flow:gap:a' flow 2 stable gap/b
}
check 'while the parent has no member, a flat lock and another program are refused' \
	vacant_name </dev/null

squatter() {
	wait_for 10 no_group flow:gap && start b1 2 elect gap && wait_for 10 said b1 leader= &&
		kill -CONT "${pid[a2]}" && wait_for 10 said a3 'waits to join its parent' &&
		has a3 holds=true && kill_bg b1 && set_inputs a3 wants=false &&
		set_inputs a2 wants=true && wait_for 10 has a2 holds=true
}
check 'a rack waits for a program that has taken the name of its parent' squatter
kill_bg a2 a3

# Node 3 lacks the rule. Neither that rack nor a private group is in the way of "rule/b".
missing_rule() {
	in_node 2 gsockctl access del flow:ruled:a && vacate ruled &&
		gives 71 'access rule that this host lacks' as_user 3 ruled/b &&
		gives 71 'access rule that this host lacks' as_user 3 ruled &&
		start b1 2 elect rule:private && wait_for 10 said b1 leader= &&
		as_user 3 rule/b | grep -m 1 holds=true
}
check 'a host that lacks the rule is refused, although it sees no rack and no parent' \
	missing_rule </dev/null
kill_bg a2 a3 b1

cd / && rm -r "$dir"
nodes_down
finish
