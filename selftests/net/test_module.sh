#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests the module as a part of the system: its parameter, loading and
# unloading, namespaces that come and go, what is seen in each of them, many
# groups. Prints TAP. At the end the module is loaded, as it was before.
# check: VMICOUNT= VMSMP=2
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
n=0 failed=0
ko=/lib/gsock.ko
class=/sys/class/group

ok() { # ok NAME COMMAND...
	local name=$1
	shift
	n=$((n + 1))
	if "$@"; then
		echo "ok $n - $name"
	else
		failed=1
		echo "not ok $n - $name"
	fi
}

no() { ! "$@"; }

logged() { # says TEXT: the kernel's log has it, after the last mark
	dmesg | sed -n "/test_module-mark-$mark/,\$p" | grep -qF "$1"
}

mark=0
set_mark() {
	mark=$((mark + 1))
	echo "test_module-mark-$mark" >/dev/kmsg
}

# nested COMMAND...: indents the TAP of a program, as a part of this script's.
nested() {
	"$@" | sed 's/^/    /'
	return "${PIPESTATUS[0]}"
}

# ---- programs ----

ok 'limits are kept, and senders that wait are woken' nested api_flow_control
ok 'other members are told how a member has ended' nested api_leave
ok 'options that all sockets have work or are refused' nested api_sockopt
ok 'who joined and left leads to the list of members' nested api_view_diff
ok 'wrong requests to netlink are refused' nested api_netlink
ok 'bind and send without memory change nothing' nested api_nomem
ok 'a 64-bit program can use the interface' nested api_abi_layout
ok 'a 32-bit program can use the interface' nested api_abi_layout32

# Busy polling finds no device behind the socket; it must work all the same.
echo 50 >/proc/sys/net/core/busy_read
echo 50 >/proc/sys/net/core/busy_poll
ok 'the interface works with busy_read and busy_poll' nested api_abi_layout
echo 0 >/proc/sys/net/core/busy_read
echo 0 >/proc/sys/net/core/busy_poll

# ---- namespaces ----

# hold NAME [NETNS]: starts a member of group NAME in the background; $held is
# its process.
start_member() {
	rm -f /tmp/member.*
	if [ $# = 2 ]; then
		ip netns exec "$2" idle_member "$1" >/tmp/member.out &
	else
		idle_member "$1" >/tmp/member.out &
	fi
	member_pid=$!
	wait_for 10 grep -q ready /tmp/member.out
}

stop_member() {
	kill "$member_pid" && wait "$member_pid" 2>/dev/null
}

ip netns add one
ip netns add two
start_member alpha one
ok 'a group is seen in its namespace' ip netns exec one test -d $class/alpha
ok 'it is not seen in another namespace' \
	no ip netns exec two test -e $class/alpha
ok 'nor in the first namespace' no test -e $class/alpha
ok 'file members: 1' ip netns exec one grep -qx 1 $class/alpha/members
ok 'file local_members: 1' \
	ip netns exec one grep -qx 1 $class/alpha/local_members
ok 'file order: total' ip netns exec one grep -qx total $class/alpha/order
ok 'file msg_max: 1 MiB' ip netns exec one grep -qx 1048576 $class/alpha/msg_max
ok 'file view_id: two numbers' \
	ip netns exec one grep -qxE '[0-9]+\.[0-9]+' $class/alpha/view_id
ok 'file counters/drop_short: 0' \
	ip netns exec one grep -qx 0 "$class/%node/counters/drop_short"
ok 'the files cannot be written' \
	no ip netns exec one sh -c "echo 1 >$class/alpha/members" 2>/dev/null
ip netns del one
ok 'a deleted namespace lives as long as a socket in it' kill -0 "$member_pid"
ip netns add three
first_member_pid=$member_pid
start_member beta three
ok 'a new namespace can be used meanwhile' \
	ip netns exec three test -d $class/beta
stop_member
member_pid=$first_member_pid
stop_member
ip netns del two
ip netns del three

# Names with characters that have a meaning in a path, or for sysfs.
for name in '.' '..' 'a!b' '%41' "$(printf 'x%.0s' {1..63})"; do
	esc=${name//%/%25}
	esc=${esc//!/%21}
	case $name in .) esc=%2E ;; ..) esc=%2E%2E ;; esac
	set_mark
	start_member "$name"
	ok "group '$name' has a directory" wait_for 10 test -d "$class/$esc"
	stop_member
	ok 'its directory goes with it' wait_for 10 no test -d "$class/$esc"
	ok 'sysfs has reported nothing' no logged sysfs
done

# Without a quorum a member that was closed can never complete its leave. Its
# namespace must go all the same, within a second, and the link to the other
# node with it.
configure_node() { # node NETNS ID VOTES ADDRESS PEER
	ip netns exec "$1" gsockctl node set id "$2" cluster orphan \
		votes "$3" expected-votes 3 &&
		ip netns exec "$1" gsockctl bearer add "$4" &&
		ip netns exec "$1" gsockctl peer add "$5"
}

node_shows() { # state NETNS TEXT
	ip netns exec "$1" gsockctl node show | grep -qE "$2"
}

ip netns add near
ip netns add far
ip link add v0 netns near type veth peer name v1 netns far
ip -n near addr add 10.9.0.1/24 dev v0
ip -n far addr add 10.9.0.2/24 dev v1
ip -n near link set v0 up
ip -n far link set v1 up
ok 'a node is set up' configure_node near 1 1 10.9.0.1 10.9.0.2
ok 'and another node of its cluster' configure_node far 2 2 10.9.0.2 10.9.0.1
ok 'both are in one view' wait_for 10 node_shows near '^ +[01] +2 '
start_member orphan near
ip -n far link set v1 down
ok 'one is suspended when its link is down' wait_for 10 node_shows near 'suspended'
stop_member
ip netns del near
ok 'its namespace goes though a member cannot leave' \
	wait_for 10 no ip -n far link show v1 2>/dev/null
ip netns del far

# ---- user namespaces ----

ok 'the interface works in a user namespace' nested unshare -Urn api_abi_layout
ok 'the interface works in a user namespace of user nobody' \
	nested setpriv --reuid 65534 --regid 65534 --clear-groups \
	unshare -Urn api_abi_layout
ok 'a user namespace may not have more members than the first one' \
	no unshare -Urn \
	sh -c 'echo 65537 >/proc/sys/net/group/max_members' 2>/dev/null
echo 100 >/proc/sys/net/group/max_members
ok 'nor when that limit was lowered' no unshare -Urn \
	sh -c 'echo 101 >/proc/sys/net/group/max_members' 2>/dev/null
ok 'but it can set a lower limit for itself' unshare -Urn \
	sh -c 'echo 99 >/proc/sys/net/group/max_members'
echo 65536 >/proc/sys/net/group/max_members

# ---- many members ----

ok '2,000 members of a killed program leave in few views' mass_exit 2000

# ---- many groups ----

# vmrun.sh looks for stalls in the log, since it can tell those of the emulator.
set_rcu_stall_timeout 3
ok 'a program can be in 8,192 groups' many_groups 8192
count_dirs() { find "$class" -mindepth 1 -maxdepth 1 ! -name %node | wc -l; }
no_dirs() { [ "$(count_dirs)" = 0 ]; }
ok 'their directories are gone' wait_for 10 no_dirs
ok 'one more group is refused' no many_groups 8193
ok 'groups are possible after that, too' many_groups $((8192 / volume_div))
many_groups 3000 hold >/tmp/member.out &
member_pid=$!
wait_for 10 grep -q joined /tmp/member.out
dirs_at_limit() { [ "$(count_dirs)" = 1024 ]; }
ok 'of 3,000 groups 1,024 have a directory' wait_for 10 dirs_at_limit
stop_member
restore_rcu_stall_timeout

# ---- unloading and loading ----

module_refcount() { awk '$1 == "gsock" { print $3 }' /proc/modules; }
ok 'no earlier test has left the module in use' test "$(module_refcount)" = 0
start_member gamma
ok 'the module cannot be unloaded while a socket is open' \
	no rmmod gsock 2>/tmp/rmmod.err
stop_member
ok 'it can when the socket is closed' wait_for 10 rmmod gsock 2>/tmp/rmmod.err

set_mark
ok 'it does not load with a family number that is taken' \
	no insmod $ko family=2 2>/tmp/insmod.err
ok 'the log names that number' logged 'address family 2 is in use'
ok 'the error is not that the module is loaded already' \
	no grep -q 'File exists' /tmp/insmod.err
for f in 0 -1 -5 46 1000; do
	set_mark
	ok "it does not load with family number $f" \
		no insmod $ko family=$f 2>/dev/null
	ok 'the log names that number' logged "address family $f is out of range"
done
ok 'it loads with a number that is free' insmod $ko family=27
ok 'the usual number has no sockets then' no timeout 10 idle_member x
ok 'it can be unloaded' rmmod gsock
ok 'it can be loaded again' insmod $ko
ok 'the interface works with the usual number' nested api_abi_layout

# A namespace that has used the module is deleted while the module is unloaded.
ip netns add four
start_member delta four
stop_member
ip netns del four &
ok 'the module can be unloaded while a namespace ends' \
	wait_for 10 rmmod gsock 2>/tmp/rmmod.err
wait
ok 'and loaded again' insmod $ko

echo "1..$n"
exit $failed
