#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Addresses change under a cluster that the shipped units run, and no operator acts.
# check: extended VMFILES=tools/packaging
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/lib/hosts.sh"
poll=0.5

# The address of each host, and the one that its name has.
declare -a at named

publish() {
	local i k entries
	for i in 1 2 3; do named[i]=${at[i]}; done
	for i in 1 2 3; do
		entries=()
		for k in 1 2 3; do [ $k = $i ] || entries+=("db$k=${named[k]}"); done
		dns $i "${entries[@]}"
	done
}

# assign N ADDRESS: make that the only address of host N.
assign() {
	local options=/24
	[[ $2 != *:* ]] || options='/64 nodad'
	at[$1]=$2
	# shellcheck disable=SC2086
	ip -n "n$1" addr flush dev eth0 scope global && ip -n "n$1" addr add $2$options dev eth0
	for i in 1 2 3; do ip -n n$i neigh flush all; done 2>/dev/null
	true
}

# boot_at N ADDRESS
boot_at() { power_on "$1" && assign "$1" "$2" && on "$1" systemctl boot; }
field() { on "$1" gsockctl -d node show | awk -v name="$2" '$1 == name { print $2 }'; }

# Succeed if all hosts are in one view, expect three votes, and find nothing wrong.
whole() {
	local i
	for i in 1 2 3; do
		gives 0 '^healthy: 3 of 3 votes' on $i gsockctl status || return
	done
}
recovers() { wait_for 90 whole; }
remembered() { [ "$(cat "$dir"/[123]/lib/gsock/addresses | grep -c '^peer [^ ]* [0-9]* [1-9]')" = 9 ]; }

# cluster plain|keyed HOST...: start three new hosts.
cluster() {
	local i
	[ -z "${pid[host1]-}" ] || power_off 1 2 3
	for i in 1 2 3; do install_host $i && power_on $i && assign $i 10.0.0.$i || return; done
	publish
	if [ "$1" = keyed ]; then
		on 1 gsockctl cluster init "${@:2}" >/dev/null || return
	else
		{ echo 'bearer add self' && printf 'peer add %s\n' "${@:2}"; } >"$dir/1/etc/gsock.conf"
	fi
	for i in 2 3; do cp -a "$dir"/1/etc/gsock* "$dir/$i/etc"; done
	for i in 1 2 3; do on $i systemctl enable --now gsock || return; done
	recovers && wait_for 10 remembered
}

reload_all() {
	local i
	for i in 1 2 3; do on $i systemctl reload gsock || return; done
}

# ---- names ----

reboot_moved() { power_off "$1" && at[$1]=$2 && publish && boot_at "$1" "$2" && recovers; }
swap() {
	local first=${at[$1]}
	assign "$1" "${at[$2]}" && assign "$2" "$first"
}
renumber() { assign 1 "${1}1" && assign 2 "${1}2" && assign 3 "${1}3"; }

# The hosts 2 and 3 are down, so host 1 has no quorum.
reload_without_quorum() {
	power_off 2 3 && on 1 systemctl stop gsock-retry &&
		wait_for 20 gives 2 '1 of 3 votes' on 1 gsockctl status || return
	at[2]=10.0.0.52 at[3]=10.0.0.53
	publish && on 1 systemctl reload gsock && gives 2 '1 of 3 votes' on 1 gsockctl status &&
		boot_at 2 10.0.0.52 && boot_at 3 10.0.0.53 && on 1 systemctl start gsock-retry && recovers
}

check 'a cluster without a key starts with names' cluster plain db1 db2 db3
check 'a host reboots with a new address, and its name follows' reboot_moved 3 10.0.0.103
check 'so does a second' reboot_moved 2 10.0.0.102
check 'a reload follows names without a quorum' reload_without_quorum
late_name() {
	assign 3 10.0.0.63 && wait_for 30 gives 1 'db3 .*sends from 10.0.0.63.*correct DNS' on 1 gsockctl status &&
		publish && recovers
}
check 'a running host waits for its name, and status says so' late_name
check 'two hosts swap addresses' eval 'swap 1 2 && publish && recovers'
check 'all move to IPv6' eval 'renumber fd01:: && publish && recovers'

check 'a cluster with a key starts with names' cluster keyed db1 db2 db3
check 'a host reboots with a new address, and its name stays' \
	eval 'power_off 3 && boot_at 3 10.0.0.103 && recovers'
check 'status notes the move' gives 0 'db3 at 10.0.0.3 has moved to 10.0.0.103' on 1 gsockctl status
check 'the name follows late' \
	eval 'publish && wait_for 20 eval "on 1 gsockctl peer show | grep ^10.0.0.103" && whole'

# ---- addresses ----

# edit OLD NEW: replace the address of a peer in the files of all hosts.
edit() { sed -i "s/^peer add $1\\b/peer add $2/" "$dir"/[123]/etc/gsock.conf; }

lost_quorum() { wait_for 20 gives 2 '1 of 3 votes' on 1 gsockctl status; }
reload_keyless() {
	assign 2 10.0.0.82 && assign 3 10.0.0.83 && edit 10.0.0.2 10.0.0.82 && edit 10.0.0.3 10.0.0.83 &&
		lost_quorum && reload_all && recovers
}
restart_keyless() {
	local i
	renumber 10.0.0.9 && edit 10.0.0.1 10.0.0.91 && edit 10.0.0.82 10.0.0.92 &&
		edit 10.0.0.83 10.0.0.93 && lost_quorum &&
		gives 1 'lost its quorum' on 1 gsockctl restore || return
	for i in 1 2 3; do on $i systemctl restart gsock || return; done
	recovers
}
check 'a cluster without a key starts with addresses' cluster plain 10.0.0.{1,2,3}
check 'two hosts move, and a reload needs no quorum' reload_keyless
check 'all move, and the new file needs a restart' restart_keyless

one_to_ipv6() {
	ip -n n1 addr add fd03::1/64 dev eth0 nodad && ip -n n2 addr add fd03::2/64 dev eth0 nodad &&
		assign 3 fd03::3 && wait_for 20 gives 1 '2 of 3 votes' on 1 gsockctl status &&
		edit 10.0.0.3 '[fd03::3]' && reload_all && recovers
}
check 'a cluster starts on a privileged port' cluster keyed 10.0.0.{1,2,3}:718
check 'one host moves to IPv6, and the file follows' one_to_ipv6

check 'a cluster with a key starts with addresses' cluster keyed 10.0.0.{1,2,3}
running() {
	local incarnation
	incarnation=$(field 3 incarnation)
	assign 3 10.0.0.103 && wait_for 20 shows 'moved to 10.0.0.103' on 1 gsockctl peer show &&
		recovers && [ "$(field 3 incarnation)" = "$incarnation" ]
}
check 'a running host gets a new address, and stays in the view' running
check 'save prints the configuration as it was' \
	eval '! on 3 gsockctl save | grep 10.0.0.103 && ! on 1 gsockctl save | grep 10.0.0.103'
check 'a reload changes nothing' eval 'reload_all && whole'
check 'two hosts reboot with new addresses' \
	eval 'power_off 2 3 && boot_at 2 10.0.0.72 && boot_at 3 10.0.0.73 && recovers'
check 'a host gets the configured address of another' eval 'assign 2 10.0.0.3 && recovers'
check 'two running hosts swap addresses' eval 'swap 1 2 && recovers'
check 'all reboot in another network' \
	eval 'power_off 1 2 3 && boot_at 1 10.9.0.7 && boot_at 2 10.9.0.8 && boot_at 3 10.9.0.9 && recovers'
check 'all move to IPv6' eval 'renumber fd02:: && recovers'
edited() {
	sed -i 's/^peer add 10.0.0./peer add fd02::/' "$dir"/[123]/etc/gsock.conf &&
		reload_all && recovers && ! on 1 gsockctl peer show | grep moved &&
		power_off 3 && boot_at 3 fd02::3 && recovers
}
check 'the file follows' edited

# ---- a clone of host 3 ----

names[4]=db3
both_named() {
	gives 1 'duplicate node id: fd02::4 .* at fd02::3' on 1 gsockctl status &&
		gives 1 'duplicate node id: fd02::4 .*this node at fd02::3' on 3 gsockctl status &&
		gives 2 'duplicate node id: fd02::3 .*this node at fd02::4' on 4 gsockctl status
}
clone() {
	local epoch
	epoch=$(field 1 epoch)
	cp -a "$dir/3" "$dir/4" && boot_at 4 fd02::4 && wait_for 30 both_named &&
		[ "$(field 1 epoch)" = "$epoch" ]
}
check 'a clone changes no view, and status names both machines' clone
check 'all is well when it stops' eval 'power_off 4 && recovers'

power_off 1 2 3
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
