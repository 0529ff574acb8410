# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Debian's Pacemaker on the hosts of cluster.sh, with a resource that prefers n1 to n2.
poll=1
timeouts='token: 3000'
# A command that runs pacemakerd, if any.
launcher=()

if ! grep -q ^hacluster: /etc/passwd; then
	echo 'hacluster:x:110:120::/:/bin/false' >>/etc/passwd
	echo 'haclient:x:120:' >>/etc/group
fi

# ---- fencing ----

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
# The hosts that were fenced since the last report, by their numbers.
fenced=()

serve_fencing() {
	local victim requester
	read -ru $requests victim requester && is_on "${requester#n}" || return 0
	! is_on "$victim" || power_off "$victim"
	fenced[victim]=n$victim
	: >"$tmp/fenced$victim"
}

# These two print the parts of the configuration for fencing. $fencing_delay is optional.
fencing_options() { :; }
fence_device() {
	echo "<primitive id='switch' class='stonith' type='fence_switch'>
		<instance_attributes id='b'>
			<nvpair id='b1' name='pcmk_host_list' value='n1 n2 n3 n4 n5'/>
			<nvpair id='b2' name='pcmk_delay_base' value='${fencing_delay-0s}'/>
		</instance_attributes></primitive>"
}

# ---- Pacemaker ----

start_pacemaker() {
	local disk=$dir/$1
	rm -f "$tmp/fenced$1"
	mkdir -p "$disk"/lib/pacemaker/{cib,pengine,cores,blackbox} "$disk/log/pacemaker"
	chown -R 110:120 "$disk"/{lib,log}/pacemaker
	wait_for 20 is_serving "$1" && on "$1" mkdir -p /var/run/resource-agents || return
	spawn "pacemaker$1" "$1" "${launcher[@]}" env PCMK_logfacility=none \
		"PCMK_logfile=${PCMK_logfile-none}" pacemakerd
}

add_resources() {
	on 1 cibadmin --modify --scope configuration --xml-text "<configuration>
	<crm_config>$(fencing_options)</crm_config>
	<resources>$(fence_device)
		<primitive id='service' class='ocf' provider='pacemaker' type='Dummy'>
			<instance_attributes id='a'>
				<nvpair id='a1' name='state' value='/run/service'/>
			</instance_attributes>
		</primitive>
	</resources><constraints>
		<rsc_location id='c1' rsc='service' node='n1' score='20'/>
		<rsc_location id='c2' rsc='service' node='n2' score='10'/>
	</constraints></configuration>"
}

# monitor_shows N PATTERN
monitor_shows() { look && shows "$2" on "$1" crm_mon -1; }

# all_online N...
all_online() {
	local names
	printf -v names 'n%s ' "$@"
	poll=3 wait_for 120 monitor_shows "$1" "Online: . $names.\$"
}

# Pacemaker's controller takes 20 seconds to elect the first coordinator.
pacemaker_up() {
	local i
	for i; do start_pacemaker "$i" || return; done
	pause 25
	all_online "$@" && add_resources
}

return_to_cluster() { boot "$1" && start_pacemaker "$1"; }

# ---- observations ----

# Serve the fence agent, and set $running to the hosts on which the resource runs.
ran_twice=false
look() {
	local i
	serve_fencing
	running=()
	for i in 1 2 3 4 5; do
		! is_on $i || [ ! -e "/proc/${pid[host$i]}/root/run/service" ] || running+=("n$i")
	done
	[ ${#running[@]} -lt 2 ] || ran_twice=true
}

runs_on() { look && [ "${running[*]}" = "n$1" ]; }
moves_to() { poll=0.25 wait_for 120 runs_on "$1"; }
has_fenced() { look && [ -n "${fenced[$1]-}" ]; }

# observe SECONDS: give Pacemaker time to do what it should not.
observe() {
	local end=$((SECONDS + $1))
	while [ $SECONDS -lt $end ]; do look && pause 0.25; done
}

# report TEXT: print a line of the transcript.
report() {
	expect no $ran_twice
	echo "$1: the resource runs on ${running[*]:-no node}; fenced: ${fenced[*]:-none}"
	fenced=()
}

# event N TEXT: wait until the resource runs on host N, and report.
event() { expect moves_to "$1" && report "$2"; }

explain() {
	tail -n 8 "$tmp"/daemon? "$tmp"/pacemaker?
	on 2 crm_mon -1
}
