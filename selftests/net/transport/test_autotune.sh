#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=0
# Buffers and windows follow a path with a round trip of 20 ms, unless the program has
# fixed them, and only as far as the user and the cgroup have memory to spare.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
POLL_MS=100
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it changes global limits, and creates cgroups'

# With a key, the cipher would limit the rates, and not the buffers.
# shellcheck disable=SC2034 # For node_config.
KEYED=0
MB=1000000 MiB=$((1 << 20))
SNDBUF=$(</proc/sys/net/core/wmem_default) RCVBUF=$((MiB + 4096))
CGROUP=/tmp/cg2/autotune
logs=$(mktemp -d)
explain() { tail -n 2 "$logs"/*; }

# cluster DELAY: two nodes, of which the second delays all that it sends.
cluster() {
	nodes_down && bridge_up && link_up 1 && link_up 2 &&
		tc -n n2 qdisc add dev eth0 root netem limit 20000 delay "$1" &&
		node_config 1 2 && node_config 2 2 && wait_for 20 all_in_view 2 1 2
}

# member NODE ARGUMENT...: run path_member, in the cgroup if $confined names the node.
member() {
	[ "${confined-}" != "$1" ] || echo 0 >"$CGROUP/cgroup.procs"
	exec /bin/nsenter "-n/run/netns/n$1" path_member "${@:2}"
}

# flow WRITER READER [OPTION...]: run a pair of roles in a new group. The writer must
# still be running in the end, so it has met no error. $afterwards is a check at that time.
groups=0
flow() {
	groups=$((groups + 1))
	launch writer "$logs/writer" member 1 "${@:3}" "$1" "g$groups" 60000
	[ "$1" != donate ] || wait_for 10 grep -q founded "$logs/writer" || return
	(member 2 "${@:3}" "$2" "g$groups" 150 "${warm_up:-450}") >"$logs/reader" 2>&1 || return
	echo "# $(tail -qn 1 "$logs/writer" "$logs/reader" | tr '\n' ' ')"
	[ "$1" = donate ] || ! exited writer || return
	"${afterwards:-true}" || return
	kill_bg writer 2>/dev/null
}

# figure NAME: print the last figure of that name.
figure() { sed -n "s/.*\\b$1 \\([0-9]*\\).*/\\1/p" "$logs/writer" "$logs/reader" | tail -n 1; }
at_least() { [ "$(figure "$1")" -ge "$2" ]; }
at_most() { [ "$(figure "$1")" -le "$2" ]; }

has_defaults() { flow send read "$@" && at_most unstable "$SNDBUF" && at_most limit "$RCVBUF"; }
reaches() { flow "${@:2}" && at_least rate $(($1 * MB)); }

# with_limit NAME KBYTES COMMAND...
with_limit() {
	local file=/proc/sys/net/group/$1 old status
	old=$(<"$file")
	echo "$2" >"$file"
	"${@:3}"
	status=$?
	echo "$old" >"$file"
	return "$status"
}

# refuses NODE COMMAND...: COMMAND succeeds, although a buffer could not grow on the node.
refuses() {
	local before
	before=$(counter "$1" limit_autotune)
	"${@:2}" && [ "$(counter "$1" limit_autotune)" -gt "$before" ]
}

# Both nodes are on one machine, so the two members share the user's 16 MiB.
user_keeps_half() { flow send read -u 1000 && at_most limit $((4 * MiB)); }

# in_cgroup NODE SIZE COMMAND...: nothing is killed, and all charges end with the member.
in_cgroup() {
	local confined=$1
	cgroup_up "$CGROUP" && echo "$2" >"$CGROUP/memory.max" && refuses "$1" "${@:3}" &&
		grep -qx 'oom 0' "$CGROUP/memory.events" &&
		wait_for 10 grep -qx 'sock 0' "$CGROUP/memory.stat" && rmdir "$CGROUP"
}

# below_high NODE SIZE COMMAND...: the member is never throttled by the memory.high of its
# cgroup's parent.
below_high() {
	local confined=$1 parent=$CGROUP
	local CGROUP=$parent/child
	cgroup_up "$parent" && echo "$2" >"$parent/memory.high" &&
		echo +memory >"$parent/cgroup.subtree_control" && mkdir "$CGROUP" &&
		refuses "$1" "${@:3}" && grep -qx 'high 0' "$parent/memory.events" &&
		wait_for 10 rmdir "$CGROUP" "$parent"
}

grows_to() { flow send read && at_least "$1" $(($2 / 4)) && at_most "$1" "$2"; }
# The writer is alone in the end, so it needs little more than its receive buffer.
is_charged_little() { [ "$(sed -n 's/^sock //p' "$CGROUP/memory.stat")" -le $((3 * MiB / 2)) ]; }
charge_falls() { wait_for 1 is_charged_little; }
returns_charge() { afterwards=charge_falls flow send read && at_least unstable "$MiB"; }
stays_small() { flow send read "$@" && at_most limit "$RCVBUF"; }
stays_slow() { flow donate fetch && at_most rate $((60 * MB)); }

check 'two nodes are 20 ms apart' cluster 20ms
check_timing 'messages of 8,000 B reach 120 MB/s in total order' reaches 120 send read -t
# The largest receive buffer sustains 16 MiB in eight round trips of safe messages.
check_timing 'safe messages of 8,000 B reach 90 MB/s' reaches 90 send read
check_timing 'messages of 1 MB reach 100 MB/s' reaches 100 send read -s $MB
check_timing 'a state transfer reaches 100 MB/s' reaches 100 donate fetch
check 'buffers that the program has set stay as they are' has_defaults -b "$SNDBUF"
check 'the administrator can turn autotuning off' with_limit max_autotune_kbytes 1 has_defaults
check_timing 'buffers leave half of the memory of a user' \
	with_limit max_user_kbytes 16384 refuses 2 user_keeps_half
check_timing "a receive buffer stays within the reader's cgroup" \
	in_cgroup 2 14M grows_to limit $((4 * MiB))
check_timing "a send buffer stays within the sender's cgroup" \
	in_cgroup 1 5M grows_to unstable $((2 * MiB))
check_timing 'a receive buffer stays below memory.high' below_high 2 14M grows_to limit $((4 * MiB))
check_timing 'a send buffer stays below memory.high' below_high 1 5M grows_to unstable $((2 * MiB))
check_timing 'a sender that never reads returns its charge' in_cgroup 1 10M returns_charge
check_timing 'many sockets leave half of a cgroup to the program' \
	in_cgroup 2 24M stays_small -i 12
check_timing "a transfer stays within the donor's cgroup" in_cgroup 1 7M stays_slow
check_timing "a transfer stays within the recipient's cgroup" in_cgroup 2 7M stays_slow

# On this path even a debug kernel is fast enough to need larger buffers.
both_grow() {
	warm_up=3000 flow send read -s 100000 && ! at_most unstable $((2 * SNDBUF)) &&
		! at_most limit "$RCVBUF"
}
check 'two nodes are 150 ms apart' cluster 150ms
check 'both buffers grow' both_grow

check 'two nodes are on one network' cluster 0ms
check_timing 'buffers do not grow on a short path' has_defaults -s 1000
finish
