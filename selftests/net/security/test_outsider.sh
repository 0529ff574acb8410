#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# An attacker on the link reads, forges and copies datagrams. With a key, each attack must
# fail. To show that the attacks are real, those that read or forge must work without a
# key. outsider_mutants.sh does the same for most that copy. VOLUME_DIV omits IPv6.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=selftests/net/lib/outsider.sh
. "$(dirname "$0")/../lib/outsider.sh"

# Without a key, the last three disturb the cluster.
forging=(read read_state forge gso alter_state hide_multicast join goodbye cut_state)
copying=(hello replay reflect relay old_session)

without_key() {
	local name
	key=''
	for name in "${forging[@]}"; do
		[[ ! $name =~ ^(read|goodbye|cut_state)$ ]] ||
			check "IPv$IPV: a plain cluster forms" cluster_up
		check "IPv$IPV: $name works without a key" works "$name"
	done
}

with_key() {
	local name
	key=$(gsockctl key generate)
	check "IPv$IPV: a cluster with a key forms" cluster_up
	for name in "${forging[@]}"; do
		check "IPv$IPV: $name fails with a key" fails "$name"
	done
	own_key=$key check "IPv$IPV: forge works with a stolen key" works forge
	for name in "${copying[@]}"; do
		[ "$name" != reflect ] || check "IPv$IPV: the cluster forms again" cluster_up
		check "IPv$IPV: $name fails with a key" fails "$name"
	done
}

check 'the network is set up' network_up
for IPV in 4 6; do
	without_key
	with_key
	[ "$volume_div" = 1 ] || break
done
rm -r "$dir"
finish
