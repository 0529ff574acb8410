#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# No command reports "there is none" when the truth is "this node does not know".
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

dir=$(mktemp -d)
cd "$dir" || exit
explain() { cat watch.out watch.err; }

# Each command would list something on a node with a quorum. Once it ends, it must have
# failed with a message; one that waits must have printed and written nothing.
commands=(
	'gsockctl group show'
	'gsockctl -j group show'
	'gsockctl group show service:web'
	'gsockctl member show service:web'
	'gsockctl -j member show service:web'
	'gsock service find web'
	'gsock service find -j web'
	'gsock service find --watch web'
	'gsock service show'
	'gsock lock show job'
	'gsock lock show -j job'
	'gsock lock show'
	'gsock kv list conf'
	'gsock kv list conf --stale'
	'gsock kv get conf key'
	'gsock kv watch conf key'
	'gsock kv mirror conf key FILE'
	'gsock commit show deploy'
	'gsock lease show conf'
	'gsock register get routes web'
	'gsock register status routes'
	'gsock gossip get load'
	'gsock gossip find load name'
)
# What a failure must not claim, unless it also admits the doubt.
denial='no such|has no members|there is no (group|instance|store)|is free|not found'

# none_denies COMMAND...: run all commands at once, each behind COMMAND.
none_denies() {
	local i status=0 jobs=()
	rm -rf run && mkdir run || return
	for i in "${!commands[@]}"; do
		# shellcheck disable=SC2086
		"$@" timeout -s KILL $((14 * scale)) ${commands[i]/FILE/run/$i.file} >"run/$i.out" 2>"run/$i.err" &
		jobs[i]=$!
	done
	for i in "${!commands[@]}"; do
		if wait "${jobs[i]}" || [ -s "run/$i.out" ] || [ -e "run/$i.file" ] ||
			grep -qE "$denial|--help" "run/$i.err"; then
			echo "WRONG ${commands[i]}: $(cat "run/$i.out" "run/$i.err")"
			status=1
		fi
		echo "${commands[i]}: $(cat "run/$i.err")"
	done
	return "$status"
}

start() {
	{ /bin/nsenter "-n/run/netns/n$2" "${@:3}" & } >"$1.out" 2>"$1.err"
	pid[$1]=$!
}
lists() { [ "$(grep -c instances watch.out)" = "$1" ]; }

set_up() {
	nodes_up 3 && start instance 1 gsock service add --ttl 0.3 --check true web -- sleep 1000 &&
		start holder 1 gsock lock job -- sleep 1000 &&
		wait_for 10 on 3 gsock service find web && wait_for 10 shows hold on 3 gsock lock show job
}
check 'a service and a lock exist' set_up
without_rights() {
	local commands=("${commands[@]::12}")
	none_denies /bin/nsenter -n/run/netns/n3 -S 1000 -G 1000
}
check 'a user without rights is not told that they do not' \
	without_rights

# The watcher starts only now, since the load of those commands may delay the instance's
# check beyond its time to live.
wait_for 10 on 3 gsock service find web
start watch 3 gsock service find --watch -j web
check 'a watcher lists the instance' wait_for 10 lists 1

# Each of these prints something when it has begun, and must say when it is cut off.
watchers=(
	'gsock kv watch --list watched key'
	'gsock lock show --watch job'
	'gsock service find --watch web'
	'gsockctl status --watch'
	'gsockctl top -b'
)
start_watchers() {
	local i
	start replica 1 gsock store serve --name a watched "$dir/db"
	on 1 gsock store init watched a && on 1 gsock kv put watched key value || return
	for i in "${!watchers[@]}"; do
		# shellcheck disable=SC2086
		start "watcher$i" 3 ${watchers[i]}
		wait_for 10 test -s "watcher$i.out" || return
	done
}
check 'further watchers start' start_watchers

link_cut 3
for i in "${!watchers[@]}"; do
	check "${watchers[i]} says that it is cut off" \
		wait_for 15 grep -E 'no quorum|groups unknown|does not reply' "watcher$i".*
	kill_bg "watcher$i"
done
kill_bg replica
check 'a node loses its quorum' wait_for 10 prints 'groups unknown' 3 status
for late in 'gsock service find --watch web' 'gsock service add web -- true' 'gsockctl monitor'; do
	# shellcheck disable=SC2086
	start late 3 $late
	check "$late says so if it starts there" wait_for 15 grep 'no quorum' late.err
	kill_bg late
done
check 'no command there denies anything' none_denies on 3
check 'the metrics have no number of groups' eval '! on 3 gsockctl metrics | grep "^gsock_groups "'
link_heal 3
check 'it returns' wait_for 40 all_in_view 3 1 2 3
check 'its watcher has never printed an empty list' \
	eval 'wait_for 10 eval "! lists 1" && ! grep -F "[]" watch.out'

mute() {
	kill -STOP "${pid[instance]}" &&
		gives 71 'instance with pid .* does not reply' on 2 gsock service find web
}
check 'an instance that does not reply is not taken for none' mute

STANDALONE=0 link_up 4
check 'no command denies anything on a node that is not configured' none_denies on 4
use_key 4 && on 4 gsockctl peer add 10.0.0.8 && on 4 gsockctl peer add 10.0.0.9 &&
	on 4 gsockctl bearer add 10.0.0.4
check 'nor on one that looks for its cluster' none_denies on 4

cd / && rm -r "$dir"
nodes_down
finish
