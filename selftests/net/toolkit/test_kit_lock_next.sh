#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A new cluster grants no lock until holders from before its formation must have stopped.
# Meanwhile "gsock lock show" has to call the first request "next", on every node.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$tmp" || exit
explain() { tail ./*.out; }

# Two of three nodes could form the cluster early, and the queue would then be unknown.
separate_nodes() {
	local n
	bridge_up || return
	for n in 1 2; do
		link_up "$n" && ip link set v"$n" nomaster && node_config "$n" 2 || return
	done
}
check 'two nodes cannot reach each other' separate_nodes

launch holder holder.out on 1 gsock lock job -- sh -c 'echo started; exec sleep 1000'
launch local local.out on 1 gsock lock show -w job
launch remote remote.out on 2 gsock lock show -w job
launch json json.out on 1 gsock lock show -w -j job
check 'a watch has no quorum' wait_for 10 grep null json.out

printf 'link set v%s master br0\n' 1 2 | ip -batch -
check 'the cluster forms, and the command starts' wait_for 20 grep started holder.out

next_then_holds() { [ "$(grep -oE 'next|holds|waits' "$1" | uniq | xargs)" = 'next holds' ]; }
check_timing "the holder's node has shown next, and then holds" wait_for 5 next_then_holds local.out
check_timing 'so has another node' wait_for 5 next_then_holds remote.out
check_timing 'and so has JSON' wait_for 5 next_then_holds json.out
finish
