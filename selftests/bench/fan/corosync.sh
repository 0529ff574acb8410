# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# For measure.sh: a daemon for libcpg on each node. The system is gsock-corosync, corosync,
# which uses kronosnet, or corosync-udp, which uses IP multicast and cannot encrypt.

# cpg_conf SYSTEM: both daemons read the same file. A large window makes kronosnet slightly
# faster, but IP multicast slower.
cpg_conf() {
	local cipher=none hash=none transport=knet window=300 burst=170
	[ "$keyed" = 0 ] || cipher=aes128 hash=md5
	[ "$1" != corosync-udp ] || transport=udp window=50 burst=17
	cat <<-END
		totem {
			version: 2
			cluster_name: bench
			transport: $transport
			crypto_model: openssl
			crypto_cipher: $cipher
			crypto_hash: $hash
			keyfile: $dir/authkey
			window_size: $window
			max_messages: $burst
		}
		system {
			sched_rr: no
			priority: 0
		}
		logging {
			to_stderr: yes
			to_syslog: no
		}
		quorum {
			provider: corosync_votequorum
		}
		nodelist {
	END
	each_node cpg_node
	echo '}'
}
cpg_node() { printf 'node {\nnodeid: %s\nring0_addr: 10.0.0.%s\n}\n' "$1" "$1"; }

# cpg_start COMMAND N: each daemon needs its own state and its own lock file.
cpg_start() {
	LD_LIBRARY_PATH=/root ip netns exec "n$2" unshare -m sh -c "
		for d in /var/lib/corosync /var/run; do mount -t tmpfs none \$d; done
		exec $1 -c $dir/corosync.conf" >"$dir/daemon$2" 2>&1 &
	pid[daemon$2]=$!
}

# cpg_ready SYSTEM N: until its path MTU discovery ends, kronosnet sends small packets.
cpg_ready() {
	grep -qE "Members\[$n\]|ring [0-9a-f.]+ has $n " "$dir/daemon$2" || return
	[ "$1" != corosync ] ||
		grep -q 'Global data MTU changed to: 1[0-9][0-9][0-9]' "$dir/daemon$2"
}

# cpg_up SYSTEM
cpg_up() {
	local command='corosync -f'
	[ "$1" != gsock-corosync ] || command=$1

	head -c 256 /dev/urandom >"$dir/authkey"
	cpg_conf "$1" >"$dir/corosync.conf"
	mkdir -p /var/lib/corosync /usr/lib/x86_64-linux-gnu
	ln -sfn /root /usr/lib/x86_64-linux-gnu/kronosnet

	each_node cpg_start "$command"
	wait_for 60 each_node cpg_ready "$1" && return
	tail "$dir/daemon1" >&2
	return 1
}

# memory_row SYSTEM: the resident set of a daemon, and its peak after messages of 100 kB.
# No other row may have used the daemon before.
memory_row() {
	local idle
	selected "memory/$1/$n" || return 0
	prepare "$1"

	idle=$(daemon_megabytes VmRSS)
	run_fan cpg 100000
	record "memory/$1/$n" "$figures idle_mb=$idle peak_mb=$(daemon_megabytes VmHWM)"
}
daemon_megabytes() {
	awk -v field="$1:" '$1 == field { print $2 * 1024 / 1e6 }' "/proc/${pid[daemon1]}/status"
}

# kill_row SYSTEM
kill_row() {
	selected "kill/$1/$n" || return 0
	prepare "$1"
	# Otherwise the shell prints that it was killed.
	disown "${pid[daemon$n]}"
	row kill "$1" "$n" 64 -k "${pid[daemon$n]}"
	have_nodes=''
}
