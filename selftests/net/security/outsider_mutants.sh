#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A key does not stop the attacks that only copy datagrams. Show that such an attack works
# against a module that lacks one rule of the protocol, and fails against the same module
# with that rule. The attacks on the number of hosts of a first formation have no mutant,
# because no packet can lower that number.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it replaces the module'
rmmod gsock && insmod /root/gsock.ko || exit
# shellcheck source=selftests/net/lib/outsider.sh
. "$(dirname "$0")/../lib/outsider.sh"
key=$(gsockctl key generate)

# with MUTANT COMMAND...
with() { echo "$1" >/sys/module/gsock/parameters/mutant && cluster_up && "${@:2}"; }

check 'the network is set up' network_up
for IPV in 4 6; do
	for pair in replay:NO_REPLAY_WINDOW old_session:FIRST_INCARNATION_TRUSTED \
		hello:HELLO_ANY_SOURCE; do
		name=${pair%:*} mutant=${pair#*:}
		check "IPv$IPV: $name works against $mutant" with "$mutant" works "$name"
		check "IPv$IPV: $name fails without a mutant" with NONE fails "$name"
	done
done
rm -r "$dir"
finish
