#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# What gsock lock has for failover: the health check, the release command, floating
# addresses and the watchdog. ../../packaging/failover.sh tests the systemd unit.
# check: VMMODULES=softdog
# shellcheck disable=SC2016 # The commands under the locks expand their own variables.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit
explain() { tail -n 8 ./*.out log; ip -n n3 neigh show; }
# ONLY=REGEX selects checks by their functions; see lock_mutants.txt.
try() { ! [[ $2 =~ ${ONLY-} ]] || check "$@"; }
try_timing() { ! [[ $2 =~ ${ONLY-} ]] || check_timing "$@"; }

lock() { on "$1" gsock lock "${@:2}"; }
# start NAME NODE ARGUMENT...: run gsock lock in the background, in a session of its own.
start() { NAME=$1 launch "$1" "$1.out" setsid /bin/nsenter "-n/run/netns/n$2" gsock lock "${@:3}"; }
supervisor() { awk '{ print $1 }' "/proc/${pid[$1]}/task/${pid[$1]}/children"; }
ends() { wait_for 15 gone "${pid[$1]}" && exits "$2" wait "${pid[$1]}"; }
queue() { [ "$(lock 3 show "$current" | awk '{ printf "%s ", $1 }')" = "$1 " ]; }
heal() { link_heal "$1" && poll=1 wait_for 40 all_in_view 3 1 2 3; }

# The commands of all holders write to one log.
serve=(sh -c 'echo "$NAME starts" >>log; exec sleep 1000')
release=(--on-release 'sleep 0.5; echo "$NAME $GSOCK_REASON" >>log')
log_is() { [ "$(tr '\n' , <log)" = "$1," ]; }
logs() { wait_for 20 log_is "$1"; }

# fresh: end all holders, and choose a lock for which nobody has to wait.
locks=0
fresh() {
	local p
	for p in "${pid[@]}"; do kill "$p" && wait_for 5 gone "$p"; done 2>/dev/null
	kill_bg "${!pid[@]}" 2>/dev/null
	current=lock$((++locks))
	rm -f ./*.out && : >log
}
# two_in_line OPTION...: "a" on node 1 holds the lock, and "b" on node 2 waits.
two_in_line() {
	fresh && start a 1 "$@" "$current" -- "${serve[@]}" && logs 'a starts' &&
		start b 2 "$@" "$current" -- "${serve[@]}" && wait_for 5 queue 'holds waits'
}

# The events after which "a" no longer holds the lock.
terminate() { kill "${pid[a]}"; }
kill_front() { kill -9 "${pid[a]}"; }
kill_supervisor() { kill -9 "$(supervisor a)"; }
# Stopping both first keeps either from reacting to the death of the other.
kill_both() {
	local both
	both=("$(supervisor a)" "${pid[a]}") && kill -STOP "${both[@]}" && kill -9 "${both[@]}"
}
break_lock() { lock 3 break "$current"; }
cut() { link_cut 1; }

check 'three nodes form a cluster' nodes_up 3

# The rule that "gsockctl cluster init" writes for the locks of failover.
add_rule() { for i in 1 2 3; do ctl "$i" access add 'lock:*' member user root || return; done; }
check 'the locks are reserved for root' add_rule

bad_options() {
	exits 2 lock 1 --ttl 1 a -- true && exits 2 lock 1 --stop-time 0 a -- true &&
		says 2 'at least 5 s' lock 1 --stop-time 4 --address 10.0.0.100 a -- true &&
		says 2 'needs --check' lock 1 --follow a -- true && says 2 omit lock 1 --follow --check : -n a -- true &&
		says 2 'at least 2.8 s' lock 1 --follow --check : --stop-time 2.7 --address 10.0.0.100 a -- true &&
		says 2 exclusive lock 1 --address 10.0.0.100 -s a -- true &&
		exits 2 lock 1 --address 10.0.0.100/33 a -- true &&
		exits 2 lock 1 --address ff02::1 a -- true && exits 2 lock 1 --address '' a -- true &&
		says 71 'already' lock 1 --address 10.0.0.1 a -- true &&
		says 71 'a node of the cluster' lock 1 --address 10.0.0.2 a -- true &&
		says 71 broadcast lock 1 --address 10.0.0.255 a -- true &&
		says 71 broadcast lock 1 --address 10.9.0.128/25%eth0 a -- true &&
		says 71 broadcast lock 1 --address fd00:: a -- true &&
		says 71 'no interface is in' lock 1 --address 10.9.0.1 a -- true &&
		says 71 'no such interface' lock 1 --address 10.0.0.100%eth9 a -- true &&
		says 71 'as root' on 1 /bin/nsenter -S 1000 -G 1000 gsock lock --address fd00::100 a -- true &&
		says 71 'not listed' lock 1 --watchdog /dev/null a -- true
}
try 'options that cannot work are refused before the lock is requested' bad_options

# ---- the release command ----

# released EVENT REASON
released() {
	two_in_line "${release[@]}" && "$1" && logs "a starts,a $2,b starts" && heal 1
}
try 'the release command precedes the next holder after SIGTERM' released terminate stopped
try '... after kill -9 of gsock' released kill_front killed
try '... of its supervisor' released kill_supervisor killed
try '... of both' released kill_both killed
try '... after a break' released break_lock lost
try '... and after a cut' released cut lost

own_end() {
	fresh && NAME=a exits 3 lock 1 "${release[@]}" "$current" -- sh -c 'exit 3' &&
		NAME=b exits 69 lock 1 -n "${release[@]}" "$current" -- /missing &&
		log_is 'a exited,b exited'
}
try 'it also runs when the command ends by itself' own_end

# The order in the log is not enough: the successor's allowance for clock rates would hide a
# release command that starts late.
stubborn() {
	local serve=(sh -c 'trap "" TERM; echo "$NAME starts" >>log; exec sleep 1000')
	local release=(--on-release '[ "$GSOCK_TIME_LEFT" -gt 1000 ] && echo "$NAME $GSOCK_REASON" >>log')
	two_in_line --stop-time 4 "${release[@]}" && kill -STOP "${pid[a]}" && cut &&
		logs 'a starts,a lost,b starts' && ends a 75 && kill_bg b && heal 1
}
try 'a command that ignores SIGTERM leaves it half of the stop time' stubborn

failed_release() {
	fresh && exits 70 lock 1 --stop-time 20 --on-release false "$current" -- true &&
		no lock 2 -w 1 "$current" -- true &&
		fresh && exits 70 lock 1 --stop-time 0.3 --grace 0.1 --on-release 'sleep 1000' "$current" -- true
}
try 'if it fails or hangs, the next holder waits for the stop time' failed_release

# ---- the health check ----

unhealthy() {
	echo true | tee a.health >b.health
	two_in_line --stand-by --ttl 1 --check '. "./$NAME.health"' "${release[@]}" &&
		pause 2 && log_is 'a starts' && echo 'sleep 1000' >a.health &&
		logs 'a starts,a unhealthy,b starts' && wait_for 10 queue 'holds waits' &&
		echo true >a.health && echo false >b.health &&
		logs 'a starts,a unhealthy,b starts,b unhealthy,a starts' &&
		fresh && says 75 'no check has' lock 1 --ttl 0.3 --check false "$current" -- sleep 1000
}
try 'a check that hangs or fails passes the lock on' unhealthy

# ---- floating addresses ----

floating=(--address 10.0.0.100 --address fd00::100/64)
count() { ip -n "n$1" addr show | grep -cE ' (10.0.0.100|fd00::100)/'; }
has() { [ "$(count "$1")" = 2 ]; }
lacks() { [ "$(count "$1")" = 0 ]; }
mac() { ip -n "n$1" link show eth0 | awk '/ether/ { print $2 }'; }
# Node 3 is a client. It sends nothing while its cache is examined. Its kernel must not probe an
# address either: after 8 s without a reply it would drop the entry, and ignore the announcement.
for family in ipv4 ipv6; do
	in_node 3 sh -c "echo 600 >/proc/sys/net/$family/neigh/eth0/delay_first_probe_time"
done
reaches() { on 3 ping -c 1 10.0.0.100 && on 3 ping -c 1 fd00::100; }
cached() { [ "$(ip -n n3 neigh show | grep -E '^(10.0.0|fd00:)[.:]100 ' | grep -c "$(mac "$1")")" = 2 ]; }

# follows EVENT: the addresses have left node 1 by the time that node 2 has one. They can
# only return with the lock, so no overlap escapes this order of looking.
moved() { ! lacks 2; }
follows() {
	two_in_line "${floating[@]}" && has 1 && lacks 2 && wait_for 5 cached_or_reached 1 &&
		"$1" && poll=0.02 wait_for 20 moved && lacks 1 && logs 'a starts,b starts' &&
		has 2 && wait_for 3 cached 2 && reaches && heal 1
}
cached_or_reached() { reaches && cached "$1"; }
try 'both addresses follow the lock, and are announced, after SIGTERM' follows terminate
try '... after kill -9 of all processes of gsock' follows kill_both
try '... and after a cut' follows cut

# The kernel may be over a second late, which a test cannot bring about.
short_lived() { ! ip -n n1 addr show | grep -E 'valid_lft ([4-9]|[0-9]{2,})sec'; }
renewed() {
	two_in_line "${floating[@]}" && short_lived && pause 8 && has 1 && log_is 'a starts' &&
		ip -n n1 addr del 10.0.0.100/32 dev eth0 && wait_for 5 has 1 &&
		fresh && lacks 1 && lacks 2 && ip -n n1 -6 route | grep '^fd00::/64' | grep -v expires
}
try "they are renewed, and leave the host's own routes alone" renewed

# The cluster does not use the device of the address.
no_carrier() {
	local n
	for n in 1 2; do
		ip -n "n$n" link add lan type veth peer name switch &&
			ip -n "n$n" link set lan up && ip -n "n$n" link set switch up || return
	done
	two_in_line --stand-by --address 10.1.0.100/24%lan && ip -n n1 route | grep '^10.1.0.0/24' &&
		ip -n n1 link set switch down && logs 'a starts,b starts' &&
		grep 'cannot serve' a.out && ! ip -n n1 addr show | grep 10.1.0.100
}
try 'a holder whose link fails gives the lock up' no_carrier

# The host's configuration of a second device comes and goes under the holder.
new_device() {
	ip -n n1 link del wan 2>/dev/null
	ip -n n1 link add wan type dummy
}
ifup() {
	ip -n n1 -batch - <<-END
		addr add 10.2.0.1/24 dev wan
		link set wan up
		addr add fd02::1/64 dev wan nodad
		route add 10.3.0.0/24 via 10.2.0.254
		route add fd03::/64 via fd02::254
	END
}
ifdown() { ip -n n1 addr flush dev wan && ip -n n1 link set wan down; }
wan_has() { [ "$(ip -n n1 addr show wan | grep -c '[.:]100/')" = "$1" ]; }
wan_routes() { ip -n n1 route show dev wan && ip -n n1 -6 route show dev wan; }
# sends_from SUFFIX DESTINATION...
sends_from() {
	local to
	for to in "${@:2}"; do ip -n n1 route get "$to" | grep "dev wan.* src [^ ]*[.:]$1 " || return; done
}
host_intact() { sends_from 1 10.{2,3}.0.9 fd0{2,3}::9 && wan_routes | diff routes -; }
# hold_on_wan [%DEVICE]
hold_on_wan() {
	start a 1 --stand-by --tolerance 10 --address "10.2.0.100/24${1-}" --address "fd02::100/64${1-}" \
		"$current" -- "${serve[@]}"
}
stays_intact() { pause 2 && wait_for 5 wan_has 2 && wait_for 5 host_intact && fresh && wan_has 0 && host_intact; }

network_restart() {
	fresh && new_device && ifup && wan_routes >routes && hold_on_wan && logs 'a starts' &&
		ifdown && pause 2 && ifup && stays_intact
}
try "a restart of the network under the holder leaves the host's addresses and routes" network_restart

late_network() {
	fresh && new_device && ifup && wan_routes >routes && ifdown &&
		hold_on_wan %wan && wait_for 10 grep 'cannot serve' a.out && wan_has 0 &&
		ip -n n1 link set wan up && logs 'a starts' && pause 5 && sends_from 100 10.2.0.9 &&
		ip -n n1 route get fd02::9 | grep 'dev wan' && ifup && stays_intact
}
try '... and so does a device that is down at first, and gets its own addresses last' late_network

adopted() {
	fresh && new_device && ifup && hold_on_wan && logs 'a starts' && ifdown &&
		ip -n n1 addr replace 10.2.0.100/24 dev wan && ip -n n1 addr replace fd02::100/64 dev wan nodad &&
		ip -n n1 link set wan up && pause 2 && fresh && wan_has 2
}
try "an address that has become the host's own is not removed" adopted

# ---- an address that follows a service on all hosts ----

following=(--follow --check '. "./$NAME.health"' "${floating[@]}")
all_healthy() { echo true | tee {a,b}.health >c.health; }
# three_follow OPTION...
three_follow() {
	all_healthy && two_in_line "${following[@]}" "$@" &&
		start c 3 "${following[@]}" "$@" "$current" -- "${serve[@]}" && wait_for 5 queue 'holds waits waits'
}

sick_stand_by() {
	three_follow && echo false >b.health && wait_for 5 queue 'holds waits' &&
		cut && logs 'a starts,c starts' && has 3 && lacks 2 && heal 1 && wait_for 10 queue 'holds waits' &&
		echo 'sleep 1000' >a.health && wait_for 10 queue holds &&
		echo false >c.health && wait_for 10 queue free && lacks 3 &&
		echo true >b.health && logs 'a starts,c starts,b starts' && has 2 && terminate && ends a 143
}
try 'with --follow, a host queues only while its check passes' sick_stand_by

just_fallen_sick() { three_follow --ttl 10m && echo false >b.health && terminate && logs 'a starts,c starts'; }
try '... and checks again before it takes over' just_fallen_sick

steady() {
	three_follow && launch monitor monitor.out ip -n n1 monitor address &&
		link_cut 2 && pause 5 && heal 2 && log_is 'a starts' &&
		grep -q 10.0.0.100 monitor.out && ! grep 'Deleted.*100/' monitor.out
}
try_timing 'the addresses stay without a gap, also when a stand-by fails' steady

# The kernel continues a stopped holder that loses its lock, but cannot thaw a frozen one.
stop_and_cut() { kill -STOP "$(supervisor a)" "${pid[a]}" && cut; }
freeze_and_break() {
	supervisor a >"$freezer/cgroup.procs" && echo "${pid[a]}" >"$freezer/cgroup.procs" &&
		echo 1 >"$freezer/cgroup.freeze" && launch breaker break.out break_lock
}

# exclusive EVENT: as in "follows". Set $took_ms to the time until node 2 has an address.
exclusive() {
	local begin
	all_healthy && two_in_line "${following[@]}" && wait_for 5 has 1 && begin=${EPOCHREALTIME/./} &&
		"$1" && poll=0.05 wait_for 20 moved && took_ms=$(((${EPOCHREALTIME/./} - begin) / 1000)) &&
		lacks 1 && logs 'a starts,b starts' && heal 1
}
try 'two hosts never have them, after kill -9 of all processes of gsock' exclusive kill_both
try '... and after a cut of a holder that is stopped' exclusive stop_and_cut
# The tests detect a failure 600 ms earlier than the default does.
quick() { echo "${took_ms:=99999} ms" && ((took_ms + 600 < 6300)); }
try_timing 'that move has taken about 6 s' quick

frozen() {
	local freezer=/tmp/cg2/holder status=0
	cgroup_up "$freezer" && exclusive freeze_and_break || status=1
	echo 0 >"$freezer/cgroup.freeze" && wait_for 10 queue 'holds waits' && lacks 1 &&
		fresh && wait_for 5 rmdir "$freezer" && return "$status"
}
title='... and after a break of one that is frozen'
if in_guest; then try "$title" frozen; else skip "$title" 'needs cgroups in a guest'; fi

# ---- the watchdog ----

# With soft_noboot, the driver only logs that it would reset the machine.
resets() { [ "$(dmesg | grep -c 'Triggered - Reboot ignored')" = "$1" ]; }
armed() { grep -qx active /sys/class/watchdog/watchdog0/state; }
watched() {
	fresh && start a 1 --watchdog /dev/watchdog "$current" -- "${serve[@]}" && logs 'a starts' &&
		armed && start b 2 "$current" -- "${serve[@]}" && wait_for 5 queue 'holds waits'
}
# spared EVENT
spared() { watched && pause 5 && "$1" && logs 'a starts,b starts' && ! armed && resets 0 && heal 1; }
watchdog() {
	rmmod softdog && insmod "$(find /lib/modules -name softdog.ko)" soft_noboot=1 &&
		spared terminate && spared kill_front && spared cut &&
		watched && kill_both && logs 'a starts,b starts' && resets 1 &&
		lock 1 --watchdog /dev/watchdog0 other -- true && ! armed
}
title='the watchdog resets a host only if gsock cannot clean up, and before the next holder starts'
if in_guest && [ -d /sys/module/softdog ]; then try "$title" watchdog; else skip "$title" 'needs softdog in a guest'; fi

fresh
cd / && rm -r "$dir"
nodes_down
finish
