#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Follows "Changing the hosts" in the administrator's guide, from a standalone machine to five
# nodes and back to one. The operator takes longer for each host than a lock tolerates. An
# idle_member and a gsock lock on the remaining nodes must last, and the store keep its writes.
# check: extended VMFILES='tools/packaging tools/docs/admin-guide.rst tools/docs/troubleshooting.rst'
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it changes global settings'
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
# shellcheck source=selftests/net/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
# The hosts that run the programs.
keepers=()

after_command() {
	case $1 in
	*'reload gsock' | *'--now gsock' | *'cluster remove'*) sleep $((3 * scale)) ;;
	esac
}

# keep N: start a socket with the default options and the holder of a lock on host N.
keep() {
	keepers+=("$1")
	exec_on "$1" idle_member "idle$1" >/dev/null &
	pid[member$1]=$!
	exec_on "$1" gsock lock "lock$1" -- sh -c "echo \$\$ >$dir/holder$1; exec sleep 99999" &
	pid[holder$1]=$!
	wait_for 20 test -s "$dir/holder$1" && wait_for 10 group_has "$1" "idle$1" 1
}

# changes TITLE [SCRIPT]: follow a recipe, and check the programs.
changes() {
	local i
	follow "$@" || return
	for i in "${keepers[@]}"; do
		group_has "$i" "idle$i" 1 || { echo "db$i has lost its socket" && return 1; }
		kill -0 "$(<"$dir/holder$i")" || { echo "db$i has lost its lock" && return 1; }
	done
	intact "${keepers[0]}"
}

# These two add and remove the last of N nodes. The guide shows that for four.
add() {
	new_host "$1" "db$1" &&
		changes 'Adding a host' "s/db4/db$1/g; s/1-3/1-$(($1 - 1))/; s/4 of 4.*/$1 of $1.../"
}
remove() {
	local rest=$(($1 - 1))
	changes 'Removing a host' \
		"s/db4/db$1/g; s/1-3/1-$rest/; s/3 of 3/$rest of $rest/" &&
		power_off "$1"
}

standalone_runs() {
	new_host 1 db1 && on 1 gsockctl cluster standalone &&
		on 1 systemctl enable --now gsock && on 1 systemctl enable --now gsock-store@conf &&
		on 1 gsock store init conf db1 && keep 1
}

replace_third() { power_off 3 && new_host 3 db3 && changes 'Replacing or reinstalling a host'; }

remove_senior() {
	keepers=(2)
	changes 'Removing a host' "s/db1/db2/; s/db4/db1/g; s/1-3/2/; s/3 of 3/1 of 1/"
}

check 'programs run on a standalone machine' standalone_runs || finish
start_client
check 'it becomes a cluster of one' changes 'Growing from a standalone machine' || finish
check 'it grows to 2 nodes' add 2 || finish
check 'programs run on the second node' keep 2 || finish
for size in 3 4 5; do check "it grows to $size nodes" add $size; done
for size in 5 4; do check "one of $size nodes is removed" remove $size; done
check 'one of 3 nodes is replaced' replace_third
check 'the witness is removed' remove 3
check 'the senior of 2 nodes is removed' remove_senior

kill_bg client
power_off 1 2
check 'the last node works after a reboot' eval 'boot 2 && wait_for 30 healthy 2'
power_off 2
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
