#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A new cluster grants no lock until holders from before its formation must have stopped.
# Meanwhile "gsock lock show" must not call the first request a holder, on any node.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$tmp" || exit
explain() { tail ./*.out; }

# With supplied records, two of three nodes form a cluster, which waits for holders on the third.
start_node() { link_up "$1" && SUPPLIED=1 node_config "$1" 3; }
bridge_up
check 'one node starts' start_node 1

launch holder holder.out on 1 gsock lock job -- sh -c 'echo started; exec sleep 1000'
launch local local.out on 1 gsock lock show -w job
launch json json.out on 1 gsock lock show -w -j job
check 'a watch has no quorum' wait_for 10 grep null json.out

check 'a second node starts' start_node 2
launch remote remote.out on 2 gsock lock show -w job
check "the requester's node calls the queue unknown" wait_for 20 grep unknown local.out
check 'so does another node' wait_for 10 grep unknown remote.out
check 'the command has not started, and no watch has named a holder' no grep -E 'started|holds' ./*.out

check 'the third node starts' start_node 3
check 'the command starts' wait_for 20 grep started holder.out
for watch in local remote json; do
	check "$watch: the watch then shows the holder" wait_for 5 grep holds $watch.out
done
finish
