# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash

# isolate NODE: the node loses its cluster, but clients still reach its gateway.
isolate() {
	local way
	tc qdisc add dev "v$1" clsact || return
	for way in ingress egress; do
		tc filter add dev "v$1" $way protocol ip flower ip_proto udp action drop || return
	done
}

rejoin() { tc qdisc del dev "v$1" clsact; }
