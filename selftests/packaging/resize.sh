#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A cluster grows from one machine with systemd to five, and shrinks to one again, by the commands
# of the administrator's guide. Each new machine reboots once. The first machine holds a lock
# all that time. The image comes from machines.sh. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/packaging/machines_lib.sh
. selftests/packaging/machines_lib.sh
export CLUSTER=resize
trap '"$machines" status | sed "s/^/# /"; "$machines" down; rm -rf "$tmp"' EXIT

explain() { on 1 'journalctl -q -n 20 -u "gsock*" -u holder; gsockctl status; true' 2>&1; }

# on_first COUNT COMMAND: run COMMAND on the machines 1 to COUNT.
on_first() {
	local n
	for ((n = 1; n <= $1; n++)); do on "$n" "$2" || return; done
}

healthy() { eventually on_first "$1" "gsockctl status | grep '^healthy: $1 of $1 votes'"; }

# still_held N: the first command of the holder still runs, and machine N is refused the lock.
still_held() { on 1 systemctl is-active holder && exits 1 on "$1" gsock lock -w 5 job -- true; }

# Five emulators that share few processors pause for longer than the default detection time.
first_machine() {
	$machines down && $machines up 1 &&
		on 1 'gsockctl cluster init n1 && systemctl enable --now gsock' && healthy 1 &&
		on 1 'gsockctl cluster set heartbeat 1s detect 12s' || return
	on 1 'systemd-run -u holder gsock lock job -- sh -c "touch /run/held; exec sleep infinity"' &&
		eventually on 1 test -e /run/held
}
check 'a cluster of one machine grants a lock' first_machine || finish

add() {
	$machines start "$1" &&
		on_first $(($1 - 1)) "echo 'peer add n$1' >>/etc/gsock.conf && systemctl reload gsock" &&
		on 1 "tar -C / -c etc/gsock.conf etc/gsock/keys | ssh n$1 tar -C / -x" &&
		on "$1" systemctl enable --now gsock || return
	eventually shows "gsockctl cluster add n$1" on 1 gsockctl status &&
		on 1 gsockctl cluster add "n$1" && healthy "$1" || return
	$machines reboot "$1" && healthy "$1" && still_held "$1"
}
for size in 2 3 4 5; do check "it grows to $size machines" add $size || finish; done

remove() {
	local rest=$(($1 - 1))
	on 1 gsockctl cluster remove "n$1" && on "$1" systemctl disable --now gsock &&
		on_first "$rest" "sed -i '/^peer add n$1\$/d' /etc/gsock.conf && systemctl reload gsock" &&
		$machines wipe "$1" && healthy "$rest" && still_held "$rest"
}
for size in 5 4 3 2; do check "one of $size machines is removed" remove $size || finish; done

alone_again() { $machines reboot 1 && healthy 1 && on 1 gsock lock -w "$deadline" job -- true; }
check 'the last machine grants the lock after a reboot' alone_again
finish
