# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash

# isolate NODE: the node loses its cluster, but clients still reach its gateway. The nodes of the
# module talk by UDP, and the members of etcd by the TCP port 2380.
isolate() {
	local way traffic
	{
		echo "qdisc add dev v$1 clsact"
		for way in ingress egress; do
			for traffic in udp 'tcp src_port 2380' 'tcp dst_port 2380'; do
				echo "filter add dev v$1 $way protocol ip flower ip_proto $traffic action drop"
			done
		done
	} | tc -batch -
}

rejoin() { tc qdisc del dev "v$1" clsact; }
