#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Two machines with systemd run nginx under Debian's Pacemaker and Corosync. They install
# gsock-corosync, and switch to it and back with the commands of corosync.rst. nginx must
# never stop or move, and no node be fenced. `make check-all T=switch` provides the image.
# With KEEP=1, the machines stay up afterwards. Prints TAP.
# shellcheck disable=SC2016 # The machines expand their own variables.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/packaging/machines_lib.sh
. selftests/packaging/machines_lib.sh
export CLUSTER=switch
deadline=600 interval=15
trap '"$machines" status | sed "s/^/# /"; [ -n "${KEEP-}" ] || "$machines" down; rm -rf "$tmp"' EXIT

all() {
	on 1 "$@" &
	on 2 "$@"
	local status=$?
	wait "$!" && return "$status"
}

explain() { for n in 1 2; do on $n 'journalctl -q -n 40 -u corosync -u pacemaker'; done 2>&1; }

# ---- a cluster on Corosync ----

# The timeout allows for a busy host.
cat >"$tmp/corosync.conf" <<END
totem {
	version: 2
	cluster_name: web
	token: 15000
	secauth: on
}
logging {
	to_syslog: yes
}
quorum {
	provider: corosync_votequorum
	two_node: 1
}
nodelist {
$(printf '\tnode {\n\t\tname: n%s\n\t\tnodeid: %s\n\t\tring0_addr: 192.0.2.%s\n\t}\n' 1 1 1 2 2 2)
}
END
head -c 256 /dev/urandom >"$tmp/authkey"
chmod 400 "$tmp/authkey"

# This agent fences nobody, and only notes that it was asked to.
cat >"$tmp/fence_note" <<'END'
#!/bin/sh
case $(cat) in
*action=metadata*) echo '<resource-agent name="fence_note"><parameters/><actions/></resource-agent>' ;;
*action=off* | *action=reboot*) touch /root/asked-to-fence && exit 1 ;;
esac
END
chmod +x "$tmp/fence_note"

cat >"$tmp/resources.xml" <<'END'
<configuration>
  <resources>
    <primitive id="web" class="systemd" type="nginx">
      <operations>
        <op id="web-start" name="start" interval="0" timeout="300s"/>
        <op id="web-probe" name="monitor" interval="0" timeout="300s"/>
        <op id="web-monitor" name="monitor" interval="30s" timeout="300s"/>
      </operations>
    </primitive>
    <primitive id="fence" class="stonith" type="fence_note">
      <instance_attributes id="fence-settings">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2"/>
      </instance_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="web-prefers-n1" rsc="web" node="n1" score="10"/>
  </constraints>
</configuration>
END

machines_with_corosync() {
	$machines down && $machines up 2 || return
	for n in 1 2; do
		$machines put "$n" "$tmp"/{corosync.conf,authkey} /etc/corosync &&
			$machines put "$n" "$tmp/fence_note" /usr/sbin || return
	done
	$machines put 1 "$tmp/resources.xml" /root
}
check 'two machines boot' machines_with_corosync || finish

# status_shows PATTERN...: crm_mon has a line for each.
status_shows() {
	local pattern
	on 2 crm_mon -1 | tee "$tmp/status" || return
	for pattern; do grep -qE -- "$pattern" "$tmp/status" || return; done
}
settled() {
	status_shows 'partition with quorum' 'Online: . n1 n2 .$' 'web.*Started n1' &&
		on 2 crm_resource --wait --timeout 120s
}

# A new invocation ID would mean that nginx has restarted.
invocation() { on 1 'systemctl is-active nginx && systemctl show -P InvocationID nginx'; }
start_cluster() {
	all systemctl start pacemaker && eventually status_shows 'Online: . n1 n2 .$' &&
		on 1 cibadmin --modify --scope configuration --xml-file resources.xml &&
		eventually settled && invocation >"$tmp/invocation"
}
check 'Pacemaker starts nginx, on Corosync' start_cluster || finish

daemon_is() {
	all "readlink /proc/\$(systemctl show -P MainPID corosync)/exe | grep -x /usr/sbin/$1"
}
undisturbed() {
	invocation | diff "$tmp/invocation" - && on 2 '! journalctl -q -u nginx | grep .' &&
		all '! ls /root/asked-to-fence'
}

# ---- the switch ----

install_package() {
	for n in 1 2; do $machines put "$n" build/deb/corosync/*.deb /root || return; done
	all 'dpkg -i gsock-corosync_*.deb && gsock-corosync --test' && daemon_is corosync
}
check 'gsock-corosync is installed, and changes nothing' install_package || finish

# follow SECTION: run the commands of a section of the guide. An administrator would wait
# as it says before ending the maintenance mode.
follow() {
	local prompt command
	while read -r prompt command; do
		echo "$prompt $command"
		[[ $command != *--delete* ]] || eventually settled || return
		if [ "$prompt" = 'all#' ]; then all "$command"; else on 1 "$command"; fi || return
	done < <(awk -v title="$1" '/^===/ { inside = previous == title } { previous = $0 }
		inside && /^ +(one|all)# /' tools/docs/corosync.rst)
}
is_managed() { eventually settled && ! grep -E 'maintenance|unmanaged|DISABLED' "$tmp/status"; }

switch() { follow "$1" && is_managed && daemon_is "$2"; }
check 'the cluster switches to gsock-corosync' switch Switching gsock-corosync || finish
check 'nginx has not stopped, and no node was to be fenced' undisturbed || finish
check 'the group of the daemons is encrypted' on 2 'gsockctl group show | grep "corosync .*secure"'

check 'the cluster switches back' switch 'Switching back' corosync || finish
check 'nginx has not stopped, and no node was to be fenced' undisturbed || finish
check 'the kernel has released the port' all '! gsockctl bearer show | grep 5405'
check 'the package can be purged' all dpkg --purge gsock-corosync

# The check can fail.
restarted() { on 1 systemctl restart nginx && ! undisturbed; }
check 'a restart of nginx would have been noticed' restarted
finish
