#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Addresses change under a cluster that the shipped units run. The nodes use what their
# files and names say, and nothing else.
# check: extended VMFILES=tools/packaging
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
poll=0.5

# The address of each host, and the one that its name has.
declare -a at named

publish() {
	local i k entries
	for i in 1 2 3; do named[i]=${at[i]}; done
	for i in 1 2 3; do
		entries=()
		for k in 1 2 3; do [ "$k" = "$i" ] || entries+=("db$k=${named[k]}"); done
		dns "$i" "${entries[@]}"
	done
}

# assign N ADDRESS: make that the only address of host N.
assign() {
	local options=/24
	[[ $2 != *:* ]] || options='/64 nodad'
	at[$1]=$2
	# shellcheck disable=SC2086
	ip -n "n$1" addr flush dev eth0 scope global && ip -n "n$1" addr add $2$options dev eth0
	for i in 1 2 3; do ip -n "n$i" neigh flush all; done 2>/dev/null
	true
}

# boot_at N ADDRESS
boot_at() { power_on "$1" && assign "$1" "$2" && on "$1" systemctl boot; }

# Succeed if all hosts are in one view, count three votes, and find nothing wrong.
whole() {
	local i
	for i in 1 2 3; do
		gives 0 '^healthy: 3 of 3 votes' on "$i" gsockctl status || return
	done
}
recovers() { wait_for 90 whole; }

# cluster plain|keyed HOST...: start three new hosts.
cluster() {
	local i
	[ -z "${pid[host1]-}" ] || power_off 1 2 3
	for i in 1 2 3; do install_host "$i" && power_on "$i" && assign "$i" "10.0.0.$i" || return; done
	publish
	if [ "$1" = keyed ]; then
		on 1 gsockctl cluster init "${@:2}" >/dev/null || return
	else
		{ printf '%s\n' 'key use none' 'bearer add self' && printf 'peer add %s\n' "${@:2}"; } \
			>"$dir/1/etc/gsock.conf"
		on 1 gsockctl cluster init >/dev/null || return
	fi
	for i in 2 3; do cp -a "$dir"/1/etc/gsock* "$dir/$i/etc"; done
	for i in 1 2 3; do on "$i" systemctl enable --now gsock || return; done
	recovers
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
	power_off 2 3 && on 1 systemctl stop gsock-track &&
		wait_for 20 gives 2 '1 of 3 votes' on 1 gsockctl status || return
	at[2]=10.0.0.52 at[3]=10.0.0.53
	publish && on 1 systemctl reload gsock && gives 2 '1 of 3 votes' on 1 gsockctl status &&
		boot_at 2 10.0.0.52 && boot_at 3 10.0.0.53 && on 1 systemctl start gsock-track && recovers
}

check 'a cluster starts with names' cluster keyed db1 db2 db3
check 'a host reboots with a new address, and its name follows' reboot_moved 3 10.0.0.103
check 'a reload follows names without a quorum' reload_without_quorum
late_name() {
	assign 3 10.0.0.63 && wait_for 30 gives 1 'db3 .*sends from 10.0.0.63.*correct DNS' on 1 gsockctl status &&
		publish && recovers
}
check 'a running host waits for its name, and status says so' late_name
check 'two hosts swap addresses' eval 'swap 1 2 && publish && recovers'
check 'all move to IPv6' eval 'renumber fd01:: && publish && recovers'

# ---- addresses ----

# edit OLD NEW: replace the address of a peer in the files of all hosts.
edit() { sed -i "s/^peer add $1\\b/peer add $2/" "$dir"/[123]/etc/gsock.conf; }

lost_quorum() { wait_for 20 gives 2 '1 of 3 votes' on 1 gsockctl status; }
# A reload refuses to drop the address of a host that still seems to run.
misses_one() { wait_for 20 gives 1 '2 of 3 votes' on "$1" gsockctl status; }
one_moves() {
	power_off 3 && power_on 3 && assign 3 10.0.0.83 &&
		gives 1 'no peer has an address of this host' on 3 systemctl boot &&
		misses_one 1 && misses_one 2 &&
		edit 10.0.0.3 10.0.0.83 && on 1 systemctl reload gsock && on 2 systemctl reload gsock &&
		on 3 systemctl restart gsock && recovers
}
all_move() {
	local i
	renumber 10.0.0.9 && edit 10.0.0.1 10.0.0.91 && edit 10.0.0.2 10.0.0.92 &&
		edit 10.0.0.83 10.0.0.93 && lost_quorum || return
	for i in 1 2 3; do on "$i" systemctl reload gsock || return; done
	recovers
}
check 'a cluster without a key starts with addresses' cluster plain 10.0.0.{1,2,3}
check 'a host that has moved waits for the files' one_moves
check 'all move, and a reload without a quorum suffices' all_move

power_off 1 2 3
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
