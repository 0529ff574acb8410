#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A host that has /etc/gsock.conf grants no lock until that file has been applied, even
# if the module was loaded without the parameter standalone=0. Leaves the module loaded.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
needs_guest 'it reloads the module'

conf=/etc/gsock.conf
alone='node set standalone on'
nobody=(/usr/bin/setpriv --reuid 65534)

grants() { gsock lock -w 10 a -- true; }
refuses() { gives 71 'cluster of its own' gsock lock -n a -- true; }

reload() { wait_for 10 rmmod gsock && insmod /lib/gsock.ko; }
# reload_with TEXT: as after a reboot with this file, and before the service starts.
reload_with() { rm -rf "$conf" /run/gsock && echo "$1" >"$conf" && reload; }

mkdir -p /etc /run /var/lib

# ---- versions of the file ----

reload_with "$alone"
check 'a file that was not applied prevents locks' refuses
check 'restore permits them' eval 'gsockctl restore && grants'
check 'also to other users' "${nobody[@]}" gsock lock -w 10 a -- true

same_text() { cp "$conf" "$conf.new" && mv "$conf.new" "$conf" && grants; }
check 'a copy of the same text needs no restore' same_text

# Archives and reproducible images set the time of a file.
same_size_and_time() {
	reload_with "$alone" && touch -d @1 "$conf" && gsockctl restore || return
	printf '%-*s\n' ${#alone} 'peer add 10.0.0.1' >"$conf" && touch -d @1 "$conf" && refuses
}
check 'another text with the same size and time prevents locks' same_size_and_time

earlier_version() {
	reload_with "$alone" && gsockctl restore && mv "$conf" "$conf.old" || return
	echo "$alone cluster other" >"$conf" && gsockctl restore || return
	mv "$conf.old" "$conf" && refuses
}
check 'so does a version that was applied before the last one' earlier_version

new_module() { reload_with "$alone" && gsockctl restore && reload && refuses; }
check 'a module that is loaded again has forgotten the file' new_module
check 'status says so' gives 1 'has not been applied' gsockctl status

# ---- files that cannot be read ----

reload_with '' && ln -sf /tmp/late.conf "$conf"
check 'a link to a file system that is not mounted yet prevents locks' refuses
check 'status reports that link' gives 1 'gsock.conf' gsockctl status
echo "$alone" >/tmp/late.conf
check 'the target of the link can be applied' eval 'gsockctl restore && grants'
chmod 600 /tmp/late.conf
check 'a user who cannot read it is told so' \
	gives 71 'gsock.conf: Permission denied' "${nobody[@]}" gsock lock -n a -- true
rm /tmp/late.conf

# ---- commands that fail ----

# This is the beginning of a cluster's file.
reload_with 'node set expected-votes 3'
check 'the kernel refuses a setting' no gsockctl node set standalone on heartbeat 5000
check 'that command has not permitted locks' refuses

reload_with 'node set expected-votes 3'
check 'a batch fails at its last request' \
	no gsockctl -b - <<<$'node set cluster other\nbearer add 192.0.2.77'
check 'its rollback has not permitted locks' refuses

reload_with "$alone" && gsockctl restore
check 'a failed command does not withdraw the permission either' \
	eval 'no gsockctl node set standalone on heartbeat 5000 && grants'

# ---- /run/gsock ----

# Without the lock, concurrent commands would roll back each other's changes.
first_command() { reload_with '' && gsockctl peer add 192.0.2.1 && ls /run/gsock/*.lock; }
check 'the first command after a boot takes the lock' first_command

reload_with "$alone" && mkdir /run/gsock && mount -t tmpfs -o nr_inodes=1 full /run/gsock
check 'restore warns if /run is full' gives 0 'No space left' gsockctl restore
check 'and no lock is granted' refuses
umount /run/gsock

rm -rf "$conf" /run/gsock && reload
check 'a host without a file grants locks' grants
finish
