#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A host that was booted with ipv6.disable=1 can use the same list of peers as the others.
# Their IPv6 addresses are merely unreachable.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs a boot option'

check 'the kernel has no IPv6' test ! -e /proc/net/if_inet6
check 'a node without a bearer accepts an IPv6 peer' unshare -n gsockctl peer add fd00::2

check 'two nodes form a cluster' nodes_up 2
check 'a peer gets an IPv6 alias' ctl 1 peer add 10.0.0.2 alias fd00::2
check 'status is healthy, and says why the alias is not used' \
	gives 0 'fd00::2.* is not used, because this node has no IPv6 bearer' ctl 1 status
check 'an IPv6 bearer is refused' gives 1 'IPv6 is disabled' ctl 1 bearer add fd00::1

# While the peer is silent, the node tries all of its addresses.
link_cut 2
check 'the node notices a cut' wait_for 20 view_is 1 1
link_heal 2
check 'the cluster forms again' wait_for 30 all_in_view 2 1 2
check 'the kernel has logged no error' kernel_log_clean
check 'all nodes can be removed' nodes_down
finish
