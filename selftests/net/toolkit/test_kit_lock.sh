#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock lock with real commands: its options, and that two holders never overlap under
# kills, stops and cuts. The algorithms of mutex.c run under the same checker.
# shellcheck disable=SC2016 # The commands under the locks expand their own variables.
# shellcheck disable=SC2009 # The guest has no pgrep.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
chmod 777 "$dir"
cd "$dir" || exit
explain() {
	tail -n 5 ./*.out
	uniq -c spans | tail
	ps -o pid,ppid,pgid,stat,args | grep -v '\['
}
# ONLY=REGEX selects checks by their functions; see lock_mutants.txt.
try() { ! [[ $2 =~ ${ONLY-} ]] || check "$@"; }
: >notes
note() { echo "# $*" >>notes; }
now_us() { now=${EPOCHREALTIME/./}; }

# The writer appends its token to the file "spans" until it gets SIGKILL.
cat >writer <<'END'
trap 'echo "$GSOCK_TOKEN" >>warned' TERM
exec 10<&-
while :; do
	echo "$GSOCK_TOKEN" >>spans
	read -rt 0.02 <>/tmp/sleep.fifo
done
END
# Commands whose writer is a grandchild without the inherited descriptor.
# shellcheck disable=SC2034 # Used by name.
plain=(sh -c 'bash writer & wait')
escaped=(sh -c '(setsid bash writer &); exec sleep 1000')
# shellcheck disable=SC2034
contained=(/usr/bin/unshare --pid --kill-child "${escaped[@]}")

lock() { /bin/nsenter "-n/run/netns/n$1" gsock lock "${@:2}"; }
# start NAME NODE ARGUMENT...: run gsock lock in the background, in a session of its own.
start() {
	: >"$1.out"
	setsid /bin/nsenter "-n/run/netns/n$2" gsock lock "${@:3}" >"$1.out" 2>&1 &
	pid[$1]=$!
}
child() { awk '{ print $1 }' "/proc/$1/task/$1/children"; }
supervisor() { child "${pid[$1]}"; }
# ends NAME STATUS: wait for a background gsock, and compare its exit status.
ends() {
	wait_for 10 gone "${pid[$1]}" || return
	exits "$2" wait "${pid[$1]}"
}
# queue NODE LOCK STATES: succeed if "lock show" lists exactly these states.
queue() { [ "$(lock "$1" show "$2" | awk '{ printf "%s ", $1 }')" = "$3 " ]; }

# The checker: the lines of each holder are contiguous. Tokens are compared as strings, because
# awk takes one such as 12e500 for a number that is out of range.
no_overlap() { awk '$0 "" != last && seen[$0]++ { exit 1 } { last = $0 }' "$1"; }
holders() { [ "$(uniq spans | wc -l)" -ge "$1" ]; }
settled() { [ "$(tail -n 20 spans | uniq | wc -l)" = 1 ]; }
# passed N: the Nth holder has written for a while, alone, and the tokens have increased.
passed() { wait_for 10 holders "$1" && wait_for 5 settled && no_overlap spans && sort -c spans; }
no_writers() { ! ps -o args | grep -q '^bash writer'; }
# clear: end all holders and waiters.
clear() {
	kill_bg "${!pid[@]}" 2>/dev/null
	wait_for 5 no_writers && rm -f ./*.out warned && : >spans
}
heal() { link_heal "$1" && wait_for 40 all_in_view 3 1 2 3; }

check 'three nodes form a cluster' nodes_up 3

# ---- the command line ----

statuses() {
	exits 0 lock 1 a -- true && exits 7 lock 1 a -- sh -c 'exit 7' &&
		exits 137 lock 1 a -- sh -c 'kill -9 $$' && exits 69 lock 1 a -- /missing &&
		exits 2 lock 1 a a -- true && exits 2 lock 1 a -s -- true &&
		exits 2 lock 1 -c 0 a -- true && exits 2 lock 1 '' -- true &&
		exits 2 lock 1 --value 'a b' a -- true
}
try 'the exit status is that of the command, or names the failure' statuses

conflicts() {
	start a 1 --value 10.0.0.1:80 a -- sleep 1000 && wait_for 5 queue 2 a holds &&
		[ -z "$(lock 2 -n a -- echo ran 2>&1)" ] && exits 1 lock 2 -sn a -- true &&
		exits 9 lock 2 -w 0.2 -E 9 a -- true &&
		lock 2 -n --verbose a -- true 2>&1 | grep "held by process $(host_pid "${pid[a]}") on node n1" &&
		lock 3 show a | grep -x "holds  n1  pid $(host_pid "${pid[a]}")  exclusive  10.0.0.1:80" &&
		lock 3 show -j a | json_check && kill "${pid[a]}" && ends a 143 &&
		lock 2 -n a -- true && lock 3 -n a -- true && queue 1 a free
}
try '-n, -w, -E and show; SIGTERM is passed on' conflicts

modes() {
	clear && start watch 3 show -w m && start a 1 -s m -c 2 c -- sleep 1000 &&
		wait_for 5 queue 1 m holds && lock 2 -n -s m -c 2 c -- true &&
		exits 1 lock 2 -n -c 3 c -- true && exits 1 lock 2 -n m -- true &&
		start b 2 -c 2 c -- sleep 1000 && wait_for 5 queue 1 c 'holds holds' &&
		exits 1 lock 3 -n -c 2 c -- true &&
		start c 2 m -- sleep 1000 && wait_for 5 queue 1 m 'holds waits' &&
		exits 1 lock 3 -n -s m -- true && wait_for 5 grep '^waits  n2' watch.out
}
try 'shared and counted locks; mixed counts exclude each other; a watcher holds nothing' modes

as_user() { /bin/nsenter "-n/run/netns/n$1" -S 1000 -G 1000 gsock lock "${@:2}"; }
lists() { [ "$(awk 'NF { printf "%s ", $1 }' watch.out)" = "$1 " ]; }
watcher() {
	# Until a new cluster grants its first lock, a watch lists a request as "next".
	lock 1 first -- true || return
	clear && start watch 3 show -w --owner 1000 w && wait_for 5 lists free &&
		start a 1 w -- sleep 1000 && wait_for 5 lists 'free holds' && queue 2 w holds &&
		kill_bg a && wait_for 5 lists 'free holds free' &&
		as_user 2 -n w -- sh -c 'for i in $(seq "$0"); do
			[ $(grep -c holds watch.out) != 2 ] || exit 0; usleep 50000
		done; exit 1' $((200 * scale))
}
try "root's watch keeps no user out of a free lock, and prints only changes" watcher

names() {
	local long="/var/lib/a path that is much longer than the name of any group can be"
	clear && lock 1 "$long/1" -- gsock lock -n "$long/2" -- true &&
		exits 1 lock 1 "$long/1" -- gsock lock -n "$long/1" -- true &&
		lock 1 -x show b -- sh -c 'echo $GSOCK_TOKEN' | grep -xE '[0-9a-f]{32} [0-9a-f]{32}' &&
		as_user 1 mine -- true
}
try 'any name will do, each lock has a token, and no privilege is needed' names

stored_tokens() {
	local first
	/bin/nsenter -n/run/netns/n3 gsock store serve tokens "$dir/store" -n n3 >store.out &
	pid[store]=$!
	/bin/nsenter -n/run/netns/n3 gsock store init tokens n3 &&
		first=$(lock 1 --store tokens a -- sh -c 'echo $GSOCK_TOKEN') && [ "$first" -gt 0 ] &&
		[ "$(lock 2 --store tokens a b -- sh -c 'echo $GSOCK_TOKEN')" = \
			"$((first + 1)) $((first + 1))" ] &&
		kill_bg store && exits 71 lock 1 --store tokens a -- true
}
try '--store draws rising tokens, and runs nothing without one' stored_tokens

philosophers() {
	local i all=()
	for i in 0 1 2 3 4; do echo 0 >"fork$i"; done
	for i in 0 1 2 3 4; do
		for _ in 1 2 3; do
			lock $((i % 3 + 1)) "fork$i" fork$(((i + 1) % 5)) -- sh -c \
				'read a <$0; read b <$1; usleep 9000; echo $((a + 1)) >$0; echo $((b + 1)) >$1' \
				"fork$i" fork$(((i + 1) % 5))
		done &
		all+=($!)
	done
	for i in "${all[@]}"; do wait_for 20 gone "$i" || return; done
	[ "$(cat fork? | xargs)" = '6 6 6 6 6' ]
}
try 'five philosophers all eat, and lose no update' philosophers

daemons() {
	clear && start a 1 d -- sh -c 'setsid bash writer &' && wait_for 5 holders 1 &&
		exits 1 lock 2 -n d -- true && clear &&
		exits 3 lock 1 --grace 0.2 d -- sh -c 'setsid bash writer & until [ -s spans ]; do usleep 9000; done; exit 3' &&
		no_writers && [ -s warned ]
}
try 'a daemon keeps the lock, unless the command has failed' daemons

# open_terminal COMMAND...: run COMMAND as "a" on node 1, on a terminal that reads descriptor $keys.
open_terminal() {
	mkdir -p /dev/pts && rm -f keys && mkfifo keys && exec {keys}<>keys || return
	[ -e /dev/pts/ptmx ] || mount -t devpts none /dev/pts
	on_terminal /bin/nsenter -n/run/netns/n1 "$@" <keys >a.out &
	pid[a]=$!
}
at_terminal() { open_terminal gsock lock "$@"; }
terminal() {
	clear && at_terminal t -- sh -c 'read line; echo "got $line"; exec sleep 1000' || return
	echo hello >&"$keys" && wait_for 5 grep -q 'got hello' a.out && printf '\3' >&"$keys" &&
		ends a 130 && queue 1 t free
}
try 'the command reads from the terminal, and Ctrl-C ends it' terminal

# enter LINE PATTERN: type a line, and wait until the screen shows the pattern.
enter() { echo "$1" >&"$keys" && wait_for 10 grep -q "$2" a.out; }
# shellcheck disable=SC2016 # The shell on the terminal expands these.
job_control() {
	clear && open_terminal bash --norc --noediting -i &&
		enter 'gsock lock t -- sh -c "echo ready-\$((1)); read x; echo got-\$x"' ready-1 &&
		printf '\32' >&"$keys" && wait_for 5 grep -q Stopped a.out && queue 2 t holds &&
		echo fg >&"$keys" && enter word got-word && wait_for 5 queue 2 t free || return

	echo 'gsock lock t -- sleep 1000' >&"$keys" && wait_for 5 queue 2 t holds &&
		kill_bg a && wait_for 5 queue 2 t free
}
try 'Ctrl-Z keeps the lock, fg continues the command, and a hangup releases the lock' job_control

# ---- kills ----

# two_in_line COMMAND [OPTION]...: "a" on node 1 holds the lock k, and "b" on node 2 waits.
two_in_line() {
	local -n command=$1
	clear && start a 1 "${@:2}" k -- "${command[@]}" && wait_for 5 holders 1 &&
		start b 2 "${@:2}" k -- "${command[@]}" && wait_for 5 queue 2 k 'holds waits'
}
kill_front() { two_in_line escaped && kill -9 "${pid[a]}" && passed 2; }
try 'kill -9 of gsock: no descendant outlives the lock' kill_front
kill_group() { two_in_line escaped && kill -9 -- "-${pid[a]}" && passed 2; }
try 'kill -9 of its process group' kill_group
kill_supervisor() { two_in_line escaped && kill -9 "$(supervisor a)" && passed 2 && ends a 137; }
try 'kill -9 of the supervisor' kill_supervisor
kill_at_terminal() {
	clear && at_terminal k -- "${escaped[@]}" && wait_for 5 holders 1 &&
		start b 2 k -- "${escaped[@]}" && wait_for 5 queue 2 k 'holds waits' &&
		kill -9 "$(child "$(supervisor a)")" && passed 2
}
try 'the same if gsock shares a process group with the command' kill_at_terminal
kill_command() {
	two_in_line escaped --grace 0.2 && kill -9 "$(child "$(supervisor a)")" && passed 2 &&
		ends a 137
}
try 'kill -9 of the command' kill_command
# Stopping both first keeps either from reacting to the death of the other.
kill_both() {
	local both
	both=("$(supervisor a)" "${pid[a]}") && kill -STOP "${both[@]}" && kill -9 "${both[@]}"
}
both_killed() { two_in_line plain && kill_both && passed 2; }
try 'kill -9 of both processes of gsock: the kernel kills the process group' both_killed
# This is what "pkill -9 -f gsock" does to the holder.
kill_by_name() {
	local named
	two_in_line escaped || return
	mapfile -t named < <(grep -l gsock /proc/{"$(supervisor a)","${pid[a]}"}/{cmdline,comm} |
		cut -d / -f 3 | uniq)
	kill -STOP "${named[@]}" && kill -9 "${named[@]}" && passed 2
}
try 'kill -9 of all processes with "gsock" in their names or command lines' kill_by_name
namespace() { two_in_line contained && kill_both && passed 2; }
try 'nothing escapes from a PID namespace' namespace
survivor() {
	clear && start a 1 k -- sh -c 'setsid sh -c "echo \$\$ >survivor; exec sleep 1000" & wait' &&
		wait_for 5 test -s survivor && kill_both && exits 1 lock 2 -w 0.3 k -- true &&
		kill -9 "$(cat survivor)" && lock 2 -w 1 k -- true
}
try 'a process that escapes that keeps the lock' survivor

# timed_handover SECONDS COMMAND...: set "took" to the microseconds from COMMAND, which
# ends the holder "a", to the first output of the next holder.
timed_handover() {
	local begin line
	clear && rm -f line && mkfifo line && exec {line}<>line &&
		start a 1 k -- sleep 1000 && wait_for 5 queue 2 k holds || return
	lock 2 k -- /bin/busybox echo >&"$line" &
	wait_for 5 queue 2 k 'holds waits' && now_us && begin=$now && "${@:2}" &&
		read -rt "$1" -u "$line" && now_us && took=$((now - begin))
}
kill_a() { kill -9 "${pid[a]}"; }
fast_kill() {
	timed_handover 5 kill_a && note "kill -9: the next command ran after $took us" &&
		[ "$took" -lt 600000 ]
}
try 'after kill -9, the lock passes on before any timeout' fast_kill
[ -z "${took-}" ] || check_timing 'that takes less than 20 ms' test "$took" -lt 20000

# ---- cuts ----

fast_cut() {
	timed_handover 9 link_cut 1 && note "cut, detection time 600 ms: after $took us" &&
		ends a 75 && grep 'lost lock:k' a.out && exits 71 lock 1 -w 0.2 k -- true &&
		heal 1 && [ "$took" -lt $((2400000 * scale)) ]
}
try 'after a cut it passes on within the detection time, 5/4 of the default times, and 0.3 s' fast_cut

stopped_and_cut() {
	two_in_line escaped && kill -STOP "${pid[a]}" "$(supervisor a)" && link_cut 1 &&
		passed 2 && [ -s warned ] && ends a 75 && heal 1
}
try 'a cut ends the command although gsock is stopped' stopped_and_cut

# The storage accepts a write unless it has seen a higher token.
fence() { awk '$0 "" >= highest { highest = $0 ""; print }' spans; }
overlap() { ! no_overlap spans; }
# The writer thaws first. Otherwise it would race with the supervisor, which kills it.
thaw_writer() {
	child "$(child "$(supervisor a)")" >/tmp/cg2/cgroup.procs && wait_for 5 overlap
}
frozen() {
	local p
	two_in_line plain && cgroup_up /tmp/cg2/frozen || return
	for p in $(ip netns pids n1); do echo "$p" >/tmp/cg2/frozen/cgroup.procs; done
	echo 1 >/tmp/cg2/frozen/cgroup.freeze && link_cut 1 && passed 2 && thaw_writer
	p=$?
	echo 0 >/tmp/cg2/frozen/cgroup.freeze && ends a 75 && heal 1 &&
		wait_for 5 rmdir /tmp/cg2/frozen && [ "$p" = 0 ] &&
		fence >accepted && no_overlap accepted &&
		[ "$(uniq accepted | wc -l)" = 2 ]
}
name='a frozen holder writes after its successor, and the token keeps it out'
if in_guest; then try "$name" frozen; else skip "$name" 'needs a machine of its own'; fi

# drop_relayed N: node N drops what node 2 relays. Such a datagram has another node's
# incarnation at offset 8, where it is not encrypted.
drop_relayed() {
	local pattern='"incarnation": *"([0-9]+)"' own

	[[ $(ctl 2 -j node show) =~ $pattern ]] || return
	printf -v own %016x "${BASH_REMATCH[1]}"
	filter_arrivals "$1" <<-END
		match u32 0x${own::8} 0xffffffff at 36 match u32 0x${own:8} 0xffffffff at 40 action pass
		match ip src $(addr 2) action drop
	END
}

# Node 1 has rejoined last, so it is the one to be excluded. It learns that only a round
# trip before the others go on.
one_link() {
	two_in_line escaped --stand-by && drop_relayed 1 && drop_relayed 3 &&
		ip -n n1 route add blackhole "$(addr 3)" && passed 2 &&
		ip -n n1 route del blackhole "$(addr 3)" &&
		unfilter_arrivals 1 && unfilter_arrivals 3 && heal 1 &&
		wait_for 5 queue 2 k 'holds waits' && kill_bg b && passed 3
}
try 'one link fails: the stand-by takes over, and the old primary queues again' one_link

newcomer() {
	clear && start a 1 k -- "${escaped[@]}" && wait_for 5 holders 1 &&
		in_node 1 gsockctl bearer del "$(addr 1)" && start b 2 k -- "${escaped[@]}" &&
		passed 2 && on_host 1 gsockctl bearer add "$(addr 1)" && heal 1
}
try 'a newcomer that never saw the holder waits for its grace time' newcomer

void_grant() {
	local waiter
	clear && start a 2 k -- sleep 1000 && wait_for 5 queue 2 k holds &&
		start b 1 k -- "${escaped[@]}" && wait_for 5 queue 2 k 'holds waits' &&
		waiter=${pid[b]} && kill -STOP "$waiter" && kill_bg a &&
		wait_for 5 queue 2 k holds && lock 2 show k | grep "n1  pid $(host_pid "$waiter")" &&
		link_cut 1 && start c 3 k -- "${escaped[@]}" && wait_for 10 holders 1 &&
		kill -CONT "$waiter" && heal 1 && wait_for 5 queue 2 k 'holds waits' &&
		! holders 2 && kill_bg c && passed 2
}
try 'a grant that is void when the waiter reads it starts nothing' void_grant

# ---- administration ----

broken() {
	two_in_line escaped && kill -STOP "$(supervisor a)" &&
		lock 3 break k | grep '^evicted  n1' && passed 2 && ends a 75 || return
	rm warned
	lock 3 break k &
	wait_for 5 test -s warned && start c 3 k -- "${escaped[@]}" && passed 3 && ends b 75
}
try 'break ends the holder before the next one starts' broken

# Evict the holder of the lock k from node 1, and set $begin to the time of that request.
evict_holder() {
	local port
	port=$(in_node 1 gsockctl member show lock:k | awk '$3 == "n1" { print $4 }') &&
		now_us && begin=$now && in_node 3 gsockctl member evict lock:k "1/$port"
}

evicted() {
	local begin
	clear && start a 1 k -- "${escaped[@]}" && wait_for 5 holders 1 && evict_holder &&
		start b 2 k -- "${escaped[@]}" && ends a 75 && now_us && passed 2 &&
		[ $((now - begin)) -lt $((900000 * scale)) ]
}
try 'after gsockctl member evict, a newcomer waits until the holder has stopped' evicted

# A holder that waited for its last view would keep the lock for the whole stop time.
evicted_early() {
	local begin
	clear && start a 1 --stop-time 30s k -- sleep 1000 &&
		wait_for 5 queue 1 k holds && evict_holder && ends a 75 && lock 2 k -- true &&
		now_us && [ $((now - begin)) -lt 25000000 ]
}
try 'an evicted holder that has stopped passes the lock on before its stop time' evicted_early

# Both processes of gsock are gone, so nothing reacts to the eviction.
hung() {
	rm -f survivor && clear &&
		start a 1 k -- sh -c 'setsid sh -c "echo \$\$ >survivor; exec sleep 1000" & wait' &&
		wait_for 5 test -s survivor && kill_both && lock 3 break k &&
		lock 2 -n k -- true && kill -9 "$(cat survivor)"
}
try 'break also removes a holder that does not react' hung

# ---- the textbook algorithms ----

# run_mutex ALGORITHM: three processes enter five times each. Set "messages" to their sum.
run_mutex() {
	local i
	clear || return
	for i in 1 2 3; do
		ip netns exec "n$i" mutex "$1" "mutex-$1" 3 5 spans >"$i.out" &
		pid[$i]=$!
	done
	ends 1 0 && ends 2 0 && ends 3 0 && [ "$(wc -l <spans)" = 30 ] || return
	messages=$(awk '{ n += $1 } END { print n }' ./?.out)
	note "$1: $messages messages for 15 entries"
}
# excludes ALGORITHM LEAST MOST: no overlap, with that many messages.
excludes() { run_mutex "$1" && no_overlap spans && ((messages >= $2 && messages <= $3)); }
try 'mutex.c: a coordinator needs 3 messages per entry' excludes coordinator 45 45
try 'mutex.c: a token needs 1' excludes token 15 25
try 'mutex.c: timestamps need 2 (n - 1)' excludes timestamp 60 60
overlaps() { run_mutex none && ! no_overlap spans; }
try 'the checker finds the overlaps without an algorithm' overlaps

cat notes
cd / && rm -r "$dir"
nodes_down
finish
