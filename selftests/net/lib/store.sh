# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Three hosts that run the store "conf", for scripts that have sourced lib.sh. The disk of
# host N is the directory $dir/diskN.

# shellcheck source=selftests/net/lib/hosts.sh
. "${BASH_SOURCE[0]%/*}/hosts.sh"

explain() {
	tail -n 15 "$dir"/diary "$dir"/replica?
	for i in 1 2 3; do on $i gsock store status conf -t 1; done
}

note() { echo "$*" >>"$dir/diary"; }

# These two run the commands of gsock.service. With SUPPLIED=1, a supplied record stands for the
# stored one, so that two hosts form a cluster after a power failure.
start_service() {
	printf '%s\n' "node set id $1 cluster test" "key use $(cluster_key)" \
		"node set $(detect_settings)" 'peer add 10.0.0.'{1,2,3} \
		"bearer add 10.0.0.$1" >"$dir/conf$1"
	[ "${SUPPLIED-}" != 1 ] || supply "$1" 3 || return
	on "$1" gsockctl restore "$dir/conf$1"
}
stop_service() { on "$1" gsockctl restore /dev/null; }

# start_replica HOST: $retain, if it is set, is the length of the log, and $program the build.
# With $wrap_disk set, slow_disk of slow.sh can delay its syncs.
start_replica() {
	/bin/nsenter "-n/run/netns/n$1" ${wrap_disk:+slow_sync "$dir/sync$1"} "${program:-gsock}" \
		store serve conf "$dir/disk$1/conf" --name "r$1" --retain "${retain:-100}" \
		>>"$dir/replica$1" 2>&1 &
	pid[replica$1]=$!
}

create_store() { on 1 gsock store init conf r1,r2,r3 -t $((30 * scale)); }

# replicas_up HOST...: start the node and the replica of each host.
replicas_up() {
	local i
	bridge_up
	for i; do
		mkdir -p "$dir/disk$i"
		link_up "$i" && start_service "$i" && start_replica "$i" || return
	done
}

# serving HOST...: the store serves, with the replicas of these hosts.
serving() {
	local i status
	status=$(on "$1" gsock store status conf -t 1) || return
	for i; do [[ $status =~ r$i\ +voter\ +serving ]] || return; done
}

# sequencer_host HOST: print the host of the sequencer, as HOST sees it.
sequencer_host() {
	[[ $(on "$1" gsock store status conf -j) =~ \"sequencer\":\ *\"r([0-9])\" ]] &&
		echo "${BASH_REMATCH[1]}"
}
