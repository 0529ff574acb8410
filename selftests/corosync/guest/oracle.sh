#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# oracle.sh [STORY...]: run each story on Corosync and on gsock-corosync, and compare the
# callbacks, the results of calls, and the output of the tools. differences.txt lists all
# that may differ. The transcripts go to the host.
# shellcheck source=selftests/corosync/guest/cluster.sh
. "${0%/*}/cluster.sh"

# ---- steps ----

client() {
	spawn "probe$1" "$1" cs_probe 'a group' 1000
	wait_for 20 last_is "probe$1" cpg '(\+.*|ring.*)'
	pause 0.3
}

# step 'COUNT N...' COMMAND...: note COMMAND in the transcripts, run it, and wait until the
# hosts N have rings of COUNT nodes.
step() {
	local file
	for file in "$tmp"/probe?; do echo "0 step ${*:2}" >>"$file"; done
	"${@:2}" >/dev/null
	# shellcheck disable=SC2086
	wait_for 60 ring_is $1 || echo "no ring '$1' after ${*:2}"
	pause 1
}

signal() { kill "-$1" "${pid[$2]}"; }
visit() { spawn visitor "$1" cs_probe 'a group' && pause 1 && kill_bg visitor; }
boot_apart() { power_on "$1" && split "$1" && start_daemon "$1" && wait_for 20 is_serving "$1"; }

# The three services are separate streams.
callbacks() {
	local i service
	for i; do
		for service in cpg quorum votes; do
			sed -En "s/^[0-9.]+ ((step|$service) .*)/n$i \1/p" "$tmp/probe$i"
		done
	done
}

# Print a command of host 1 and its output, without dates, ring numbers and process ids.
tool() {
	echo "\$ $*"
	on 1 "$@" 2>&1 | sed -E '/^Date:/d; s/(Ring ID: *[0-9]+)\..*/\1/; s/^\t\t +[0-9]+\t/PID /'
}

# ---- stories ----

calls() {
	cluster_up 3 && pause 3
	# libcpg reports its retries there.
	on 1 cs_calls 2>/dev/null
}

tools() {
	local i
	totem='config_version: 3' cluster_up 3
	for i in 1 2 3; do client $i; done
	tool corosync-quorumtool -s
	tool corosync-quorumtool -l
	tool corosync-cpgtool -n
	tool corosync-cpgtool | sort
	tool corosync-cfgtool -s
	tool corosync-cfgtool -n | sed 's/ mtu: .*//'
	tool corosync-cfgtool -a 2
	for i in nodelist quorum runtime.members runtime.votequorum totem system; do
		tool corosync-cmapctl $i.
	done
	tool corosync-cmapctl -g runtime.config.totem.token runtime.config.totem.consensus

	totem='config_version: 4' configure 4
	tool corosync-cfgtool -R
	pause 1
	tool corosync-cmapctl nodelist.node.3 runtime.members.2 config.
	tool corosync-cfgtool -k 3
	pause 10
	tool corosync-quorumtool -s
	tool corosync-cfgtool -H
}

three() {
	local i
	cluster_up 3
	for i in 1 2 3; do client $i; done
	step '3 1' signal TERM probe3
	step '3 1' client 3
	step '3 1' signal KILL probe3
	step '3 1' client 3
	step '2 2 3' split 1
	step '1 1' visit 1
	step '3 1 2 3' heal 1
	step '2 1 3' signal KILL daemon2
	step '3 1 2 3' start_daemon 2
	step '3 1' client 2
	step '2 1 2' on 1 corosync-cfgtool -k 3
	step '1 1' power_off 2
	step '1 1' on 1 corosync-quorumtool -e 1
	step '1 1' signal TERM probe1
	callbacks 1 2 3
}

two() {
	quorum='two_node: 1' configure 2
	boot 1 && wait_for 20 is_serving 1 && client 1
	step '2 1 2' boot 2
	step '2 1' client 2
	step '1 1 2' split 2
	step '2 1 2' heal 2
	step '1 2' power_off 1
	step '1 1' boot_apart 1
	step '1 1' client 1
	step '2 1 2' heal 1
	step '1 1' power_off 2
	step '1 1' signal TERM probe1
	callbacks 1 2
}

# ---- the comparison ----

# Print the differences that are allowed in a story, without the comments.
allowed() { sed -n "/^\[$1\]/,/^\[/ { /^[-+]/p }" "${0%/*}/differences.txt"; }

same() {
	diff -U0 "$tmp/$1".{corosync,gsock-corosync} | grep -v '^\(---\|+++\) /\|^@@' >"$tmp/actual"
	allowed "$1" | diff - "$tmp/actual" && [ "$(wc -l <"$tmp/$1.corosync")" -gt 20 ]
}

check 'Corosync can be run' corosync -v
[ $fails = 0 ] || finish

[ $# -gt 0 ] || set -- calls tools three two
for story; do
	for stack in corosync gsock-corosync; do
		$story >"$tmp/$story.$stack" 2>&1
		sed "s/^/$story $stack: /" "$tmp/$story.$stack" >/dev/ttyS3
		cluster_down
	done
	check "$story: $(grep -vc ' step ' "$tmp/$story.corosync") lines of Corosync" same "$story"
done
finish
