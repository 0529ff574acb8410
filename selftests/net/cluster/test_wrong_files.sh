#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Outdated and wrong files give no second quorum, because the hosts count by their stored record.
# In each scene, the files alone would let a host take a lock that another host holds.
# check: VMFILES=tools/packaging
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/operator.sh
. "$(dirname "$0")/../lib/operator.sh"

# The file of db1 still describes a cluster of one when that host reboots.
unsaved_peers() {
	cluster_up 1 && new_hosts 2 3 && copy_files 1 2 3 && edit /bootstrap-expect/d 2 3 &&
		append $'peer add db2\npeer add db3' 2 3 || return
	on 1 gsockctl peer add db2 && on 1 gsockctl peer add db3 && start 2 3 &&
		get_no_quorum 2 3 || return

	on 1 gsockctl cluster add db2 && on 1 gsockctl cluster add db3 && hold 2 || return
	reboot 1 && get_no_quorum 1 && still_held
}
scene 'a host that has grown to three by unsaved peers does not reboot as a cluster of one' \
	unsaved_peers

# db3 moves to a second site, which also gets db4 and db5, and has no link to the first yet.
two_added() {
	cluster_up 1 2 3 && hold 1 && on 3 systemctl halt && power_off 3 || return
	append $'peer add db4\npeer add db5' 1 2 3 && reload 1 2 || return
	new_hosts 4 5 && copy_files 1 4 5 && apart 4 5 && boot_apart 3 && start 4 5 &&
		get_no_quorum 3 4 5 && still_held
}
scene 'two new hosts and an old one are no majority of five' two_added

# The senior of a pair goes on alone, and the junior is given a third host.
late_tie_breaker() {
	local senior junior
	cluster_up 1 2 || return
	senior=$(on 1 gsockctl -j node show | sed -n '/"nodes"/,$s/.*"host": *"db\(.\)".*/\1/p' | head -n 1)
	junior=$((3 - senior))
	hold "$senior" && apart "$senior" && wait_for 20 view_is "$senior" 1 || return

	append 'peer add db3' "$junior" && reload "$junior" && new_hosts 3 && copy_files "$junior" 3 &&
		start 3 && on "$junior" systemctl restart gsock || return
	get_no_quorum "$junior" 3 && says 1 quorum on "$junior" gsockctl cluster add db3 && still_held
}
scene 'the junior of a split pair gets no quorum from a new tie-breaker' late_tie_breaker

# The operator of db1 takes the others for dead, and installs a new db3 on machine 4.
replaced_host() {
	cluster_up 1 2 3 && hold 2 && apart 2 3 && wait_for 20 all_in_view 2 2 3 || return
	new_hosts 4 && on 4 hostname db3 && copy_files 1 4 || return
	printf '%s\n' '10.0.0.1 db1' '10.0.0.2 db2' '10.0.0.4 db3' |
		tee "$dir/4/etc/hosts" >"$dir/1/etc/hosts"

	reload 1 && start 4 && get_no_quorum 1 4 &&
		says 1 quorum on 1 gsockctl cluster replace db3 && still_held
}
scene 'a new machine does not get the vote of a host that is only cut off' replaced_host

# All files declare db3 and db4 as one host, and the four start in two halves.
wrong_alias() {
	local i
	configure_hosts 1 2 3 4 && edit '/^peer add db4/d; s/^peer add db3/& alias db4/' 1 2 3 4 || return
	for i in 1 2 3 4; do edit "s/^bearer add self/bearer add 10.0.0.$i/" "$i" || return; done
	apart 2 4 && start 1 2 3 4 && get_no_quorum 1 2 3 4
}
scene 'a wrong alias gives neither half of four hosts a quorum' wrong_alias

# follow_advice N: run the commands for new hosts that the status of host N names.
follow_advice() {
	on "$1" gsockctl status | grep -oE 'gsockctl (peer|cluster) add [a-z0-9.]*[0-9]' | sort -u |
		on "$1" sh -e
	healthy "$1" && has_votes 5 "$1"
}

# Three hosts grow to five. Then db1 and db2 return from a power failure with their old files,
# behind a switch that has no uplink yet.
status_advice() {
	local new=$'peer add db4\npeer add db5'
	cluster_up 1 2 3 && new_hosts 4 5 && copy_files 1 4 5 && append "$new" 4 5 && start 4 5 &&
		wait_for 30 prints '"peer add" line to /etc/gsock.conf' 1 status || return
	append "$new" 1 2 3 && reload 1 2 3 && wait_for 60 follow_advice 1 && hold 4 || return

	power_off 1 2 && edit '/^peer add db[45]/d' 1 2 && boot_apart 1 2 &&
		get_no_quorum 1 2 && still_held
}
scene 'after growing to five as the status advises, two hosts are no majority' status_advice

rm -r "$dir"
finish
