#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# An attacker floods a node with GSO packets that mix copies of a large datagram with forgeries.
# Each forgery ends a batch, and so lets a budget interrupt the packet. The processor is fast,
# because the receive worker of a slow one keeps up with the few packets of a jiffy.
# check: VMICOUNT=0
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it floods the kernel'
# shellcheck source=selftests/net/lib/outsider.sh
. "$(dirname "$0")/../lib/outsider.sh"
key=$(gsockctl key generate)

flood() {
	outsider_start 0 flood mixed 1500 62 && say 2 "$(printf %830s .)" &&
		wait_for 20 has outsider.log '^sent' &&
		[ "$(counter 3 drop_tag)" -gt 500 ] && [ "$(counter 3 drop_replay)" -gt 5000 ]
}

check 'the network is set up' network_up
check 'a cluster with a key forms' cluster_up
check 'a node gets a flood of copies and forgeries' flood
check 'its receive queue has dropped nothing' gives 0 '^0$' udp_overflows 3
check 'it still delivers messages' delivers
rm -r "$dir"
finish
