#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gfs2_guest.sh STACK NODE: the guest side of gfs2.sh. Each line from the host is a command,
# whose output ends with a line "= STATUS".
POLL_MS=500
# shellcheck source=selftests/corosync/guest/cluster.sh
. /root/guest/cluster.sh
stack=$1 node=$2
disk=/dev/vda
# A busy host stops a guest for seconds.
timeouts='token: 6000'
limit=240

# The guest as a whole is the host, since DLM knows no network namespaces.
spawn() {
	"${@:3}" >>"$tmp/$1" 2>&1 &
	pid[$1]=$!
}

link() {
	if [ "$1" = up ]; then
		tc qdisc del dev eth0 root
	else
		tc qdisc add dev eth0 root netem loss 100%
	fi
}

# ---- the cluster ----

start_stack() {
	if [ "$1" = two_node ]; then
		quorum='two_node: 1' configure 2
	else
		node_1='quorum_votes: 2' configure 2
	fi
	rm -f "$tmp"/{"daemon$node",dlm,request,confirmed}
	start_daemon "$node"
	wait_for "$limit" ring_is 2 "$node"
}

start_dlm() {
	spawn dlm "$node" dlm_controld --daemon_debug --foreground
	wait_for "$limit" dlm_has_both
}
dlm_has_both() { [ "$(dlm_tool status | grep -c '^node . M')" = 2 ]; }

stop_stack() {
	kill "${pid[dlm]}" && wait_for "$limit" exited dlm &&
		kill "${pid[daemon$node]}" && wait_for "$limit" exited "daemon$node"
}

has_lost_quorum() { wait_for "$limit" shows 'Quorate: +No' corosync-quorumtool -s; }
sees_stateful_merge() { wait_for "$limit" logged dlm 'tell corosync to remove nodeid 2'; }
daemon_is_killed() {
	wait_for "$limit" exited "daemon$node" && grep -i 'killed by node 1' "$tmp/daemon$node"
}

# ---- fencing ----

# The agent leaves its arguments for the host, and returns when that has confirmed.
write_fence_agent() {
	cat >/usr/sbin/fence_host <<-END
		#!/bin/sh
		cat >$tmp/request
		until [ -e $tmp/confirmed ]; do sleep 1; done
	END
	chmod +x /usr/sbin/fence_host
	printf '%s\n' 'device host /usr/sbin/fence_host' 'connect host node='{1,2} >/etc/dlm/dlm.conf
}

wants_to_fence() { wait_for "$limit" grep -x "node=$1" "$tmp/request"; }
confirm_fencing() { touch "$tmp/confirmed"; }

# ---- the file system ----

make_file_system() { mkfs.gfs2 -q -O -p lock_dlm -t test:shared -j 2 -J 8 -r 32 "$disk"; }
mount_disk() { mount -t gfs2 -o noatime "$disk" /mnt; }

# Each record has its own place, because O_APPEND is not atomic between the nodes of GFS2: it
# releases the file's lock between reading the size and writing. On Corosync too, and without
# any fault, concurrent appends overwrite each other.
write_record() {
	printf '%-15s\n' "n$node $1" |
		dd of=/mnt/records bs=16 seek=$((2 * $1 + node)) conv=notrunc,fsync status=none
}

# Both nodes extend one file, so that its lock moves between them all the time.
append_records() {
	local i=1
	while [ ! -e "$tmp/stop" ] && write_record $i; do
		echo $i | tee /dev/ttyS3
		i=$((i + 1))
		pause 0.1
	done
}

start_writer() {
	rm -f "$tmp"/{stop,writer}
	touch "/mnt/own$node"
	spawn writer "$node" append_records
}

has_more_than() { [ "$(wc -l <"$tmp/writer")" -gt "$1" ]; }
# has_written COUNT: wait for so many further records.
has_written() { wait_for "$limit" has_more_than $(($(wc -l <"$tmp/writer") + $1)); }

# Node 2 has created this file, and still has its lock.
reader_is_blocked() {
	spawn reader "$node" cat /mnt/own2
	pause 5
	no exited reader
}

# reads_records COUNT: the first COUNT records of node 2 are there, in order.
reads_records() {
	[ "$1" -ge 20 ] && tr -d '\0' </mnt/records | awk '$1 == "n2" { print $2 }' |
		head -n "$1" | diff - <(seq "$1")
}

has_replayed_journal() {
	wait_for "$limit" shows 'Journal replayed' dmesg && dmesg -c | grep replayed
}

unmount_and_check() {
	touch "$tmp/stop"
	wait_for "$limit" exited writer && rm /mnt/{records,own?} && umount /mnt &&
		fsck.gfs2 -n "$disk"
}

explain() { tail -n 25 "$tmp"/{daemon?,dlm,writer} && dmesg | tail -n 15; }

# ---- the guest ----

hostname "n$node"
ip address add "10.0.0.$node/24" dev eth0
ip link set eth0 up
mkdir -p /mnt /etc/dlm /dev/misc /var/lib/corosync /run/dlm_controld
mount -t configfs none /sys/kernel/config
# udev would make these links.
ln -s /dev/dlm{-control,-monitor,_plock} /dev/misc
write_fence_agent
set_rcu_stall_timeout 300
echo 60 >/proc/sys/kernel/watchdog_thresh
# A process waits for its lock until the host has fenced.
echo 0 >/proc/sys/kernel/hung_task_timeout_secs

echo '= 0'
while IFS= read -r line <&3; do
	eval "$line"
	echo "= $?"
done 3</dev/ttyS1
