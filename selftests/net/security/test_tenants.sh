#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Isolation between network namespaces: no namespace makes another one wait, and a
# namespace that does not use AF_GROUP costs almost no memory. No check has a time
# threshold, so results do not depend on the machine's speed.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it traces the kernel, and unloads the module'
userns_sockets 1
trace=/sys/kernel/tracing
tmp=$(mktemp -d)
nobody='setpriv --reuid 65534 --regid 65534 --clear-groups unshare -Urn'

# ---- RCU grace periods ----

rcu='synchronize_rcu synchronize_rcu_expedited rcu_barrier'

# Start tracing every wait for an RCU grace period, with a stack trace.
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
		echo 0 >"$trace/events/gsk/$f/enable"
		echo '!stacktrace' >"$trace/events/gsk/$f/trigger"
	done
	echo >"$trace/kprobe_events"
}

# Exercise all paths that add and delete bearers and peers, including the first and the
# last bearer.
configure() {
	local i
	use_key 1 || return
	for i in 1 2 3 4; do in_node 1 gsockctl bearer add "127.0.0.$i" || return; done
	for i in 5 6 7; do in_node 1 gsockctl peer add "127.0.0.$i" || return; done
	for i in 5 6 7; do in_node 1 gsockctl peer del "127.0.0.$i" || return; done
	in_node 1 gsockctl bearer del 127.0.0.4 &&
		in_node 1 gsockctl bearer add 127.0.0.4 discover on || return
	for i in 4 1 2 3; do in_node 1 gsockctl bearer del "127.0.0.$i" || return; done
	in_node 1 gsockctl node set bootstrap-expect 1 &&
		in_node 1 gsockctl bearer add 127.0.0.1 discover on
}

# Send one message, then delete the namespace while it still has a bearer.
use_and_delete_netns() {
	echo hello | in_node 1 timeout 60 gsockctl cat room && ip netns del n1 &&
		wait_for 20 no_link v1
}

# The trace must contain waits of cleanup_net(), which proves that tracing works, and no
# wait of the module.
no_rcu_waits() {
	cp "$trace/trace" "$tmp/waits"
	untrace_rcu_waits
	grep -q 'cleanup_net' "$tmp/waits" &&
		! grep -B 12 'gsk_' "$tmp/waits"
}

# ---- netlink lock contention ----

# Print how many of 300 generic netlink requests had to sleep.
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

# ---- memory per namespace ----

allocators='kmem/kmalloc kmem/kmem_cache_alloc percpu/percpu_alloc_percpu'

# count_bytes on|off: enable or disable histogram triggers that sum up allocated bytes
# per process and call site.
count_bytes() {
	local a off=
	[ "$1" = on ] || off='!'
	for a in $allocators; do
		echo "${off}hist:keys=common_pid,call_site.sym:vals=bytes_alloc" \
			>"$trace/events/$a/trigger" || return
	done
}

# Print the bytes that insmod allocates, which include the per-namespace data. The count
# is per process, because system-wide totals change with unrelated frees. Socket buffers
# are excluded: generic netlink announces the family in each namespace, and frees those
# messages immediately. The data of a small one is allocated in kmalloc_reserve().
load_cost() {
	local pid
	wait_for 10 rmmod gsock && count_bytes on || return
	insmod "${GSOCK_KO:-/lib/gsock.ko}" &
	pid=$!
	wait "$pid" && (cd "$trace/events" && for a in $allocators; do
		cat "$a"/hist
	done) | tr -d '{},' | awk -v pid="$pid" '
		$1 == "common_pid:" && $2 == pid && !/skb|kmalloc_reserve/ { sum += $NF }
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

# ---- memory allocated on behalf of remote nodes ----

cgroup=/tmp/cg2/tenant

charged_more_than() { [ "$(cat "$cgroup/memory.current")" -gt "$1" ]; }

# Node 2 belongs to an unprivileged tenant and has no members. A program on node 1
# creates a thousand groups, which node 2 must store in its directory.
tenant_is_charged() {
	local before
	cgroup_up "$cgroup" || return
	bash -c "echo 0 >$cgroup/cgroup.procs; exec $nobody sh -c \
		'gsockctl peer add 10.0.0.9 && gsockctl peer del 10.0.0.9 && echo made &&
		exec sleep 9999'" >"$tmp/tenant" &
	wait_for 20 grep made "$tmp/tenant" && bridge_up && link_up 1 &&
		OWNER=$! link_up 2 && node_config 1 2 && node_config 2 2 &&
		wait_for 20 all_in_view 2 1 2 || return
	before=$(cat "$cgroup/memory.current")
	in_node 1 setpriv --reuid 1002 hostile_user 3 >/dev/null 2>&1 &
	disown
	wait_for 30 charged_more_than $((before + 400 * 1024)) && return
	echo "$before bytes before, $(cat "$cgroup/memory.current") now"
	return 1
}

# add_peers COUNT: as the owner of a new user namespace, whose node counts about 550 KiB
add_peers() {
	seq "$1" | sed 's/^/peer add 10.0.1./' |
		setpriv --reuid "$((2000 + $1))" --regid 65534 --clear-groups \
			unshare -Urn gsockctl -b -
}

peers_are_charged() {
	local limit=/proc/sys/net/group/max_user_kbytes was rc
	was=$(cat "$limit") && echo 1000 >"$limit" || return
	add_peers 100 && gives 1 "reached a limit" add_peers 250
	rc=$?
	echo "$was" >"$limit"
	return "$rc"
}

# ---- namespace exit while the module's worker is busy ----

# A single kernel worker destroys all namespaces. If the module blocks it, no namespace
# can be destroyed any more.
exit_with_backlog() {
	bridge_up && link_up 1 || return
	ip netns exec n1 backlog_member >"$tmp/backlog" &
	pid[backlog]=$!
	wait_for 60 grep -q ready "$tmp/backlog" && ip netns del n1 || return
	kill_bg backlog
	wait_for 20 no_link v1
}

check 'a namespace is destroyed while credit for unread messages is being returned' \
	exit_with_backlog
check "a tenant's peers count towards max_user_kbytes" peers_are_charged
check "a tenant's cgroup is charged for groups that other nodes create" tenant_is_charged
nodes_down
wait_for 10 rmdir $cgroup
bridge_up
link_up 1
if trace_rcu_waits 2>"$tmp/err"; then
	check 'bearers and peers are added and removed' configure
	check 'a namespace that was in use is deleted' use_and_delete_netns
	check 'the module never waited for an RCU grace period' no_rcu_waits
else
	echo '# this kernel has no kprobe events'
	nodes_down
fi
check 'an unprivileged user adds and removes bearers in four namespaces' start_hogs
check 'other netlink requests do not block meanwhile' requests_do_not_block
# shellcheck disable=SC2046
kill -9 $(jobs -p)
wait 2>/dev/null
if [ -e $trace/events/kmem/kmalloc/hist ]; then
	check 'a namespace that does not use AF_GROUP costs less than 3 KiB' idle_netns_is_cheap
else
	echo '# this kernel has no histogram triggers'
fi
check 'all nodes can be removed' nodes_down
rm -rf "$tmp"
finish
