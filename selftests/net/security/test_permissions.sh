#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Access control: permission to join, send to and inspect a group, also from another
# node, and per-user limits.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

# as UID [GID...] -- COMMAND...: run COMMAND on node 2 as UID, with these supplementary
# groups.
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
joins() { echo hello | "$@" timeout 20 gsockctl cat --owner 1001 secret; }
refused() { joins "$@" 2>&1 | grep -q 'permission denied'; }

check 'owner, mode and per-user limits are enforced on one node' api_permissions
check "other users cannot bind a bearer's port" api_bearer_port

check 'two nodes form a cluster' nodes_up 2
ip netns exec n1 setpriv --reuid 1001 --regid 50 --clear-groups \
	gsockctl cat -k -m 660 secret </dev/null >/dev/null &
check 'root sees a remote group of mode 0660' wait_for 20 sees in_node 2
check 'the owner sees the group' sees as 1001 --
check 'a user with a matching GID sees the group' sees as 1002 60 50 --
check 'another user does not see the group' cannot_see as 1002 60 --
cannot_list_members() { ! as 1002 -- gsockctl member show secret; }
check 'another user cannot list its members' cannot_list_members
readable_in_sysfs() { # readable_in_sysfs NODE
	in_node "$1" setpriv --reuid 1003 --regid 1003 --clear-groups \
		cat "$(sysfs_group "$1" secret)/name"
}
hidden_in_sysfs() { shows 'Permission denied' readable_in_sysfs "$1"; }
check 'sysfs hides its name from another user' wait_for 10 hidden_in_sysfs 1
check 'another user cannot join from the other node' refused as 1002 60 --
check 'a user with a matching GID can join' joins as 1002 60 50 --
check 'root can join' joins in_node 2
check 'root in a user namespace cannot join' \
	shows 'permission denied' as 1002 -- unshare -Ur gsockctl cat secret </dev/null
check 'root in a user namespace does not see the group' cannot_see as 1002 -- unshare -Ur

group_set() {
	local words=$1
	shift
	# shellcheck disable=SC2086
	"$@" gsockctl group set secret $words 2>&1
}
check 'the owner sets mode 0600 from the other node' group_set 'mode 600' as 1001 --
check 'a user with a matching GID no longer sees the group' cannot_see as 1002 60 50 --
check 'a user with a matching GID can no longer join' refused as 1002 60 50 --
# Write permission also allows other users to connect.
check 'root sets mode 0666 and another GID' group_set 'mode 666 group 60' in_node 2
check 'sysfs shows the world-readable group' wait_for 10 readable_in_sysfs 1
not_owner() { group_set 'mode 600' as 1002 -- | grep -q 'belongs to another user'; }
check 'another user cannot change the mode' not_owner
as 1002 -- gsockctl cat -k --owner 1001 secret </dev/null >/dev/null &
check 'that user joins' wait_for 10 group_has 1 secret 2
check 'root changes the owner, and sets mode 0660' group_set 'user 1002 mode 660' in_node 2
new_owner_shown() { in_node 1 gsockctl group show secret | grep -q 'rw-rw---- *1002 *60 '; }
check 'the other node shows the new owner and mode' wait_for 10 new_owner_shown
# The former owner has lost its access, so only node 2 still has a member.
check 'sysfs hides the name again' wait_for 10 hidden_in_sysfs 2
missing_group() { in_node 2 gsockctl group set none mode 600 2>&1 | grep -q 'no group'; }
check 'group set reports a nonexistent group' missing_group
check 'the owner can set mode 0' group_set 'mode 0' as 1002 --
check 'the owner can change the mode from 0' group_set 'mode 660' as 1002 --
invalid_mode() { in_node 2 gsockctl group set secret mode "$1" 2>&1 | grep -q 'not a mode'; }
check 'group set rejects an invalid mode' invalid_mode 755
set_without_quorum() {
	link_cut 2 && wait_for 20 eval 'in_node 2 gsockctl status | grep -q suspended' &&
		group_set 'mode 600' in_node 2 | grep 'see gsockctl status'
}
check 'without a quorum, group set fails with a hint instead of blocking' set_without_quorum
check 'all nodes can be removed' nodes_down
subtest 'a security module can deny each call, and gsock names it' api_lsm
finish
