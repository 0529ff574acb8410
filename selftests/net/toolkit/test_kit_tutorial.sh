#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The commands of gsock-flow-tutorial(7) that need the module. lib/gsock_flow.sh runs the
# simulations, which are slow in a guest.
# check: VMFILES=tools/toolkit/man/gsock-flow-tutorial.7
set -u
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=selftests/net/lib.sh
. "$here/../lib.sh"
dir=$(mktemp -d)
cd "$dir" || exit

follow() {
	nodes_up 1 &&
		in_node 1 bash "$here/../lib/tutorial.sh" /root/gsock-flow-tutorial.7 simulate &&
		grep -q '^gsock flow run' script
}
check 'the tutorial shows what its commands print' follow

cd / && rm -r "$dir"
nodes_down
finish
