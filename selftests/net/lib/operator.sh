# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Hosts db1 to db5 with disks and the shipped units, set up as in the administrator's guide, for
# scripts in which the operator makes mistakes. They need VMFILES=tools/packaging.

# shellcheck source=selftests/net/lib/hosts.sh
. "${BASH_SOURCE[0]%/*}/hosts.sh"
names=('' db{1..5})

# ---- installing and configuring ----

# new_hosts N...: start these hosts with new disks. No unit runs yet.
new_hosts() {
	local i j others
	for i; do
		others=()
		for j in {1..5}; do [ "$j" = "$i" ] || others+=("db$j=10.0.0.$j"); done
		install_host "$i" && power_on "$i" && dns "$i" "${others[@]}" || return
	done
}

# copy_files FROM N...: copy the configuration and the key of host FROM to these hosts.
copy_files() {
	local i
	for i in "${@:2}"; do cp -a "$dir/$1"/etc/gsock{,.conf} "$dir/$i/etc" || return; done
}

# append LINE N...: add a line to the configuration files of these hosts.
append() {
	local i
	for i in "${@:2}"; do echo "$1" >>"$dir/$i/etc/gsock.conf"; done
}

# edit SCRIPT N...: apply a script of sed to the configuration files of these hosts.
edit() {
	local i
	for i in "${@:2}"; do sed -i "$1" "$dir/$i/etc/gsock.conf" || return; done
}

start() {
	local i
	for i; do on "$i" systemctl enable --now gsock || return; done
}

reload() {
	local i
	for i; do on "$i" systemctl reload gsock || return; done
}

# configure_hosts 1 2...: give new hosts the files of "cluster init".
configure_hosts() { new_hosts "$@" && on 1 gsockctl cluster init "${@/#/db}" && copy_files "$@"; }

# cluster_up 1 2...: also start them.
cluster_up() { configure_hosts "$@" && start "$@" && wait_for 30 healthy "$@"; }

# ---- faults ----

# apart N...: move these hosts to a second switch. together N...: move them back.
apart() {
	ip link show br1 >/dev/null 2>&1 || ip link add br1 up type bridge || return
	printf 'link set v%s master br1\n' "$@" | ip -batch -
}
together() { printf 'link set v%s master br0\n' "$@" | ip -batch -; }

reboot() { power_off "$@" && boot "$@"; }

# boot_apart N...: start these hosts on the second switch.
boot_apart() {
	local i
	for i; do power_on "$i" && apart "$i" && start_programs "$i" || return; done
}

# ---- the lock ----

# hold N [OPTION...]: take the lock on host N. The command ignores SIGTERM, and so uses all of its
# stop time. It holds a file that all hosts see, so that an overlap needs no comparison of clocks.
hold() {
	rm -f "$dir/held"
	exec_on "$1" gsock lock "${@:2}" k -- sh -c "trap '' TERM; exec 9>$dir/resource
		flock 9; : >$dir/held; exec sleep 99999" >"$dir/holder.log" 2>&1 &
	wait_for 100 test -e "$dir/held"
}

still_held() { ! flock -n "$dir/resource" true; }

# takes_over N: host N is granted the lock, and the command of the first holder has then ended.
takes_over() { on "$1" gsock lock -w $((120 * scale)) k -- flock -n "$dir/resource" true; }

any_quorate() {
	local i
	for i; do ! prints '^quorum +yes' "$i" node show || return 0; done
	return 1
}

# get_no_quorum N...: these hosts run, but get no quorum in twice the time that a formation takes.
get_no_quorum() {
	local i
	for i; do wait_for 10 gives 2 '^no quorum' on "$i" gsockctl status || return; done
	! wait_for 10 any_quorate "$@"
}

# ---- scenes ----

all_off() {
	local i running=()
	for i in {1..5}; do ! is_on "$i" || running+=("$i"); done
	[ ${#running[@]} = 0 ] || power_off "${running[@]}"
	ip link del br1 2>/dev/null
}

# scene NAME FUNCTION: like check, and then switch all hosts off. ONLY selects functions.
scene() {
	[[ $2 =~ ${ONLY-} ]] || return 0
	check "$@"
	all_off
}
