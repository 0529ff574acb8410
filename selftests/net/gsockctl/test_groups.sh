#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Managing groups from a shell: group del, the causes of refusals, and cat as a client, each
# also through a crash and a partition.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
chmod 777 "$tmp"

# as NODE UID COMMAND..., and "job NAME NODE UID COMMAND..." for the background.
as() { /bin/nsenter "-n/run/netns/n$1" -S "$2" -G "$2" "${@:3}"; }
job() { launch "$1" "$tmp/$1.log" /bin/nsenter "-n/run/netns/n$2" -S "$3" -G "$3" "${@:4}"; }
logs() { wait_for 20 grep -E -- "$2" "$tmp/$1.log" || { cat "$tmp/$1.log" && false; }; }
ends_with() { wait_for 20 exited "$1" && exits "$2" wait "${pid[$1]}"; }
no_group() { gives 1 'no such group' ctl "$1" group show "$2"; }
heal() { link_heal 3 && wait_for 40 all_in_view 3 1 2 3; }

# members GROUP UID [OPTION...]: start a member on each node, as the jobs GROUP1 to GROUP3.
members() {
	local i
	for i in 1 2 3; do
		job "$1$i" "$i" "$2" gsockctl cat -k "$1" "${@:3}" &&
			wait_for 10 group_has "$i" "$1" "$i" || return
	done
	wait_for 10 group_has 1 "$1" 3
}

# ask NODE LINES ARGUMENT...: run cat as root, with these lines as its input.
ask() { printf %b "$2" | ctl "$1" cat "${@:3}"; }

check 'three nodes form a cluster' nodes_up 3 || finish

# ---- deleting a group ----

ends_everywhere() {
	local i
	members "$1" "$2" && job client 2 "$2" gsockctl cat -c -k "$1" &&
		wait_for 10 prints '^client' 1 member show "$1" &&
		gives 0 '^$' ctl 2 group del "$1" && no_group 2 "$1" || return
	for i in 1 2 3; do logs "$1$i" '^evicted' && ends_with "$1$i" 1 || return; done
	logs client disconnected && ends_with client 1
}
check 'group del evicts the members and clients of root on all nodes' ends_everywhere ops 0
check 'and those of a user' ends_everywhere team 1002
check 'who is told why the name is not free yet' \
	gives 1 'deleted a few seconds ago' as 2 1002 gsockctl cat team </dev/null
check 'root can use it at once' ask 1 '' team
check 'the user can later, since no rule was added' \
	wait_for 10 as 2 1002 gsockctl cat team </dev/null
check 'a group that does not exist is an error' gives 1 "no group 'none'" ctl 1 group del none

members kept 0 --mode 666
check 'a user who may join may not delete' gives 1 CAP_NET_ADMIN as 2 1002 gsockctl group del kept
check 'nor may the root of a user namespace' gives 1 CAP_NET_ADMIN on 2 \
	/usr/bin/setpriv --reuid 1002 --regid 1002 --clear-groups /usr/bin/unshare -Ur \
	gsockctl group del kept
from_container() {
	ip netns add box && ctl 1 container attach box netns box member kept &&
		gives 1 'attached|container' /bin/nsenter -n/run/netns/box gsockctl group del kept
}
check 'nor the root of a container that is a member' from_container
check 'the group is intact' group_has 1 kept 3
kill_bg kept1 kept2 kept3

# The request of node 3 is slow, while root on node 2 creates the group again at once.
deletes_once() {
	job again 2 0 sh -c 'gsockctl cat -k again; exec gsockctl cat -k again' &&
		wait_for 10 group_has 3 again 1 &&
		tc -n n3 qdisc add dev eth0 root netem delay $((150 * scale))ms &&
		gives 0 'created the group again|^$' ctl 3 group del again || return

	# This message follows all requests of node 3.
	wait_for 10 ask 3 'last\n' again -c && logs again ': last$' && ! exited again
}
check 'a deletion over a slow link does not end the next group of that name' deletes_once
tc -n n3 qdisc del dev eth0 root
kill_bg again

# A rule alone does not end a group that has a state.
squatter_with_state() {
	job squatter 2 1002 sh -c 'while :; do map cache; usleep 50000; done' &&
		wait_for 20 as 2 1002 map cache set k theirs && ctl 1 access add cache &&
		gives 1 'in use' on 1 timeout 10 map cache && ctl 1 group del cache &&
		job cache 1 0 map cache && wait_for 20 on 1 map cache set mine v &&
		logs squatter 'Permission denied' && group_has 1 cache 1 &&
		no shows theirs on 1 map cache get k
}
check 'access add and group del take a name from a user who keeps trying' squatter_with_state
kill_bg squatter cache

# ---- locks and stores ----

# hold NAME NODE LOCK [OPTION...]: a holder that ignores SIGTERM, and writes its name until it
# is killed. Its stop time is long enough for a successor that starts too early to overlap.
hold() {
	job "$1" "$2" 0 gsock lock --stop-time 4s "${@:4}" "$3" -- sh -c \
		"trap '' TERM; while :; do echo $1 >>$tmp/$3.turns; usleep 20000; done"
}
# turns LOCK FIRST SECOND: succeed if the second holder began after the first had stopped.
turns() {
	wait_for 60 grep "$3" "$tmp/$1.turns" && wait_for 20 exited "$2" &&
		gives 0 "^$2"$'\n'"$3\$" uniq "$tmp/$1.turns"
}

request_races() {
	hold first 3 a && wait_for 10 grep first "$tmp/a.turns" &&
		job waiter 2 0 gsock lock a -- true && wait_for 10 group_has 1 lock:a 2 &&
		job del 1 0 gsockctl group del lock:a && wait_for 10 exited waiter &&
		no wait "${pid[waiter]}" && hold second 2 a && turns a first second && ends_with del 0
}
check 'a lock that is requested during its deletion never has two holders' request_races
kill_bg second

stand_by_returns() {
	hold first 3 c && wait_for 10 grep first "$tmp/c.turns" &&
		hold second 2 c --stand-by && wait_for 10 group_has 1 lock:c 2 &&
		ctl 1 group del lock:c && turns c first second
}
check 'a stand-by queues again, and takes over when the holder has stopped' stand_by_returns
kill_bg second

cut_while_stopping() {
	hold first 3 d && wait_for 10 grep first "$tmp/d.turns" &&
		job waiter 2 0 gsock lock d -- true && wait_for 10 group_has 1 lock:d 2 &&
		job del 1 0 gsockctl group del lock:d && wait_for 10 exited waiter && link_cut 3 &&
		hold second 2 d && turns d first second && ends_with del 0
}
check 'a holder that is cut off during the deletion has its stop time too' cut_while_stopping
kill_bg second
check 'the partition heals' heal

holder_is_absent() {
	hold first 3 b && wait_for 10 grep first "$tmp/b.turns" &&
		job waiter 2 0 gsock lock b -- true && wait_for 10 group_has 1 lock:b 2 &&
		link_cut 3 && gives 0 'a host is absent' ctl 1 group del lock:b &&
		hold second 2 b && turns b first second
}
members split 0
check 'so has one that was cut off before' holder_is_absent
kill_bg second
check 'a node without a quorum deletes nothing' gives 1 'no quorum' ctl 3 group del split
check 'the majority does, and warns of the absent host' \
	gives 0 'a host is absent' ctl 1 group del split
check 'the partition heals' heal
check 'the member that was absent creates the group again' wait_for 20 group_has 1 split 1
kill_bg split3

write_forever() {
	local n=0
	while ((++n)); do on 2 gsock kv put conf "/$n" x && echo "/$n x" >>"$tmp/confirmed"; done
}
has_written() { [ "$(wc -l <"$tmp/confirmed")" -gt "$1" ]; }
more_writes() { wait_for 60 has_written $(($(wc -l <"$tmp/confirmed") + 3)); }
store_survives() {
	local i
	for i in 1 2 3; do job "store$i" "$i" 0 gsock store serve conf "$tmp/conf$i" --name "r$i"; done
	: >"$tmp/confirmed"
	wait_for 20 on 1 gsock store init conf r1,r2,r3 && launch writer /dev/null write_forever || return

	for i in 1 2 3; do more_writes && ctl "$i" group del store:conf || return; done
	more_writes && kill_bg writer && on 3 gsock kv list conf >"$tmp/listed" &&
		no grep -vxFf "$tmp/listed" "$tmp/confirmed"
}
check 'a store returns from each deletion, with all writes that it has confirmed' store_survives
kill_bg writer store1 store2 store3

# ---- refusals ----

ctl 1 access add 'lock:job*' member user 1002
job job 1 1002 gsock lock job -- sleep 1000
wait_for 10 group_has 2 lock:job 1
lacks='access rule that this host lacks.*access add'
check 'cat names the rule that its host lacks' \
	gives 1 "$lacks" as 2 1002 gsockctl cat lock:job </dev/null
check 'so does a client' gives 1 "$lacks" as 2 1002 gsockctl cat -q lock:job </dev/null
check 'and group show' gives 1 "$lacks" as 2 1002 gsockctl group show lock:job
check 'and group set' gives 1 "$lacks" as 2 1002 gsockctl group set lock:job mode 666
check 'and perf' gives 1 "$lacks" as 2 1002 gsockctl perf server lock:job
check 'and gsock' gives 71 "$lacks" as 2 1002 gsock lock job -- true
check "a rule of this host is not called missing" \
	gives 1 'rule of this host gives this user no role' as 1 1003 gsockctl cat lock:job </dev/null
members private 1002
check 'nor is a rule blamed for a private group, whose owner stays hidden' \
	gives 1 '^[^0-9]*private to another user[^0-9]*$' as 1 1003 gsockctl cat private </dev/null
kill_bg job private1 private2 private3

# ---- clients and queries ----

members pool 0 --reply idle --mode 622
idle='n[123]/[0-9]+: idle'$'\n?'
view_of() { ctl 1 group show "$1" | awk 'NR == 2 { print $5 }'; }

sends_without_joining() {
	local i view
	view=$(view_of pool) && seq 300 | ctl 2 cat pool --client || return
	for i in 1 2 3; do
		logs "pool$i" ': 300$' &&
			sed -n 's/^[^ ]*: //p' "$tmp/pool$i.log" | cmp - <(seq 300) || return
	done
	[ "$(view_of pool)" = "$view" ]
}
check 'a client sends all its lines, and causes no view' sends_without_joining
check 'it creates no group' gives 1 "no group 'none'" ask 1 'x\n' none -c
too_long() { head -c 1100000 /dev/zero | ctl 1 cat pool -c; }
check 'it names a line that is too long' gives 1 'longer than.*line 1 and later ones are not' too_long

# The socket must not take the place of a closed stream.
output_closed() {
	gives 1 'standard output' on 1 sh -c 'echo a | timeout 20 gsockctl cat pool -q >&-' &&
		ask 1 'end\n' pool -c && logs pool1 ': end$' && no grep idle "$tmp/pool1.log"
}
check 'without standard output, nothing is printed into the group' output_closed
check 'a closed standard input is an error' \
	gives 1 'Bad file' on 1 sh -c 'exec timeout 10 gsockctl cat pool -c <&-'

check 'a query prints each reply' gives 0 "^($idle){3}\$" ask 1 'load\n' pool -q
check 'each line is a query' gives 0 "^($idle){6}\$" ask 1 'a\nb' pool -q
check '--first collects fewer' gives 0 "^($idle){2}\$" ask 1 'a\nb\n' pool -q --first 1
check 'and fails if there are too few members' gives 3 'fewer than 4' ask 1 'a\n' pool -q -n 4
check 'a user needs only the permission to connect' \
	gives 0 "^($idle){3}\$" as 2 1002 gsockctl cat pool -q <<<load

job declines 2 0 gsockctl cat -k pool
wait_for 10 group_has 1 pool 4
check 'a decline is a missing reply' says 3 '^no reply from n2/[0-9]+: declined$' ask 1 'a\n' pool -q
in_json() {
	ask 1 'a\nb\n' pool -q -j >"$tmp/json"
	[ $? = 3 ] && cat "$tmp/json" && [ "$(grep -c '"reply".*"idle"' "$tmp/json")" = 6 ] &&
		grep '"no-reply".*"host": *"n2".*"line": *2,.*"reason": *"declined"' "$tmp/json"
}
check 'JSON has the same' in_json
kill_bg declines
wait_for 10 group_has 1 pool 3

kill -STOP "${pid[pool3]}"
check 'a member that hangs times out' \
	says 3 '^no reply from n3/[0-9]+: timeout$' ask 1 'a\n' pool -q -W "$scale"s

# interrupted_query NODE TEXT COMMAND...: run COMMAND while the query TEXT waits for pool3.
interrupted_query() {
	job query "$1" 0 sh -c "echo $2 | gsockctl cat pool -q -W 1m" && logs pool1 ": $2\$" &&
		"${@:3}" && ends_with query 3 && [ "$(grep -c ': idle$' "$tmp/query.log")" = 2 ]
}
check 'a query ends when a member is killed' interrupted_query 1 second kill_bg pool3
check 'and says so' logs query '^no reply from n3/[0-9]+: killed$'

# The client on node 3 sends a line before the cut, and one into it.
mkfifo "$tmp/input"
exec 7<>"$tmp/input"
job lost 3 0 sh -c "exec gsockctl cat pool -c <$tmp/input 7>&-"
echo before >&7
job pool3 3 0 gsockctl cat -k pool
logs pool3 '^view' && logs pool1 ': before$' && kill -STOP "${pid[pool3]}"
cut_and_send() { link_cut 3 && echo during >&7; }
check 'a query ends when the node of a member fails' interrupted_query 1 third cut_and_send
check 'and says so' logs query '^no reply from n3/[0-9]+: node down$'
check 'a client that is cut off says what it waits for' logs lost 'waiting for a quorum'
check 'a query there gives up in time' gives 1 'timed out.*line 1 .*not sent' ask 3 'a\n' pool -q -W 2s
check 'the partition heals' heal

reports_loss() {
	echo after >&7 && ends_with lost 1 && logs lost 'disconnected.*line 2 and later' &&
		no grep -E 'during|after' "$tmp/pool1.log"
}
check 'the client names the first line that is lost, and sends no later one' reports_loss

unconfirmed() {
	job lost 3 0 sh -c "head -n 2 $tmp/input | gsockctl cat pool -c -W $((2 * scale))s" &&
		wait_for 10 prints '^client' 3 member show pool && link_cut 3 &&
		printf 'x\ny\n' >&7 && ends_with lost 1 && logs lost 'timed out.*line 1 and later'
}
check 'a client does not succeed before its lines have arrived' unconfirmed
exec 7>&-

check 'all nodes can be removed' nodes_down
finish
