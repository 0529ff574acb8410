# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Slow parts, and a paced writer that measures what they cost the others. This is for
# scripts that have sourced lib.sh, and have a directory $dir.

# ---- faults; end_slowness undoes them all ----

slow_links=() unplugged=() stopped=()
slow_cgroup=/tmp/cg2/slow

# slow_link NODE OPTION...: apply options of netem to the packets for NODE.
slow_link() {
	slow_links+=("$1")
	tc qdisc replace dev "v$1" root netem "${@:2}"
}

# unplug NODE: its packets are lost, but it keeps the carrier, as when a host dies.
unplug() {
	unplugged+=("$1")
	ip link set "v$1" nomaster
}

# flap_link NODE TIMES: unplug it for 0.7 s, and then let it work for 0.4 s.
flap_link() {
	local i
	for ((i = 0; i < $2; i++)); do
		unplug "$1" && pause 0.7 && ip link set "v$1" master br0 && pause 0.4 || return
	done
}

# slow_disk NODE MS: this needs a replica that runs under the wrapper for $dir/syncNODE.
slow_disk() { echo "$2" >"$dir/sync$1"; }

# slow_processor PID: give the process 1 ms of each 100 ms. This needs a guest.
slow_processor() {
	if [ ! -d $slow_cgroup ]; then
		cgroup_up $slow_cgroup && echo +cpu >/tmp/cg2/cgroup.subtree_control || return
	fi
	echo 1000 100000 >$slow_cgroup/cpu.max && echo "$1" >$slow_cgroup/cgroup.procs
}

stop_process() {
	stopped+=("$1")
	kill -STOP "$1"
}

# slow_reader PID: let the process run only for a moment now and then.
slow_reader() {
	stopped+=("$1")
	while kill -STOP "$1" && pause 0.3 && kill -CONT "$1"; do pause 0.002; done 2>/dev/null &
	pid[throttle]=$!
}

# A node or a process may have gone meanwhile, so errors are ignored.
end_slowness() {
	local i
	kill_bg throttle
	rm -f "$dir"/sync?
	for i in "${slow_links[@]}"; do tc qdisc del dev "v$i" root; done
	for i in "${unplugged[@]}"; do ip link set "v$i" master br0; done
	for i in "${stopped[@]}"; do kill -CONT "$i"; done
	if [ -d $slow_cgroup ]; then
		for i in $(<$slow_cgroup/cgroup.procs); do echo "$i" >/tmp/cg2/cgroup.procs; done
		rmdir $slow_cgroup
	fi
	slow_links=() unplugged=() stopped=()
} 2>/dev/null

# ---- the writer ----

writer_has_lines() { [ "$(wc -l <"$dir/offer")" -ge "$1" ]; }

# start_writer NODE PROGRAM SYSTEM TARGET RATE BYTES: see "offer" in bench/store/load.c.
start_writer() {
	: >"$dir/offer"
	offered=$5 writer_lines=1
	/bin/nsenter "-n/run/netns/n$1" "$2" "$3" "$4" offer "$5" "$6" >"$dir/offer" &
	pid[writer]=$!
	poll=0.2 wait_for 30 writer_has_lines 1
}

# Set $rate, $median_ms and $pause_ms to the figures since the last call.
read_writer() {
	kill -USR1 "${pid[writer]}" && poll=0.02 wait_for 10 writer_has_lines $((++writer_lines)) &&
		read -r rate median_ms pause_ms < <(tail -n 1 "$dir/offer")
}

# writer_kept_pace: since the last read_writer, it had 90 % of its rate, a median below
# 20 ms, and no pause above 100 ms.
writer_kept_pace() {
	read_writer || return
	echo "$rate of $offered writes/s, median $median_ms ms, longest pause $pause_ms ms"
	((10 * rate >= 9 * offered && ${median_ms%.*} < 20 && pause_ms <= 100))
}
