#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Rights of users: to join a group, to send to it and to look at it, also on
# another node; and how much each user may have. Prints TAP.
set -u
# Functions that only check calls look unused.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

# as USER [GROUP...] -- COMMAND...: on node 2, as a user in these groups.
as() {
	local uid=$1 groups=()
	shift
	while [ "$1" != -- ]; do
		groups+=("$1")
		shift
	done
	shift
	if [ ${#groups[@]} = 0 ]; then
		groups=(--clear-groups)
	else
		groups=(--groups "$(IFS=,; echo "${groups[*]}")")
	fi
	in_node 2 setpriv --reuid "$uid" --regid "$uid" "${groups[@]}" "$@"
}

sees() { "$@" gsockctl group show | grep -q ' secret '; }
cannot_see() { ! sees "$@"; }
joins() { echo hello | "$@" timeout 20 gsockctl cat secret; }
refused() { joins "$@" 2>&1 | grep -q 'Permission denied'; }

check 'each user may do what owner and mode say, and has its limits' api_permissions

check 'two nodes form a cluster' nodes_up 2
(umask 007 && exec ip netns exec n1 setpriv --reuid 1001 --regid 50 --clear-groups \
	gsockctl cat -k secret </dev/null >/dev/null) &
check 'root sees a group of mode 0660 on the other node' \
	wait_for 20 sees in_node 2
check 'so does its owner' sees as 1001 --
check 'and a user that is in its group' sees as 1002 60 50 --
check 'another user does not' cannot_see as 1002 60 --
cannot_list_members() { ! as 1002 -- gsockctl member show secret; }
check 'nor its members' cannot_list_members
hidden_in_sysfs() {
	in_node 1 sh -c 'cd /sys/class/group && [ -e %node ] && [ ! -e secret ]'
}
check 'nor is it in sysfs' hidden_in_sysfs
check 'another user cannot join it from the other node' refused as 1002 60 --
check 'a user in its group can' joins as 1002 60 50 --
check 'so can root' joins in_node 2
check 'the root of a user namespace cannot' refused as 1002 -- unshare -Ur
check 'nor does it see the group' cannot_see as 1002 -- unshare -Ur

group_set() {
	local words=$1
	shift
	# shellcheck disable=SC2086
	"$@" gsockctl group set secret $words 2>&1
}
check 'the owner changes the mode on the other node' \
	group_set 'mode 600' as 1001 --
check 'then a user of the group does not see it' cannot_see as 1002 60 50 --
check 'nor can it join' refused as 1002 60 50 --
# Others may connect while they may send.
check 'root opens it to all' group_set 'mode 666 group 60' in_node 2
check 'sysfs shows it then' wait_for 10 in_node 1 ls /sys/class/group/secret
not_owner() { group_set 'mode 600' as 1002 -- | grep -q 'belongs to another user'; }
check 'another user cannot change it' not_owner
check 'root gives it to another user' group_set 'user 1002 mode 660' in_node 2
new_owner_shown() { in_node 1 gsockctl group show secret | grep -q 'rw-rw---- *1002 *60 '; }
check 'the other node shows that' wait_for 10 new_owner_shown
check 'and sysfs hides it' wait_for 10 hidden_in_sysfs
missing_group() { in_node 2 gsockctl group set none mode 600 2>&1 | grep -q 'no group'; }
check 'a group that does not exist is named' missing_group
check 'the owner may close it to himself' group_set 'mode 0' as 1002 --
check 'and open it again' group_set 'mode 660' as 1002 --
invalid_mode() { in_node 2 gsockctl group set secret mode "$1" 2>&1 | grep -q 'not a mode'; }
check 'so is a mode that makes no sense' invalid_mode 755
set_without_quorum() {
	link_cut 2 && wait_for 20 eval 'in_node 2 gsockctl status | grep -q suspended' &&
		group_set 'mode 600' in_node 2 | grep 'see gsockctl status'
}
check 'without a quorum it says so, and does not wait for ever' set_without_quorum
check 'all nodes can be removed' nodes_down
api_lsm
ok 'a security module can refuse each call' $?
finish
