#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest side of `make bench PARTS=socket`; see kmod/docs/performance.rst. It measures
# the rows whose names $ROWS matches, and writes each name and its figures to /dev/ttyS3.
# A name is SERIES/SYSTEM/X. Nodes and daemons are set up only for rows that need them.
# With LIST=1 it only prints the names, and needs no guest.
dir=/tmp/bench
if [ -z "${LIST-}" ]; then
	. /selftests/net/lib.sh || exit 4
	mkdir -p $dir
fi
seconds=${SECONDS_EACH:-0.1}
sizes='64 1000 8000 65000 1048576'
rows="^(${ROWS:-.*})\$"
orders='none fifo causal total safe'
# What the next row needs, and what has been set up.
n=3 keyed=0 segs=65535 loss=''
have_nodes='' have_links='' have_system=''

fail() {
	echo "bench: $*" >&2
	exit 1
}

each_node() {
	local i
	for ((i = 1; i <= n; i++)); do "$@" "$i" || return; done
}

# ---- the systems ----

group_up() {
	if ((n > 9)); then
		many_up
	else
		KEYED=$keyed each_node group_config && wait_for 10 each_node group_ready
	fi
}
group_config() { node_config "$1" "$n"; }

# The nodes share one processor, which could not carry the full mesh of an alert at the
# default heartbeat interval. So that grows with their number. They meet all at once,
# since each node view raises an alert, which lasts for 27 intervals at most.
many_up() (
	heartbeat=$((100 * n / 8))
	set_detect_time() {
		in_node "$1" gsockctl node set heartbeat "$heartbeat" detect $((12 * heartbeat))
	}
	ip link set br0 down && KEYED=$keyed each_node group_config && ip link set br0 up &&
		wait_for 30 group_ready 1 && wait_for 10 each_node group_ready &&
		sleep $((30 * heartbeat / 1000))
)
group_ready() { view_is "$1" "$n"; }

# TIPC nodes discover each other on the bridge. The key is for AES-128-GCM: 16 bytes, and
# 4 of salt.
tipc_up() { each_node tipc_config && wait_for 20 each_node tipc_ready; }
tipc_config() {
	in_node "$1" tipc bearer enable media eth device eth0 || return
	[ "$keyed" = 0 ] || in_node "$1" tipc node set key 0123456789abcdefsalt
}
tipc_ready() { [ "$(in_node "$1" tipc link list | grep -c 'eth0.*: up')" = $((n - 1)) ]; }

# performance.rst compares these settings with others.
corosync_conf() {
	local cipher=none hash=none
	[ "$keyed" = 0 ] || cipher=aes128 hash=md5
	cat <<-END
		totem {
			version: 2
			cluster_name: bench
			transport: knet
			crypto_model: openssl
			crypto_cipher: $cipher
			crypto_hash: $hash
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
	each_node corosync_node
	echo '}'
}
corosync_node() { printf 'node {\nnodeid: %s\nring0_addr: 10.0.0.%s\n}\n' "$1" "$1"; }

# Each daemon needs its own state and its own lock file.
corosync_start() {
	LD_LIBRARY_PATH=/root ip netns exec "n$1" unshare -m sh -c "
		for d in /var/lib/corosync /var/run; do mount -t tmpfs none \$d; done
		exec corosync -f -c $dir/corosync.conf" >"$dir/corosync.$1" 2>&1 &
}

# Until its path MTU discovery ends, kronosnet sends small packets.
corosync_ready() {
	grep -q "members\[$n\]" "$dir/corosync.$1" &&
		grep -q 'Global data MTU changed to: 1[0-9][0-9][0-9]' "$dir/corosync.$1"
}

corosync_up() {
	head -c 256 /dev/urandom >$dir/authkey
	corosync_conf >$dir/corosync.conf
	mkdir -p /var/lib/corosync /usr/lib/x86_64-linux-gnu
	ln -sfn /root /usr/lib/x86_64-linux-gnu/kronosnet
	each_node corosync_start
	wait_for 40 each_node corosync_ready
}

# in_clear SYSTEM: prints how many frames of the sender show a payload in a short run
in_clear() {
	local bytes frames
	read -r bytes frames < <(bench_fan -t 0.01 "$1" 999 | bench_sniff v1)
	[ "$bytes" -gt 30000 ] || fail "$1: only $bytes bytes were captured"
	echo "$frames"
}

# Without its accelerated drivers, the kernel silently uses generic code.
check_cipher() {
	local name
	for name in aesni_intel chacha_x86_64 poly1305_x86_64; do
		grep -q "^$name " /proc/modules || fail "module $name is not loaded"
	done
	[ "$(in_clear udp)" -gt 0 ] || fail "the capture misses payloads in the clear"
	[ "$(in_clear "$1")" = 0 ] || fail "$1: payloads are not encrypted"
}

# ---- rows ----

# All namespaces share one table of 1,024 neighbors, in which permanent ones do not count.
neighbor() { printf 'neigh add 10.0.0.%d lladdr 2:0:0:0:0:%x dev eth0 nud permanent\n' "$1" "$1"; }
node_up() {
	# A TCP connection that has lost its FIN keeps an old namespace, and its link, alive.
	ip link del "v$1" 2>/dev/null
	link_up "$1" || return
	{
		printf 'link set eth0 address 2:0:0:0:0:%x\n' "$1"
		each_node neighbor
	} | ip -n "n$1" -batch -
}

link_set() {
	ip -n "n$1" link set eth0 gso_max_segs "$segs" || return
	[ -z "$loss" ] || tc qdisc replace dev "v$1" root netem limit 10000 loss "$loss%"
}

# prepare SYSTEM: no other system runs meanwhile. TCP and UDP use the nodes of AF_GROUP.
prepare() {
	local system=group
	[[ $1 != tipc && $1 != corosync ]] || system=$1
	if [ "$have_nodes" != "$n $keyed $system ${loss:+netem}" ]; then
		{ nodes_down && bridge_up && each_node node_up; } || fail "no $n nodes"
		have_nodes="$n $keyed $system ${loss:+netem}" have_links='65535 ' have_system=''
	fi
	if [[ -z $have_system && $1 != tcp && $1 != udp ]]; then
		"${system}_up" || fail "$system does not start on $n nodes"
		[ "$keyed" = 0 ] || check_cipher "$1"
		have_system=1
	fi
	[ "$have_links" = "$segs $loss" ] || each_node link_set || fail "cannot set the links"
	have_links="$segs $loss"
}

# row SERIES SYSTEM X SIZE [OPTION...]
row() {
	local figures
	[[ $1/$2/$3 =~ $rows ]] || return 0
	[[ $4 -lt 65536 || ($2 != tipc && $2 != udp) ]] || return 0
	[ -z "${LIST-}" ] || { echo "$1/$2/$3" && return; }
	prepare "$2"
	# shellcheck disable=SC2086 # WRAP is a command with its arguments.
	figures=$(${WRAP-} bench_fan -n "$n" -t "$seconds" "${@:5}" "$2" "$4") ||
		fail "$1/$2/$3 has failed"
	echo "$1/$2/$3 $figures" >/dev/ttyS3
}

# by_size SERIES SYSTEM...
by_size() {
	local system size
	for system in "${@:2}"; do
		for size in $sizes; do row "$1" "$system" "$size" "$size"; done
	done
}

# by_load SYSTEM...: at least 200 samples each
by_load() {
	local system rate
	for system; do
		row latency "$system" 300 64 -r 300 -t 0.7
		for rate in 2000 5000 10000 15000 30000 50000; do
			row latency "$system" $rate 64 -r $rate
		done
	done
}

# view_row NAME PATTERN COMMAND...: the time from COMMAND to a view at node 2, in ms
view_row() {
	local at
	at=$(bench_latency at "${@:3}")
	wait_for 5 grep -q "$2" $dir/t2 || fail "no view after $1"
	awk -v t="$at" -v name="$1" -v p="$2" \
		'$0 ~ p { printf "view/total/%s %.1f\n", name, ($1 - t) * 1000; exit }' \
		$dir/t2 >/dev/ttyS3
}

view_rows() {
	local i
	[[ view/total/kill =~ $rows || view/total/cut =~ $rows ]] || return 0
	[ -z "${LIST-}" ] || { printf 'view/total/%s\n' kill cut && return; }
	prepare total
	for i in 1 2 3 4; do
		ip netns exec "n$i" member -g fail -l "$dir/m$i" -t "$dir/t$i" -s &
		pid[$i]=$!
	done
	wait_for 10 grep -q 'view of 4' $dir/t2 || fail "no view of four"
	# Otherwise the shell prints that it was killed.
	disown "${pid[4]}"
	view_row kill 'left .killed' kill -9 "${pid[4]}"
	view_row cut 'left .node down' ip link set v3 down
}

time='real time'
[ -z "${COUNTED:-}" ] || time="$((1 << COUNTED)) ns per instruction"
[ -n "${LIST-}" ] || echo "# Linux $(uname -r), $(nproc) CPU, $time" >/dev/ttyS3

# shellcheck disable=SC2086
by_size size $orders tcp udp
by_load total safe tcp
for system in state tcp; do row state $system 65536 65536 -n 2; done
for groups in 1 4 16 64 256; do row groups total $groups 1000 -g $groups; done
segs=1
by_size nogso total safe tcp
for loss in 0 0.1 1 5; do
	for system in total safe tcp; do row loss $system $loss 1000 -t 0.3; done
done
segs=65535 loss=''
for system in tipc corosync; do
	by_size size $system
	by_load $system
done

keyed=1
by_size key total safe
row keystate state 65536 65536 -n 2
segs=1
by_size keynogso total
segs=65535
by_size key tipc corosync

keyed=0
for n in ${NODES:-3 4 8 16}; do
	row join total "$n" 1000 -j
	# A run has about as many messages at any size.
	each=$(awk "BEGIN { print $seconds * ($n > 8 ? $n / 8 : 1) }")
	for system in total safe tcp udp tipc; do row nodes $system "$n" 1000 -t "$each"; done
done
n=4
view_rows
[ -n "${LIST-}" ] || nodes_down || fail "a namespace is left over"
