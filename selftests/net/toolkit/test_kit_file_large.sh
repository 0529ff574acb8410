#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock file at 256 MiB: the time to reach two further hosts, beside a plain state transfer, and
# the memory of its processes. The figures are those of "A shared file" in performance.rst.
# check: extended VMMEM=2G VMICOUNT=1
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it fills the memory with files'
mkdir "$tmp/disk" && mount -t tmpfs -o size=1200m tmpfs "$tmp/disk" && cd "$tmp/disk" || exit
explain() { tail -n 8 ./*.out; }

large=$((256 << 20))
small=$((16 << 20))
# The growth of a process that is tolerated, in KiB.
slack=1024
declare -A ms peak

# In a long run, khugepaged would round a buffer of the process up to 2 MiB.
huge=/sys/kernel/mm/transparent_hugepage/enabled
[[ $(<$huge) =~ \[(.*)\] ]] && huge_before=${BASH_REMATCH[1]} && echo never >$huge || exit

start() { launch "$1" "$1.out" /bin/nsenter "-n/run/netns/n$2" "${@:3}"; }
serve() {
	local i
	for i; do start "s$i" "$i" gsock file serve big "copy$i"; done
}
# printed PATTERN NAME...: wait for a line of each process. Reading it needs no fork.
has_line() { [[ $(<"$2.out") =~ $1 ]]; }
printed() {
	local name
	for name in "${@:2}"; do poll=0.02 wait_for 300 has_line "$1" "$name" || return; done
}
# timed NAME COMMAND...: store the duration of COMMAND.
timed() {
	local begin=${EPOCHREALTIME/./}
	"${@:2}" && ms[$1]=$(((${EPOCHREALTIME/./} - begin) / 1000))
}
# sample KEY NAME: store the peak resident memory of a process so far. Fail if it has ended.
sample() { [[ $(<"/proc/${pid[$2]}/status") =~ VmHWM:[^0-9]*([0-9]+) ]] && peak[$1]=${BASH_REMATCH[1]}; }

plain_joins() {
	start p2 2 state_member plain "$large" 0 && start p3 3 state_member plain "$large" 0 &&
		printed "received $large" p2 p3
}
plain() {
	start p1 1 state_member plain "$large" 0 && printed initialized p1 && timed plain plain_joins &&
		kill_bg p1 p2 p3
}

joins() { serve 2 3 && printed 'current: version' s2 s3; }
put() {
	start writer 1 gsock file put --progress big source
	poll=0.02 wait_for 300 no sample "writer$1" writer && wait "${pid[writer]}"
}
# replicate SIZE: replace the file on three hosts, and then let two of them join afresh.
replicate() {
	head -c $((1 << 20)) /dev/urandom >part &&
		for _ in $(seq $(($1 >> 20))); do cat part; done >source &&
		timed "put$1" put "$1" && cmp source copy2 && sample "member$1" s2 &&
		kill_bg s2 s3 && rm -r copy[23] copy[23].gsock &&
		timed "join$1" joins && cmp source copy3 && sample "donor$1" s1 && sample "joiner$1" s3
}
create() { serve 1 && printed 'file init' s1 && on 1 gsock file init big && joins; }

memory_is_constant() {
	local role status=0
	for role in writer member donor joiner; do
		echo "$role: ${peak[$role$small]} KiB at 16 MiB, ${peak[$role$large]} KiB at 256 MiB"
		[ "${peak[$role$large]}" -le $((${peak[$role$small]} + slack)) ] || status=1
	done
	return "$status"
}
times_are_close() {
	echo "plain state transfer ${ms[plain]} ms, join ${ms[join$large]} ms, put ${ms[put$large]} ms"
	[ "${ms[join$large]}" -le $((2 * ms[plain])) ] && [ "${ms[put$large]}" -le $((2 * ms[plain])) ]
}

check 'the cluster forms' nodes_up 3 || finish
check 'a plain state transfer reaches two hosts' plain || finish
check 'the file is created' create || finish
check '16 MiB are replicated' replicate "$small" || finish
check '256 MiB are replicated' replicate "$large" || finish
check 'the peak resident memory does not grow with the file' verbosely memory_is_constant
check 'a join and a replacement take at most twice as long as the plain transfer' \
	verbosely times_are_close

kill_bg s1 s2 s3
cd /
nodes_down
umount "$tmp/disk"
echo "$huge_before" >$huge
finish
