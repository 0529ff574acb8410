#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# testbed_guest.sh gateways|members: the guest of testbed.sh. It starts three nodes with mutual
# TLS, and then runs the lines of its input, such as "isolate 1" and "rejoin 1".
POLL_MS=400
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
# shellcheck source=selftests/net/lib/store.sh
. /selftests/net/lib/store.sh
# shellcheck source=selftests/etcd/isolate.sh
. /root/isolate.sh

# Fewer heartbeats leave more of the emulator's time to the clients.
readonly HEARTBEAT_MS=300 DETECT_MS=3000
tls=/root/tls

start_gateways() {
	local i
	for i in 1 2 3; do link_up $i && start_service $i || return; done
	wait_for 120 all_in_view 3 1 2 3 || return

	for i in 1 2 3; do
		mkdir "$dir/disk$i"
		retain=10000 start_replica $i
	done
	create_store || return

	for i in 1 2 3; do
		on $i /root/gsock-etcd conf --listen "10.0.0.$i:2379" --name "n$i" \
			--advertise "https://127.0.0.$i:2379" --cert "$tls/host.crt" --key "$tls/host.key" \
			--client-ca "$tls/ca.crt" >"$dir/server$i" 2>&1 &
	done
	for i in 1 2 3; do wait_for 120 grep 'is available' "$dir/server$i" || return; done
}

start_members() {
	local i cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
	for i in 1 2 3; do
		link_up $i || return
		on $i /root/etcd --name "n$i" --data-dir "$dir/disk$i" --initial-cluster $cluster \
			--listen-peer-urls "http://10.0.0.$i:2380" \
			--initial-advertise-peer-urls "http://10.0.0.$i:2380" \
			--listen-client-urls "https://10.0.0.$i:2379" \
			--advertise-client-urls "https://127.0.0.$i:2379" \
			--cert-file "$tls/host.crt" --key-file "$tls/host.key" \
			--client-cert-auth --trusted-ca-file "$tls/ca.crt" \
			--heartbeat-interval "$HEARTBEAT_MS" --election-timeout "$DETECT_MS" \
			>"$dir/server$i" 2>&1 &
	done
	for i in 1 2 3; do wait_for 300 grep 'serving client traffic' "$dir/server$i" || return; done
}

# Print the node that orders the writes.
leading_node() {
	if [ "$servers" = gateways ]; then
		sequencer_host 1
	else
		grep -H 'became leader at term' "$dir"/server? |
			sed -E 's/.*server([0-9]):.*at term ([0-9]+).*/\2 \1/' | sort -n | sed -n '$s/.* //p'
	fi
}

servers=$1
bridge_up && ip link set eth0 master br0 up || exit
"start_$servers" || { tail -n 12 "$dir"/server? && exit 1; }

echo 'the nodes are ready'
while read -r line && [ "$line" != exit ]; do
	eval "$line" || echo "this has failed: $line"
done </dev/ttyS1
[ "$servers" != gateways ] || tail -n 20 "$dir"/server?
