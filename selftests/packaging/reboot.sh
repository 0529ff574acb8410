#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# An encrypted cluster with a store, set up from the packages by the commands of the
# administrator's guide, on three machines with systemd. It must survive reboots, a power
# failure, a reinstalled host and an upgrade. The image comes from machines.sh. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/packaging/machines_lib.sh
. selftests/packaging/machines_lib.sh
export CLUSTER=reboot
trap '"$machines" status | sed "s/^/# /"; "$machines" down; rm -rf "$tmp"' EXIT
written=0

explain() { all 'journalctl -q -n 20 -u "gsock*"; gsockctl status; true' 2>&1; }

fresh_machines() { $machines down && $machines up; }
check 'three machines boot' fresh_machines || finish
check 'the packages have started nothing' all '[ ! -d /sys/module/gsock ]' || finish

# `cluster init` prints the commands that copy its files.
cluster() {
	on 1 'gsockctl cluster init n1 n2 n3 >init && grep "| ssh" init | sh -ex' &&
		all systemctl enable --now gsock && eventually all gsockctl status
}
check 'they form a cluster' cluster || finish
encrypted() { on 1 gsockctl key show | tee "$tmp/keys" && ! grep -qw none "$tmp/keys"; }
check 'it is encrypted' encrypted

store() {
	all systemctl enable --now gsock-store@conf &&
		eventually on 1 gsock store init conf n1,n2,n3 && eventually serving
}
check 'they run a store' store || finish

# write N: add a key through machine N.
write() {
	written=$((written + 1))
	eventually on "$1" gsock kv put conf "/key/$written" "value-$written"
}

# intact N: the cluster is whole again, and machine N reads all that was written.
intact() {
	eventually all gsockctl status && eventually serving && eventually read_back "$1"
}
read_back() {
	on "$1" "for i in {1..$written}; do gsock kv get conf /key/\$i; echo; done" | grep . |
		diff <(seq -f value-%g "$written") -
}

one() { write "$1" && $machines reboot "$1" && intact "$1"; }
for machine in 1 2 3; do check "n$machine returns after a reboot" one $machine || finish; done
together() { write 1 && $machines reboot 1 2 3 && intact 2; }
check 'all return after a reboot at once' together || finish
blackout() { write 2 && $machines poweroff 1 2 3 && $machines start 1 2 3 && intact 3; }
check 'all return after a power failure' blackout || finish

majority_starts() {
	write 3 && $machines poweroff 1 2 3 && $machines start 2 3 && write 2 && eventually read_back 3 &&
		on 3 gsock lock -w "$deadline" after-blackout -- true && $machines start 1 && intact 1
}
check 'after another one, two machines work before the third is back' majority_starts || finish

no_failure() {
	all journalctl -q >"$tmp/journal" && grep -q 'Stopped gsock.service' "$tmp/journal" &&
		! grep -E 'gsock.*(Failed|timed out|ordering cycle)|kernel: (WARNING|BUG)' "$tmp/journal"
}
check 'no unit has ever failed, and no kernel has warned' no_failure

# "Replacing or reinstalling a host" in the guide.
new_disk() {
	$machines wipe 2 && $machines start 2 &&
		on 1 'tar -C / -c etc/gsock.conf etc/gsock/keys | ssh n2 tar -C / -x' &&
		on 2 'systemctl enable --now gsock && systemctl enable --now gsock-store@conf' &&
		eventually shows 'gsockctl cluster replace n2' on 1 gsockctl status &&
		gives 2 '^no quorum' on 2 gsockctl status
}
check 'a reinstalled machine stays out, and the status names the command' new_disk || finish
replace() { on 1 gsockctl cluster replace n2 && intact 2 && one 2; }
check 'it then takes its place again, also after a reboot' replace || finish

# A unit that restarts gets a new invocation ID.
invocations() { on 3 systemctl show -P InvocationID gsock gsock-store@conf | grep .; }
upgrade() {
	invocations >"$tmp/before" && on 3 'dpkg -i deb/gsock-tools_*.deb' &&
		invocations | diff "$tmp/before" - && intact 3
}
check 'an upgrade restarts neither the node nor its replica' upgrade
stays_out() {
	on 3 'systemctl stop gsock && systemctl restart gsock-store@conf &&
		! systemctl is-active gsock && systemctl start gsock' && intact 3
}
check 'a replica does not start a node that was stopped' stays_out
remove() {
	on 3 'dpkg -r gsock-experimental gsock-tools && ! pgrep -a "^gsock(ctl)?$" && [ -d /sys/module/gsock ]' &&
		eventually on 1 'gsock store status conf | grep "n3.*absent"' && write 1
}
check 'a removal stops both, and the other nodes go on' remove
reinstall() {
	on 3 'dpkg -i deb/gsock-{tools,experimental}_*.deb && systemctl start gsock gsock-store@conf' && intact 3
}
check 'the node returns when the package does' reinstall
single_machine() {
	on 3 'systemctl disable --now gsock-store@conf gsock && rm /etc/gsock.conf &&
		! gsockctl cluster standalone && gsockctl cluster leave --yes &&
		gsockctl cluster standalone && systemctl is-enabled gsock &&
		gsock lock -w 60 alone -- true'
}
check 'a machine that has left becomes a cluster of its own' single_machine
finish
