#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A replica is refilled although its disk stalls for seconds, again and again, and so blocks the
# sequencer's snapshot. The state exceeds SQLite's cache, so it is written while it arrives.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/store.sh
. "$(dirname "$0")/../lib/store.sh"

fill() {
	local i
	head -c 200000 /dev/urandom >"$dir/value"
	for i in {1..20}; do on 1 gsock kv put conf "/$i" <"$dir/value" || return; done
}

# Print the ports of the three replicas. One that is evicted joins again with another.
ports() { on 1 gsockctl -j member show store:conf | grep -oE '"port": *[0-9]+' | head -n 3; }
has_joined() { shows r3 on 1 gsockctl member show store:conf && ports | grep . >"$dir/ports"; }

replicas_up 1 2 3
check 'a store is created' create_store
kill_bg replica3
check 'it grows while a replica is away' fill

echo 3000 >"$dir/delay"
rm -r "$dir/disk3/conf"
launch replica3 "$dir/replica3" /bin/nsenter -n/run/netns/n3 slow_sync -w "$dir/delay" \
	gsock store serve conf "$dir/disk3/conf" --name r3
check 'that replica joins' wait_for 60 has_joined
poll=5 check 'it gets the state onto a new, slow disk' \
	wait_for 600 shows 'r3 +[a-z]+ +serving' on 1 gsock store status conf
check 'no transfer was aborted' test "$(ports)" = "$(<"$dir/ports")"

check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
