#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock service: instances are listed while their commands run and their checks succeed.
# shellcheck disable=SC2009 # The guest has no pgrep.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit
explain() { tail -n 12 ./*.out; }

service() { /bin/nsenter "-n/run/netns/n$1" gsock service "${@:2}"; }
# start NAME NODE ARGUMENT...: run gsock service in the background.
start() {
	: >"$1.out"
	/bin/nsenter "-n/run/netns/n$2" gsock service "${@:3}" >"$1.out" 2>&1 &
	pid[$1]=$!
}
# found HOSTS ATTRIBUTE...: succeed if a search lists exactly these hosts.
found() { [ "$(service 3 find web "${@:2}" | awk '{ print $1 }' | sort | xargs)" = "$1" ]; }
# watched HOSTS: the same for the last list of the watcher.
watched() {
	[ "$(tail -n 1 watch.out | grep -o '"host":"n."' | cut -d '"' -f 4 | sort | xargs)" = "$1" ]
}

listing() {
	nodes_up 3 && exits 1 service 3 find web && start watch 3 find -w -j web &&
		start a 1 add web port=80 'zone=a b' -- sleep 1000 &&
		start b 2 add web port=80 zone=c -- sh -c 'sleep 1000 &' &&
		wait_for 5 watched 'n1 n2' && found 'n1 n2' port=80 && found n2 zone=c port=80 &&
		found '' port=8 && service 2 find web 'zone=a b' | grep -x 'n1  pid [0-9]*  port=80  zone=a b' &&
		tail -n 1 watch.out | json_check
}
check 'instances are found by their attributes' listing

bad_input() {
	exits 2 service 1 add web port -- true && exits 2 service 1 find web =1 &&
		exits 2 service 1 add --ttl 1 web -- true &&
		exits 2 service 1 add --ttl 1ms --check true web -- true &&
		exits 5 service 1 add other -- sh -c 'exit 5'
}
check 'bad input is refused, and the exit status is passed on' bad_input

failures() {
	link_cut 1 && wait_for 10 watched n2 && link_heal 1 && wait_for 40 watched 'n1 n2' &&
		grep quorum a.out &&
		kill_bg a b && wait_for 5 watched '' && ! ps -o args | grep '^sleep'
}
check 'the list follows a cut, the return of the node, and kill -9' failures

checks() {
	echo 'exit 1' >health
	start a 1 add --ttl 1 --check '. ./health' web -- sh -c ': >started; exec sleep 1000'
	wait_for 5 test -e started && found '' && echo true >health && wait_for 5 watched n1 &&
		echo 'sleep 999' >health && wait_for 5 watched '' &&
		echo true >health && wait_for 5 watched n1 && ! ps -o args | grep '^sleep 999' &&
		kill -STOP "${pid[a]}" && wait_for 5 watched '' &&
		kill -CONT "${pid[a]}" && wait_for 5 watched n1
}
check 'an instance is not listed while its check fails or hangs, or gsock is stopped' checks

other_user() {
	kill_bg a watch && start watch 3 find -w -j --owner 1000 db &&
		start a 2 add db -- sleep 1000 && wait_for 5 watched n2 &&
		kill_bg a && wait_for 5 watched '' || return
	/bin/nsenter -n/run/netns/n1 -S 1000 -G 1000 gsock service add db -- sleep 1000 >a.out 2>&1 &
	wait_for 5 watched n1
}
check "root's search keeps no user from adding the first instance" other_user

# A user who may only read searches through a client socket, which has to rejoin too.
reader_returns() {
	kill_bg watch && start a 1 add --mode 644 public -- sleep 1000 &&
		wait_for 5 service 3 find public || return
	launch watch watch.out /bin/nsenter -n/run/netns/n3 -S 1000 -G 1000 \
		gsock service find -w -j public
	wait_for 5 watched n1 && link_cut 3 && wait_for 10 view_is 1 2 &&
		start b 2 add --mode 644 public -- sleep 1000 && link_heal 3 &&
		wait_for 40 watched 'n1 n2' && kill_bg a b
}
check "a reader's search outlasts the exclusion of its node" reader_returns

daemon_ends() {
	start b 2 add --ttl 0.3 --check 'sleep 999' other -- sh -c 'sleep 1 &'
	wait_for 5 gone "${pid[b]}" && wait "${pid[b]}"
}
check 'gsock ends with its daemon, although the checks hang' daemon_ends

cd / && rm -r "$dir"
nodes_down
finish
