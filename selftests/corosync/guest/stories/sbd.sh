# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Pacemaker with sbd and no fence device: a node that is lost has to reset itself in time.
#
# The hosts share one kernel. So only n1 has the watchdog, which is softdog. That only logs
# its expiry, at which serve_fencing cuts the power of n1. sbd and Pacemaker cannot reboot
# by themselves, so the reset comes as late as it ever would.
# shellcheck source=selftests/corosync/guest/pacemaker_lib.sh
. "$here/pacemaker_lib.sh"
export SBD_PACEMAKER=yes SBD_WATCHDOG_TIMEOUT=5 SBD_SYNC_RESOURCE_STARTUP=yes \
	SBD_MOVE_TO_ROOT_CGROUP=no
launcher=(/usr/bin/setpriv --bounding-set -sys_boot)

read -r softdog < <(grep softdog /mods)
rmmod softdog
expect insmod "$softdog" soft_noboot=1

: >"$tmp/kernel"
cat /proc/kmsg >>"$tmp/kernel" &
pid[kernel]=$!
trap 'cluster_down; kill_bg kernel 2>/dev/null' EXIT
exec {kernel}<"$tmp/kernel"

serve_fencing() {
	local line
	while read -ru $kernel line; do
		if [[ $line = *'softdog: Triggered'* ]] && is_on 1; then
			power_off 1
			fenced[1]='n1, by its watchdog'
		fi
	done
}

fence_device() { :; }
fencing_options() {
	echo "<cluster_property_set id='b'>
		<nvpair id='b1' name='stonith-watchdog-timeout' value='10s'/>
		</cluster_property_set>"
}

start_programs() {
	local watchdog=/dev/null
	[ "$1" != 1 ] || watchdog=/dev/watchdog

	on "$1" mount --bind /dev/null /proc/sysrq-trigger &&
		start_daemon "$1" && wait_for 20 is_serving "$1" || return
	spawn "sbd$1" "$1" "${launcher[@]}" sbd -w $watchdog -p /run/sbd.pid watch
}

# The watchdog of a host that is off expires once more.
return_to_cluster() { observe 6 && boot "$1" && start_pacemaker "$1"; }

# The resource must not start on n2 while n1 has power.
takeover() { look && [[ ${running[*]} = *n2* ]]; }
# fault COMMAND...
fault() {
	observe 10
	report 'all is well'
	expect "$@"
	poll=0.1 expect wait_for 120 takeover
	expect no is_on 1
	report "$*"
}

expect cluster_up 3
expect pacemaker_up 1 2 3
event 1 'the start'

fault split 1
expect return_to_cluster 1
event 1 'n1 returns'
fault signal STOP daemon1
