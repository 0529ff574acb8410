#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest side of `make bench PARTS=keyed`: the throughput of TIPC, Corosync and
# AF_GROUP, each with its own encryption, one after the other on the same four nodes.
# kmod/docs/testing.rst describes the method.
. /selftests/net/lib.sh
# shellcheck source=selftests/bench/rates.sh
. /root/rates.sh
sizes='64 1000 8000'
declare -A result

# in_clear COMMAND: prints how many frames of the sender show a payload in a short run
in_clear() {
	local bytes frames
	read -r bytes frames < <(seconds=0.02 "$1" 999 | bench_sniff v1)
	[ "$bytes" -gt 30000 ] || fail "$1: only $bytes bytes were captured"
	echo "$frames"
}

# measure COMMAND: checks that it encrypts, and records its rate for each size
measure() {
	local size
	[ "$(in_clear "$1")" = 0 ] || fail "$1: payloads are not encrypted"
	for size in $sizes; do result[$1,$size]=$("$1" "$size") || exit; done
}

# need_driver NAME: without it, the kernel silently uses generic code
need_driver() { grep -q "^$1 " /proc/modules || fail "module $1 is not loaded"; }

# AES-128-GCM with a cluster key: 16 bytes, and 4 of salt.
tipc_keys() {
	local i
	for i in 1 2 3 4; do
		in_node "$i" tipc node set key 0123456789abcdefsalt || return
	done
}

tipc_linked() { [ "$(in_node "$1" tipc link list | grep -c 'eth0.*: up')" = 3 ]; }

# testing.rst compares these settings with others.
corosync_conf() {
	local i
	cat <<-END
		totem {
			version: 2
			cluster_name: bench
			transport: knet
			crypto_model: openssl
			crypto_cipher: aes128
			crypto_hash: md5
			keyfile: $dir/authkey
			window_size: 300
			max_messages: 170
		}
		system {
			sched_rr: no
			priority: 0
		}
		logging {
			to_stderr: yes
			to_syslog: no
		}
		nodelist {
	END
	for i in 1 2 3 4; do
		printf 'node {\nnodeid: %s\nring0_addr: 10.0.0.%s\n}\n' "$i" "$i"
	done
	echo '}'
}

# Until its path MTU discovery ends, kronosnet sends small packets.
corosync_ready() {
	grep -q 'members\[4\]' "$dir/corosync.$1" &&
		grep -q 'Global data MTU changed to: 1[0-9][0-9][0-9]' "$dir/corosync.$1"
}

corosync_up() {
	local i
	head -c 256 /dev/urandom >$dir/authkey
	corosync_conf >$dir/corosync.conf
	mkdir -p /var/lib/corosync /usr/lib/x86_64-linux-gnu
	ln -sfn /root /usr/lib/x86_64-linux-gnu/kronosnet
	for i in 1 2 3 4; do
		# Each daemon needs its own state and its own lock file.
		LD_LIBRARY_PATH=/root ip netns exec "n$i" unshare -m sh -c "
			for d in /var/lib/corosync /var/run; do mount -t tmpfs none \$d; done
			exec corosync -f -c $dir/corosync.conf" >"$dir/corosync.$i" 2>&1 &
		pid[$i]=$!
	done
	for i in 1 2 3 4; do wait_for 40 corosync_ready "$i" || return; done
}

# cpg_rate SIZE
cpg_rate() {
	local p
	receivers bench_cpg recv "rate$1"
	in_node 1 bench_cpg send "rate$1" "$1" "$seconds" 4 >$dir/send || fail "bench_cpg send"
	finished
	rate
}

# loopback_rate SIZE: the sender reads its own messages, as Corosync's must
loopback_rate() { LOOPBACK=1 group_rate "$1"; }

table() {
	local size
	echo "encrypted messages/s at the slowest receiver; * the sender reads them too:"
	echo " bytes   total    TIPC   ratio  target      total*  Corosync*   ratio  target"
	for size in $sizes; do
		echo "$size" "${result[group_rate,$size]}" "${result[tipc_rate,$size]}" \
			"${result[loopback_rate,$size]}" "${result[cpg_rate,$size]}"
	done | awk '
		BEGIN { tipc[64] = "1.0"; tipc[1000] = "0.8"; tipc[8000] = "-" }
		{
			printf "%6d %7d %7d %7.2f %7s %11d %10d %7.2f %7.1f\n", $1, $2, $3,
				$2 / $3, tipc[$1], $4, $5, $4 / $5, $1 == 64 ? 3 : 2
		}'
}

bridge_up
for i in 1 2 3 4; do link_up "$i" || fail "no node $i"; done
describe
for name in aesni_intel chacha_x86_64 poly1305_x86_64; do need_driver $name; done
[ "$(in_clear udp_rate)" -gt 0 ] || fail "the capture misses payloads in the clear"

{ tipc_up && tipc_keys && wait_for 20 tipc_linked 1; } || fail "TIPC does not start"
measure tipc_rate
tipc_down

corosync_up || fail "Corosync does not start: $(tail $dir/corosync.1)"
measure cpg_rate
kill_bg 1 2 3 4

for i in 1 2 3 4; do KEYED=1 node_config "$i" 4 || fail "cannot configure node $i"; done
wait_for 20 all_in_view 4 1 2 3 4 || fail "no cluster of four"
measure group_rate
measure loopback_rate

table
nodes_down || fail "a namespace is left over"
