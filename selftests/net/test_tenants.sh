#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Namespaces of one machine do not disturb each other: none makes others wait,
# and one that does not use the family takes hardly any memory. No limit here is
# a time, so no result depends on the speed of the machine. Prints TAP.
set -u
# Functions that only check calls look unused.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
trace=/sys/kernel/tracing
tmp=$(mktemp -d)
nobody='setpriv --reuid 65534 --regid 65534 --clear-groups unshare -Urn'

# ---- waits for a grace period of RCU ----

rcu='synchronize_rcu synchronize_rcu_expedited rcu_barrier'

# watch_waits: from now on the kernel traces each wait for a grace period, with
# the functions that asked for it.
trace_rcu_waits() {
	local f
	[ -e $trace/kprobe_events ] || mount -t tracefs trace $trace
	echo >$trace/trace
	for f in $rcu; do
		echo "p:gsk/$f $f" >>$trace/kprobe_events &&
			echo stacktrace >$trace/events/gsk/"$f"/trigger &&
			echo 1 >$trace/events/gsk/"$f"/enable || return
	done
}

untrace_rcu_waits() {
	local f
	for f in $rcu; do
		echo 0 >$trace/events/gsk/"$f"/enable
		echo '!stacktrace' >$trace/events/gsk/"$f"/trigger
	done
	echo >$trace/kprobe_events
}

# Adds and removes bearers and peers in every way, from none to none.
configure() {
	local i
	for i in 1 2 3 4; do in_node 1 gsockctl bearer add 127.0.0.$i || return; done
	for i in 5 6 7; do in_node 1 gsockctl peer add 127.0.0.$i || return; done
	for i in 5 6 7; do in_node 1 gsockctl peer del 127.0.0.$i || return; done
	in_node 1 gsockctl bearer del 127.0.0.4 &&
		in_node 1 gsockctl bearer add 127.0.0.4 discover on || return
	for i in 4 1 2 3; do in_node 1 gsockctl bearer del 127.0.0.$i || return; done
	in_node 1 gsockctl bearer add 127.0.0.1 discover on
}

# A member sends and leaves; then the namespace is deleted with its bearer.
use_and_delete_netns() {
	echo hello | in_node 1 timeout 60 gsockctl cat room && ip netns del n1 &&
		wait_for 20 no_link v1
}

# The trace has waits of the kernel itself, so it works. It has none of the
# module.
no_rcu_waits() {
	cp $trace/trace "$tmp/waits"
	untrace_rcu_waits
	grep -q 'cleanup_net' "$tmp/waits" &&
		! grep -B 12 'gsk_' "$tmp/waits"
}

# ---- requests that have to wait ----

# Prints how many of 300 requests to generic netlink had to sleep.
count_sleeps() { netlink_hog wait 300; }

start_hogs() {
	local i
	for i in 1 2 3 4; do
		$nobody sh -c 'ip link set lo up; exec netlink_hog hog' \
			>"$tmp/hog$i" 2>&1 &
	done
	for i in 1 2 3 4; do
		wait_for 20 grep -q ready "$tmp/hog$i" || return
	done
}

requests_do_not_block() {
	local n
	n=$(count_sleeps)
	echo "$n of 300 requests had to wait"
	cat "$tmp"/hog*
	[ "$n" -lt 30 ] && [ "$(jobs -rp | wc -l)" = 4 ]
}

# ---- what a namespace costs ----

allocators='kmem/kmalloc kmem/kmem_cache_alloc percpu/percpu_alloc_percpu'

# count_bytes on|off: each allocator adds up its bytes for each process.
count_bytes() {
	local a off=
	[ "$1" = on ] || off='!'
	for a in $allocators; do
		echo "${off}hist:keys=common_pid,call_site.sym:vals=bytes_alloc" \
			>$trace/events/"$a"/trigger || return
	done
}

# Prints how many bytes are allocated while the module is loaded. Those for each
# namespace are a part of them. The kernel counts them for this one process,
# since its total changes with whatever else it frees meanwhile. Packets do not
# count: netlink announces the family in each namespace, and frees them at once.
load_cost() {
	local pid
	wait_for 10 rmmod gsock && count_bytes on || return
	insmod "${GSOCK_KO:-/lib/gsock.ko}" &
	pid=$!
	wait $pid && (cd $trace/events && for a in $allocators; do
		cat "$a"/hist
	done) | tr -d '{},' | awk -v pid=$pid '
		$1 == "common_pid:" && $2 == pid && !/skb/ { sum += $NF }
		END { print sum; exit !sum }' && count_bytes off
}

idle_netns_is_cheap() {
	local few many i
	few=$(load_cost) || return
	for i in $(seq 60); do ip netns add "u$i" || return; done
	many=$(load_cost) || return
	echo "$(((many - few) / 60)) bytes for each namespace"
	[ "$many" -gt "$few" ] && [ $((many - few)) -lt $((60 * 3072)) ]
}

# ---- memory that other nodes cause ----

cgroup=/tmp/cg2/tenant

charged_more_than() { [ "$(cat $cgroup/memory.current)" -gt "$1" ]; }

# Node 2 is a tenant's, and has no members. A program of node 1 makes a thousand groups.
tenant_is_charged() {
	local before
	cgroup_up $cgroup || return
	bash -c "echo 0 >$cgroup/cgroup.procs; exec $nobody sh -c \
		'gsockctl peer add 10.0.0.9 && echo made && exec sleep 9999'" >"$tmp/tenant" &
	wait_for 20 grep made "$tmp/tenant" && bridge_up && link_up 1 &&
		OWNER=$! link_up 2 && node_config 1 2 && node_config 2 2 &&
		wait_for 20 all_in_view 2 1 2 || return
	before=$(cat $cgroup/memory.current)
	in_node 1 setpriv --reuid 1002 hostile_user 3 >/dev/null 2>&1 &
	disown
	wait_for 30 charged_more_than $((before + 400 * 1024)) && return
	echo "$before bytes before, $(cat $cgroup/memory.current) now"
	return 1
}

# ---- a namespace that ends while its worker is busy ----

# One worker of the kernel ends all namespaces. If it hangs, none of them ends any more.
exit_with_backlog() {
	bridge_up && link_up 1 || return
	ip netns exec n1 backlog_member >"$tmp/backlog" &
	pid[backlog]=$!
	wait_for 60 grep -q ready "$tmp/backlog" && ip netns del n1 || return
	kill_bg backlog
	wait_for 20 no_link v1
}

check 'a namespace ends while credit of unread messages is returned' exit_with_backlog
check "a tenant's cgroup pays for the groups that other nodes make" tenant_is_charged
nodes_down
wait_for 10 rmdir $cgroup
bridge_up
link_up 1
if trace_rcu_waits 2>"$tmp/err"; then
	check 'bearers and peers are added and removed' configure
	check 'a namespace that was in use is deleted' use_and_delete_netns
	check 'the module has waited for no grace period' no_rcu_waits
else
	echo '# this kernel cannot trace such waits'
	nodes_down
fi
check 'an unprivileged user adds and removes bearers in four namespaces' start_hogs
check 'other requests to netlink do not wait for that' requests_do_not_block
# shellcheck disable=SC2046
kill -9 $(jobs -p)
wait 2>/dev/null
if [ -e $trace/events/kmem/kmalloc/hist ]; then
	check 'a namespace that does not use the family takes less than 3 KiB' idle_netns_is_cheap
else
	echo '# this kernel cannot add up allocations'
fi
check 'all nodes can be removed' nodes_down
rm -rf "$tmp"
finish
