#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# oracle.sh corosync|gsock-corosync STORY...: run scripts of stories/ on one of the daemons.
# Each prints a transcript, which on Corosync must equal the one in transcripts/. On
# gsock-corosync it must differ from that in just the lines of differences.txt.
#
# The transcripts go to the host as an archive. To record those of Corosync, unpack
# build/vm/NAME.out into transcripts/.
here=${0%/*}
# shellcheck source=selftests/corosync/guest/cluster.sh
. "$here/cluster.sh"
stack=$1
shift

# ---- for the stories ----

# expect COMMAND...: end the story unless COMMAND succeeds.
expect() {
	"$@" >"$tmp/expect" 2>&1 && return
	echo "failed: $*"
	cat "$tmp/expect"
	explain
	exit 1
}

signal() { kill "-$1" "${pid[$2]}"; }
boot_apart() { power_on "$1" && split "$1" && start_daemon "$1" && wait_for 20 is_serving "$1"; }

# Let all clients print their callbacks. Counted time passes only if no process can run, or
# after 250 million instructions, so this does not depend on the load of the host.
settle() { pause 1; }

# client N [NAME GROUP]: start the process probeN, or probeNAMEN, on host N.
client() {
	spawn "probe${2-}$1" "$1" cs_probe "${3-a group}" 1000
	wait_for 20 last_is "probe${2-}$1" cpg '(\+.*|ring.*)' && settle
}

# step 'COUNT N...' COMMAND...: note COMMAND among the callbacks, run it, and wait until the
# hosts N have rings of COUNT nodes.
step() {
	local file
	for file in "$tmp"/probe*; do echo "0 step ${*:2}" >>"$file"; done
	expect "${@:2}"
	# shellcheck disable=SC2086
	expect wait_for 60 ring_is $1
	settle
}

# callbacks PROBE...: print all their callbacks. The three services are separate streams.
callbacks() {
	local probe service
	for probe; do
		for service in cpg quorum votes; do
			sed -En "s/^[0-9.]+ ((step|$service) .*)/$probe: \1/p" "$tmp/probe$probe"
		done
	done
}

# states PROBE...: print only the members of the group and the quorum, as they are now.
states() {
	local probe
	for probe; do
		awk -v probe="$probe" '{ $1 = "" }
			/^ cpg members/ { sub(/ [-+].*/, ""); group = $0 }
			/^ quorum (yes|no)/ { quorum = $0 }
			END { print probe ":" group "," quorum }' "$tmp/probe$probe"
	done
}

# ---- the comparison ----

# A story has a shell of its own, in which it may change any variable.
tell() (
	trap cluster_down EXIT
	# shellcheck source=/dev/null
	. "$here/stories/$1.sh"
	exit 0
)

# Print the differences that are allowed in a story, without the comments.
allowed() {
	[ "$stack" = corosync ] || sed -n "/^\[$1\]/,/^\[/ { /^[-+]/p }" "$here/differences.txt"
}

agrees() {
	local transcript=$tmp/transcripts/$1.txt

	tell "$1" >"$transcript" || { cat "$transcript" && return 1; }
	diff -U0 "$here/transcripts/$1.txt" "$transcript" |
		grep -v '^\(---\|+++\) /\|^@@' >"$tmp/actual"
	[ -s "$here/transcripts/$1.txt" ] && allowed "$1" | diff - "$tmp/actual"
}

mkdir "$tmp/transcripts"
for story; do check "$story on $stack" agrees "$story"; done
tar -c -C "$tmp/transcripts" . >/dev/ttyS3
check 'the kernel log is clean' kernel_log_clean
finish
