#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Random runs with up to 80 nodes and 200 groups. Only one seed in 300,000 reaches 64 nodes by
# itself, and none has more. Odd seeds grow to the requested size before their faults begin.
set -u
cd "$(dirname "$0")/../../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

check '80 nodes' says 0 'up to 80 nodes' build/sim --nodes 80 --seeds 2
check '64 nodes with 200 groups' says 0 'up to 64 nodes, 2[0-9][0-9] groups' \
	build/sim --nodes 64 --groups 200 --seeds 2 --first 3
check '24 nodes with 200 groups' build/sim --nodes 24 --groups 200 --seeds 20
finish
