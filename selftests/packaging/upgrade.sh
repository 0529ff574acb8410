#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Three machines with systemd, a key and the packages of the last release follow "Upgrading" in the
# administrator's guide. After the first host, all lose power, and that host goes back. Then all
# are upgraded. `make check-all T=machines-upgrade` builds the packages of both releases.
# With KEEP=1, the machines stay up afterwards. Prints TAP.
#
# Each machine runs a replica of a store, gsock-etcd with a client that writes, a contender for a
# lock, Pacemaker on gsock-corosync, and a server of a shared file. The directory "upgrade" has
# their files.
# shellcheck disable=SC2016 # The machines expand their own variables.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/packaging/machines_lib.sh
. selftests/packaging/machines_lib.sh
# shellcheck source=selftests/net/lib/guide.sh
. selftests/net/lib/guide.sh
export CLUSTER=upgrade SUITE=bookworm
guide=tools/docs/admin-guide.rst troubleshooting='' dir=$tmp names=('' n1 n2 n3)
deadline=600 interval=5
trap '"$machines" status | sed "s/^/# /"; [ -n "${KEEP-}" ] || "$machines" down; rm -rf "$tmp"' EXIT

files=selftests/packaging/upgrade
old=$(awk 'END { print $1 }' selftests/releases.txt)
new=$(sed -n 's/^MODULE_VERSION("\(.*\)");$/\1/p' kmod/main.c)
declare -A packages=([$old]=build/last-release/packages/build/deb [$new]=build/deb)
# The release that each machine has installed.
release=('' "$old" "$old" "$old")
units='gsock gsock-store@conf gsock-etcd@conf corosync pacemaker lock writer'

explain() {
	all 'hostname; journalctl -q -n 30 -u "gsock*" -u corosync -u pacemaker -u lock -u writer
		gsockctl status; gsock store status conf -t 5; true' 2>&1
}

# ---- the machines ----

# install_in_image RELEASE: also keep the module that DKMS builds for it.
install_in_image() {
	DEBS=${packages[$1]} $machines update corosync pacemaker pacemaker-cli-utils libsodium23 &&
		xz -dcf build/machines/bookworm/root/lib/modules/*/updates/dkms/gsock.ko* \
			>"$tmp/gsock-$1.ko"
}

# The machines keep their image while the second update builds the new module.
old_machines() {
	$machines down && install_in_image "$old" && $machines up && install_in_image "$new"
}

# An emulated compiler is too slow, so DKMS copies the module that it has built on the host. So is
# depmod, whose index is the same for both modules. apt asks no questions, and has no list of
# Debian's packages to read.
put_packages() {
	local n version
	printf '%s\n' 'MAKE[0]="cp /root/gsock-$PACKAGE_VERSION.ko gsock.ko"' CLEAN=true \
		>"$tmp/gsock.conf"

	for n in 1 2 3; do
		for version in "$old" "$new"; do
			$machines put "$n" "${packages[$version]}"{,/corosync}/*.deb "/root/$version" ||
				return
		done
		$machines put "$n" "$tmp"/*.ko /root &&
			$machines put "$n" "$tmp/gsock.conf" /etc/dkms || return
	done
	all 'ln -sf /bin/true /sbin/depmod &&
		echo "APT::Get::Assume-Yes true;" >/etc/apt/apt.conf.d/yes && rm -r /var/lib/apt/lists/*'
}

runs_installed_release() {
	on "$1" 'cat /sys/module/gsock/version; gsock --version; gsock-corosync --version' |
		tee /dev/stderr | grep -cE "(^| )${release[$1]}\$" | grep -x 3
}

# ---- the cluster ----

# The times exceed the pauses of a busy machine. Once the cluster record has them, their line goes,
# because it would contradict the changes of tracker_works.
form_cluster() {
	on 1 'gsockctl cluster init n1 n2 n3 >init &&
		echo "node set heartbeat 1s detect 20s" >>/etc/gsock.conf &&
		echo "access add store:conf owner user gsock client user gsock-etcd" >>/etc/gsock.conf &&
		grep "| ssh" init | sh -ex' &&
		all systemctl enable --now gsock && eventually all gsockctl status &&
		all "sed -i '/^node set heartbeat/d' /etc/gsock.conf" &&
		all systemctl enable --now gsock-store@conf &&
		eventually on 1 gsock store init conf n1,n2,n3 && eventually serving
}

put_programs() {
	local drop_ins=/etc/systemd/system/corosync.service.d

	$machines put "$1" "$tmp"/tls/{ca.crt,host.*,writer.*} "$files"/{writer.py,resources.xml} /root &&
		$machines put "$1" "$files"/*.service /etc/systemd/system &&
		$machines put "$1" "$files"/corosync.conf "$tmp/authkey" /etc/corosync &&
		$machines put "$1" "$files"/holder.sh /usr/lib/ocf/resource.d/test &&
		$machines put "$1" "$tmp/conf.conf" /etc/gsock/etcd &&
		on "$1" "dpkg -i $old/gsock-corosync_*.deb && mkdir $drop_ins &&
			ln -s /usr/share/gsock/gsock-corosync.conf $drop_ins &&
			install -g gsock-etcd -m 640 ca.crt host.crt host.key /etc/gsock/etcd"
}

start_programs() {
	local tls=/etc/gsock/etcd
	selftests/etcd/certify.sh "$tmp/tls" writer DNS:n{1,2,3} || return
	echo "OPTIONS=--listen 0.0.0.0:2379 --client-ca $tls/ca.crt" \
		"--cert $tls/host.crt --key $tls/host.key" >"$tmp/conf.conf"
	(umask 377 && head -c 256 /dev/urandom >"$tmp/authkey")

	put_programs 1 && put_programs 2 && put_programs 3 && all "systemctl enable --now $units" &&
		eventually pacemaker_is_whole &&
		on 1 cibadmin --modify --scope configuration --xml-file resources.xml && settle 1 2 3
}

pacemaker_is_whole() {
	on 1 crm_mon -1 | tee "$tmp/pacemaker" && grep -q 'partition with quorum' "$tmp/pacemaker" &&
		grep -q 'Online: . n1 n2 n3 .$' "$tmp/pacemaker"
}

# A unit that restarts gets a new invocation ID.
invocations() { on "$1" "systemctl show -p Id,SubState,InvocationID $units"; }
undisturbed() { invocations "$1" | diff "$tmp/invocations$1" -; }

# settle N...: wait until all programs work. Those of these machines have just started.
settle() {
	local n
	eventually all gsockctl status && eventually serving && eventually pacemaker_is_whole &&
		on 1 crm_resource --wait --timeout "${deadline}s" && writes_go_on 1 2 3 || return

	for n; do
		runs_installed_release "$n" && eventually shows "\bn$n\b" on "$n" gsock lock show job &&
			invocations "$n" | tee "$tmp/invocations$n" &&
			! grep SubState "$tmp/invocations$n" | grep -vE '=(running|exited)' || return
	done
}

# ---- the writes ----

# acknowledged N...: the keys that these machines' clients have written since the power came on.
acknowledged() {
	local n
	for n; do
		grep -aoP 'stored \K/written/n\d-[0-9a-f]{8}-\d+(?=;)' \
			"build/machines/clusters/$CLUSTER/$n.console"
	done
}

has_written_more() { [ "$(acknowledged "$1" | wc -l)" -gt "$2" ]; }
writes_go_on() {
	local n
	for n; do eventually has_written_more "$n" "$(acknowledged "$n" | wc -l)" || return; done
}

# A replica that found its files damaged would hide that by a refill from the others.
undamaged() { on 1 'gsock -j store status conf | jq -e "[.replicas[].damage_count] == [0, 0, 0]"'; }

: >"$tmp/before-power-failure"
has_all_writes() {
	acknowledged 1 2 3 | sort -u - "$tmp/before-power-failure" >"$tmp/acknowledged"
	on 1 gsock kv list conf /written/ --keys-only -t 120 | sort >"$tmp/found"

	echo "$(wc -l <"$tmp/acknowledged") writes were acknowledged"
	[ -s "$tmp/acknowledged" ] && ! comm -23 "$tmp/acknowledged" "$tmp/found" | grep . && undamaged
}

# ---- the shared file ----

# Its servers are of an experiment, so those of two releases need not work together.
copies_have() {
	all "gsock file status /var/lib/gsock-file/notes/data && grep -x $1 /var/lib/gsock-file/notes/data"
}
share() { on 1 "echo $1 >notes && gsock file put notes notes" && eventually copies_have "$1"; }
start_file() {
	all systemctl enable --now gsock-file@notes && eventually on 1 gsock file init notes &&
		eventually share first
}

# With these options, apt sees the new packages as it would in a repository.
apt_adds_experiments() {
	on 1 "apt -s upgrade \$(printf -- '--with-source=%s ' /root/$new/*.deb)" |
		tee /dev/stderr | grep -q '^Inst gsock-experimental '
}

# ---- the lock and the resource ----

# For each of the two, the records of holder.sh that have been checked, such as "n1:begins n1:ends ".
declare -A turns=([lock]='' [resource]='')

# new_turns_are lock|resource PATTERN: the records that are not checked yet match. They then are.
new_turns_are() {
	local records
	on 1 gsock kv list conf -t 120 -l "/turns/$1/" >"$tmp/turns" || return
	records=$(sort -n "$tmp/turns" | awk '{ printf "%s ", $NF }')

	echo "$1: $records"
	[[ $records =~ ^${turns[$1]}$2$ ]] && turns[$1]=$records
}

one_holder_begins() {
	eventually new_turns_are lock 'n.:begins ' && eventually new_turns_are resource 'n.:begins '
}
nothing_has_moved() { new_turns_are lock '' && new_turns_are resource ''; }

# moved_only_from N: machine N has handed over what it held, and nothing else has moved.
moved_only_from() {
	local held handover
	for held in lock resource; do
		handover=''
		[[ ${turns[$held]} != *"n$1:begins " ]] || handover="n$1:ends n[^$1]:begins "
		new_turns_are "$held" "$handover" || return
	done
}

# ---- the recipes ----

# The new tracker has to store a change of the cluster record, which a later boot then reads.
detect=20
tracker_works() {
	detect=$((detect + 1))
	on "$1" gsockctl cluster set detect "${detect}s" -W 120s &&
		eventually on "$1" grep -w "${detect}000" /var/lib/gsock/host &&
		on "$1" systemctl is-active gsock-track
}

# Between the installation and the reboot, the tools and the module are of different releases.
tools_work_on_other_module() {
	on "$1" "! grep -Fx ${release[$1]} /sys/module/gsock/version" &&
		on "$1" 'systemctl reload gsock && systemctl restart gsock-track' && tracker_works "$1" &&
		on "$1" 'gsock lock -w 120 probe -- gsock kv add conf /probes -t 120' &&
		eventually on "$1" gsockctl status || return

	[ "${release[$1]}" = "$old" ] ||
		says 0 'module is of an older release.*reboot' on "$1" gsockctl status
}

gsock_warning='^gsock: warning: gsock.service will refuse /etc/gsock.conf'
corosync_warning='^gsock: warning: gsock-corosync will refuse /etc/corosync/corosync.conf'
install_release() {
	on "$1" "cd ${release[$1]} && $2" 2>&1 | tee "$tmp/apt"
	[ "${PIPESTATUS[0]}" = 0 ] && grep -q 'were not restarted' "$tmp/apt"
}
no_warning_of_files() { ! grep -E 'gsock: warning|/etc/gsock\.conf|corosync\.conf' "$tmp/apt"; }
installation_is_harmless() { undisturbed "$1" && writes_go_on "$1" && nothing_has_moved; }

# step HOST COMMAND SHOWN...: replaces that of guide.sh, and reports each command as a result.
step() {
	local n=${1#n}

	case $2 in
	apt\ *)
		check "$1# $2" install_release "$n" "$2" || return
		check '  the packages have not warned of good files' no_warning_of_files
		check '  their tools work on the loaded module' tools_work_on_other_module "$n"
		check '  nothing has restarted, moved or stopped' installation_is_harmless "$n"
		;;
	reboot) check "$1# $2" $machines reboot "$n" ;;
	*) check "$1# $2" eventually prints "$n" "${2@Q}" "${@:3}" ;;
	esac
}

others_undisturbed() {
	local n
	for n in 1 2 3; do [ "$n" = "$1" ] || undisturbed "$n" || return; done
}

older_hosts_are() {
	on "$1" gsockctl status | tee /dev/stderr |
		sed -n 's/.*an older release still runs on \(.*\): see.*/\1/p' |
		tr -d , | xargs -n 1 | sort | xargs | grep -x -- "${*:2}"
}

# Each upgraded host names exactly those that are not.
status_names_the_rest() {
	local n older=()

	for n in 1 2 3; do [ "${release[n]}" = "$new" ] || older+=("n$n"); done
	for n in 1 2 3; do
		[ "${release[n]}" = "$old" ] || eventually older_hosts_are "$n" "${older[@]}" || return
	done
}

# change_release N RELEASE RECIPE
change_release() {
	release[$1]=$2
	echo "# n$1 follows \"$3\""
	follow "$3" "s/db1/n$1/g" || { check 'the recipe can be followed to its end' false; finish; }

	check "n$1 runs $2, and all programs work" settle "$1" || finish
	check '  no program of another host has restarted' others_undisturbed "$1"
	check '  the lock and the resource have moved only from this host' verbosely moved_only_from "$1"
	check '  the store has every acknowledged write' has_all_writes
	[ "$2" = "$old" ] || check '  status names the hosts that remain' status_names_the_rest
}

# The holders have no time to record the end of their turns. A start empties the consoles.
power_failure() {
	$machines poweroff 1 2 3 && acknowledged 1 2 3 >"$tmp/before-power-failure" &&
		$machines start 1 2 3 && settle 1 2 3
}

# ---- the warnings of the packages ----

# The last release accepts both files.
install_with_bad_files() {
	on 3 "sed -i '/^key /d' /etc/gsock.conf && sed -i /secauth/d /etc/corosync/corosync.conf &&
		dpkg -i $new/gsock-{tools,corosync}_*.deb" >"$tmp/apt" 2>&1 ||
		{ cat "$tmp/apt" && return 1; }
}

# warned CAUSE WARNING
warned() { cat "$tmp/apt" && grep -q "$1" "$tmp/apt" && grep -q "$2" "$tmp/apt"; }

no_kernel_warning() {
	all journalctl -q _TRANSPORT=kernel >"$tmp/journal" &&
		! grep -E 'kernel: (WARNING|BUG)' "$tmp/journal"
}

# ---- the test ----

check "three machines boot with the packages of $old" old_machines || finish
check 'they get the packages of both releases' put_packages || finish
check 'they form a cluster with a store' form_cluster || finish
check 'it is encrypted' on 1 'gsockctl key show >keys && ! grep -w none keys'
check 'their programs start' start_programs || finish
check 'they share a file' start_file || finish
check '  an upgrade from a repository would add the package of its server' apt_adds_experiments
check 'the lock and the resource get one holder each' one_holder_begins || finish
check 'the configuration is on the disks' all sync

change_release 1 "$new" 'Upgrading'
check 'the cluster returns from a power failure of all hosts' power_failure || finish
check '  the lock and the resource get one holder each' one_holder_begins || finish
check '  the store has every acknowledged write' has_all_writes
change_release 1 "$old" 'Going back'
for next in 1 2 3; do change_release $next "$new" 'Upgrading'; done

check 'the lock and the resource have stayed since' nothing_has_moved
check 'no acknowledged write was lost' verbosely has_all_writes
check 'the servers of the shared file have returned with its content' eventually copies_have first
check '  they take a new version' share second
check 'no kernel has warned' no_kernel_warning

check 'the packages are installed although the files are bad' install_with_bad_files || finish
check '  they warn of a gsock.conf without a key line' verbosely warned 'key use none' "$gsock_warning"
check '  they warn of a corosync.conf that leaves encryption open' warned secauth "$corosync_warning"
finish
