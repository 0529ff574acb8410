#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Three machines with systemd and the packages of release 0.9 follow "Upgrading" in the
# administrator's guide, and go back. Then they are upgraded again, one at a time, by an operator
# who has not read it. With KEEP=1, the machines stay up afterwards. Prints TAP.
# shellcheck disable=SC2016 # The machines expand their own variables.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/packaging/machines_lib.sh
. selftests/packaging/machines_lib.sh
# shellcheck source=selftests/net/lib/guide.sh
. selftests/net/lib/guide.sh
export CLUSTER=upgrade SUITE=bookworm
guide=tools/docs/admin-guide.rst troubleshooting='' dir=$tmp

# Release 0.9, and the directory in which it is built.
old_commit=a7befc235477de368c327274ce2a46454bf50b12 old_tree=build/release-0.9
git --git-dir=.git cat-file -e "$old_commit" 2>/dev/null ||
	skip_all 'release 0.9 is built from the git history, which this tree lacks'
trap '[ -n "${KEEP-}" ] || "$machines" down; rm -rf "$tmp"' EXIT

explain() {
	all 'journalctl -q -n 20 -u "gsock*" -u holder; journalctl -q -k -n 10; gsockctl status
		gsockctl peer show; gsockctl counters show; gsock store status conf; true' 2>&1
}

# ---- the machines ----

build_old_release() {
	[ ! -e "$old_tree"/build/deb/build.log ] || return 0
	rm -rf "$old_tree" && mkdir -p "$old_tree" &&
		git archive "$old_commit" | tar -x -C "$old_tree" && MAKEFLAGS='' make -s -C "$old_tree" deb
}
check 'the packages of 0.9 can be built' build_old_release || finish

# save_module RELEASE: keep the module that DKMS has just built for the image.
save_module() {
	xz -dcf build/machines/bookworm/root/lib/modules/*/updates/dkms/gsock.ko* >"$tmp/gsock-$1.ko"
}

# The machines keep their image while the second update builds the new module.
old_machines() {
	$machines down && DEBS=$old_tree/build/deb $machines update && save_module 0.9 &&
		$machines up && $machines update && save_module 0.10
}
check 'three machines boot with them' old_machines || finish

# An emulated compiler is too slow, so DKMS copies the module that it has built on the host.
# apt asks no questions, and has no list of Debian's packages to read.
put_packages() {
	local n
	printf '%s\n' 'MAKE[0]="cp /root/gsock-$PACKAGE_VERSION.ko gsock.ko"' CLEAN=true >"$tmp/gsock.conf"
	for n in 1 2 3; do
		$machines put "$n" {"$old_tree"/,}build/deb/gsock-{dkms,tools}_*.deb "$tmp"/*.ko /root &&
			$machines put "$n" "$tmp/gsock.conf" /etc/dkms || return
	done
	all 'echo "APT::Get::Assume-Yes true;" >/etc/apt/apt.conf.d/yes && rm -r /var/lib/apt/lists/*'
}
check 'they get the packages of both releases' put_packages || finish

# step HOSTS COMMAND SHOWN...: replaces that of guide.sh. HOSTS is a pattern for n1, n2 and n3.
step() {
	local n hosts=() command=${2@Q}
	# shellcheck disable=SC2053
	for n in 1 2 3; do [[ n$n != $1 ]] || hosts+=("$n"); done
	[ ${#hosts[@]} -gt 0 ] || return

	for n in "${hosts[@]}"; do
		case $2 in
		reboot) $machines reboot "$n" ;;
		*\ status*) eventually prints "$n" "$command" "${@:3}" ;;
		*) prints "$n" "$command" "${@:3}" ;;
		esac || return
	done
}
names=('' n1 n2 n3)
# The script of sed that gives the hosts of the guide the names of the machines.
rename='s/\bdb\([[1-3]\)/n\1/g'

runs() { all "grep -x $1 /sys/module/gsock/version && gsock --version | grep ' $1\$'"; }

# ---- the cluster of 0.9, and its data ----

# The saved file has each setting that 0.10 refuses. The detection time suits busy emulators.
old_cluster() {
	on 1 'gsockctl cluster init n1 n2 n3 >init &&
		echo "node set heartbeat 500ms detect 6s version 20 max-stop-time 20s" >>/etc/gsock.conf &&
		grep "| ssh" init | sh -ex' &&
		all systemctl enable --now gsock && eventually all gsockctl status && runs 0.9 &&
		all 'gsockctl save >/etc/gsock.conf && grep expected-votes /etc/gsock.conf' &&
		all systemctl enable --now gsock-store@conf &&
		eventually on 1 gsock store init conf n1,n2,n3 && eventually serving
}
check 'they form a cluster with a store' old_cluster || finish

# contents N: the keys with their revisions and leases, a former revision, and the lease's length.
contents() {
	on "$1" 'set -e; gsock kv list conf -t 60 -l /data/; gsock kv list conf -t 60 -l --rev 3 /data/
		gsock lease show conf -t 60 77 | cut -d " " -f 1,3'
}

# write N: add a key, whose revision must be the next one. Set "revision".
write() {
	revision=$((revision + 1))
	on "$1" "gsock kv put conf -t 120 /written/$revision x &&
		gsock kv get conf -t 60 -l /written/$revision" | grep "^$revision $revision 1 "
}

# lock N: take a lock, whose fencing token, of 32 hex digits, must exceed the last. Set "token".
# shellcheck disable=SC2071
lock() {
	local last=$token
	token=$(on "$1" "gsock lock -w $deadline job -- printenv GSOCK_TOKEN") &&
		echo "token $token after $last" && [[ $token > $last ]]
}

fill() {
	on 1 'set -e; kv() { gsock kv "$@" -t 120; }
		kv put conf /data/changed first; kv put conf /data/deleted x
		kv put conf /data/changed second; kv del conf /data/deleted
		seq 20000 | kv put conf /data/large
		gsock lease grant conf -t 120 10h 77; kv put conf --lease 77 /data/leased x' &&
		contents 1 >"$tmp/contents" && [ "$(wc -l <"$tmp/contents")" = 6 ] &&
		revision=7 token=0 && write 2 && lock 3
}
check 'the store gets keys, history and a lease' fill || finish

same_contents() { contents "$1" | cmp - "$tmp/contents"; }
all_writes() { on "$1" gsock kv list conf -t 60 /written/ | wc -l | grep -x $((revision - 7)); }

# A replica that found its files damaged would hide that by a refill from the others.
undamaged() { on 1 'gsock -j store status conf | jq -e "[.replicas[].damage_count] == [0, 0, 0]"'; }
intact() { eventually serving && same_contents 2 && all_writes 3 && undamaged && write 1; }

# ---- the recipes ----

upgrade() { follow 'From 0.9 to 0.10' "$rename" && runs 0.10; }
check 'the recipe upgrades them to 0.10' upgrade || finish
check 'the store has kept everything, and takes writes' intact || finish
check 'a lock is granted, with a higher token' lock 2
lacks_role() { on "$1" journalctl -q -b -u gsock-store@conf | grep "change 'member' to 'owner'"; }
check 'the replica has the role that it needs' no lacks_role 1

go_back() { follow 'Going back to 0.9' "$rename" && runs 0.9; }
check 'the recipe takes them back to 0.9' go_back || finish
check 'the store has kept everything again' intact || finish
check 'a lock is granted again, with a higher token' lock 1

# ---- the operator who has not read the guide ----

hold() {
	on 1 'systemd-run -u holder gsock lock job -- sh -c "touch /run/held; exec sleep infinity"' &&
		eventually on 1 test -e /run/held
}
holds() { on 1 systemctl is-active holder; }
check 'n1 holds a lock' hold || finish

install_new() { on "$1" 'apt install ./gsock-dkms_0.10*.deb ./gsock-tools_0.10*.deb'; }
# reports N STATUS PATTERN: the output of gsockctl status on machine N.
reports() { eventually gives "$2" "$3" on "$1" gsockctl status && cat "$tmp/attempt"; }
differs='uses a protocol version that this node does not speak'
# refused N: machine N gets neither the lock, nor a write.
refused() {
	says 71 'no quorum' on "$1" gsock lock -w 10 job -- true &&
		no on "$1" gsock kv put conf -t 5 /data/refused x
}

check 'apt would not combine the new module with the old tools' \
	shows '^Remv gsock-tools' on 3 'apt-get -s install ./gsock-dkms_0.10*.deb'
check 'an installation on a running node points to the guide' \
	says 0 'Before you reboot, follow "Upgrading"' install_new 3 || finish
old_module() {
	local text='module is of an older release.* reboot'
	reports 3 3 "$text" && says 1 "$text" on 3 gsockctl restore /dev/null &&
		eventually on 1 gsockctl status && write 1
}
check 'the new tools refuse the old module, and its node goes on' verbosely old_module

old_settings() {
	$machines reboot 3 && eventually on 3 systemctl is-failed gsock &&
		reports 3 2 'gsock.conf:[0-9]+: votes was removed in 0.10: delete it'
}
check 'after a reboot, the status names the line with an old setting' verbosely old_settings

# delete_settings N: step 3 of the recipe, except that the rules keep the role "member".
delete_settings() { follow 'From 0.9 to 0.10' "/# sed .*node/!d; s/^db\[1-3\]/n$1/"; }
one_new_host() { delete_settings 3 && on 3 systemctl restart gsock; }
check 'the node starts without those settings' one_new_host || finish
check 'the status of 0.9 says that the versions differ' verbosely reports 1 1 "192.0.2.3 $differs"
check 'so does that of 0.10, which warns against starting alone' \
	verbosely reports 3 2 "Do not start without them.*192.0.2.1 $differs"
old_majority() { refused 3 && holds && write 2; }
check 'the two old hosts keep the quorum and the lock' old_majority

two_new_hosts() { install_new 2 && delete_settings 2 && $machines reboot 2; }
check 'a second host is upgraded' two_new_hosts || finish
no_quorum() {
	reports 1 2 "no quorum.*$differs" && reports 2 2 "no quorum.*$differs" &&
		eventually no holds && refused 1 && refused 2 && refused 3
}
check 'now neither release has a quorum, or a holder of the lock' no_quorum

last_host() {
	install_new 1 && delete_settings 1 && $machines reboot 1 && eventually all gsockctl status
}
check 'the cluster forms with the last host' last_host || finish
check 'the store has lost nothing' intact
check 'the lock is granted, with a higher token' lock 3
check 'the replica warns of the old role' verbosely lacks_role 1

# ---- the backup and the lease ----

restore() {
	on 1 'gsock backup restore --replace -t 120 /var/lib/conf-0.9 conf' &&
		on 2 gsock kv list conf -t 60 /written/ | diff - <(echo /written/8 x) &&
		on 2 gsock kv get conf -t 60 /data/large | cmp - <(seq 20000)
}
revoke() { on 3 gsock lease revoke conf -t 60 77 && exits 3 on 3 gsock kv get conf /data/leased; }
check 'the end of the lease from 0.9 deletes its key' revoke
check 'the comparison of the contents notices that' no same_contents 2
check '0.10 restores the backup that 0.9 has made' restore
no_warning() { all journalctl -q >"$tmp/journal" && ! grep -E 'kernel: (WARNING|BUG)' "$tmp/journal"; }
check 'no kernel has warned' no_warning
finish
