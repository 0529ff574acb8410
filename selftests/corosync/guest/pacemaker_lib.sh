# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Debian's Pacemaker on the hosts of cluster.sh, with a resource that prefers n1 to n2.
POLL_MS=1000
# shellcheck source=selftests/corosync/guest/cluster.sh
. "${0%/*}/cluster.sh"
timeouts='token: 3000'

echo 'hacluster:x:110:120::/:/bin/false' >>/etc/passwd
echo 'haclient:x:120:' >>/etc/group

# The fence agent leaves its request for serve_fencing, which stands for the power switch.
cat >/usr/sbin/fence_switch <<END
#!/bin/sh
while IFS== read -r name value; do
	case \$name in action) action=\$value ;; port) victim=\${value#n} ;; esac
done
case \$action in
metadata) echo '<resource-agent name="fence_switch"><parameters><parameter name="port"/>
	</parameters><actions><action name="off"/><action name="reboot"/></actions></resource-agent>' ;;
off | reboot) echo \$victim \$(hostname) >>$tmp/requests
	until [ -e $tmp/fenced\$victim ]; do sleep 1; done ;;
esac
END
chmod +x /usr/sbin/fence_switch
: >"$tmp/requests"
exec {requests}<"$tmp/requests"
# The hosts that were fenced, in that order.
fenced=

serve_fencing() {
	local victim requester
	read -ru $requests victim requester && is_on "${requester#n}" || return 0
	! is_on "$victim" || power_off "$victim"
	fenced+=$victim
	: >"$tmp/fenced$victim"
}

start_pacemaker() {
	local disk=$tmp/disk$1
	rm -f "$tmp/fenced$1"
	mkdir -p "$disk"/lib/pacemaker/{cib,pengine,cores,blackbox} "$disk/log/pacemaker"
	chown -R 110:120 "$disk"/{lib,log}/pacemaker
	wait_for 20 is_serving "$1" && on "$1" mkdir -p /var/run/resource-agents || return
	spawn "pacemaker$1" "$1" env PCMK_logfacility=none PCMK_logfile=none pacemakerd
}

add_resources() {
	on 1 cibadmin --modify --scope configuration --xml-text "<configuration><resources>
		<primitive id='service' class='ocf' provider='pacemaker' type='Dummy'>
			<instance_attributes id='a'>
				<nvpair id='a1' name='state' value='/run/service'/>
			</instance_attributes>
		</primitive>
		<primitive id='switch' class='stonith' type='fence_switch'>
			<instance_attributes id='b'>
				<nvpair id='b1' name='pcmk_host_list' value='n1 n2 n3 n4'/>
			</instance_attributes>
		</primitive></resources><constraints>
		<rsc_location id='c1' rsc='service' node='n1' score='20'/>
		<rsc_location id='c2' rsc='service' node='n2' score='10'/>
	</constraints></configuration>"
}

# monitor_shows N PATTERN
monitor_shows() { serve_fencing && shows "$2" on "$1" crm_mon -1; }

# Pacemaker's controller takes 20 seconds to elect the first coordinator.
pacemaker_up() {
	local i
	for i; do start_pacemaker "$i" || return; done
	pause 25
	poll=3 wait_for 120 monitor_shows 1 'Current DC: n' && add_resources
}

# runs_on HOSTS: succeed if the resource runs on just these, such as "1" or "".
ran_twice=false
runs_on() {
	local i hosts=
	serve_fencing
	for i in 1 2 3 4; do
		! is_on $i || [ ! -e "/proc/${pid[host$i]}/root/run/service" ] || hosts+=$i
	done
	[ ${#hosts} -lt 2 ] || ran_twice=true
	[ "$hosts" = "$1" ]
}
moves_to() { poll=0.25 wait_for 120 runs_on "$1"; }

explain() {
	tail -n 8 "$tmp"/daemon? "$tmp"/pacemaker?
	on 2 crm_mon -1
}
