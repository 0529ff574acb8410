# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# The guest side of a cluster of three nodes that spans the two guests of ../../vm/pair.sh.
# The script's arguments are the nodes of this guest. The script sets the detection time
# $detect_ms, and ends with serve_host.
# shellcheck source=selftests/net/lib/chaos.sh
. /selftests/net/lib/chaos.sh
dir=$(mktemp -d)
here=("$@")

# Both guests need the same key. This one is the test vector of packets.rst.
test_key() { echo 52eb32ea; }
mkdir -p /etc/gsock/keys
(umask 077 && echo "gsock-key-1:$(printf %02x {0..31})" >"/etc/gsock/keys/$(test_key).key")

# Create this guest's share of the three nodes, bridged to its network interface.
nodes_here() {
	local i
	bridge_up
	ip link set eth0 master br0 up || return
	for i in "${here[@]}"; do
		link_up "$i" && DETECT_MS=$detect_ms node_config "$i" 3 || return
	done
}

together() { wait_for 60 all_in_view 3 "${here[@]}"; }

# rest FILE WORD: create FILE, which starts the next phase in the members, and wait
# until all have printed WORD (chaos_member.c).
rest() {
	touch "$dir/$1"
	wait_for 90 all_reached "$2"
}

# Send the members' histories to the host.
send_history() {
	members_end
	cat "$dir/errors"
	cat "$dir"/*.log | gzip -c >/dev/ttyS3
	[ ! -s "$dir/errors" ]
}

# Run each line from the host as a command, and end its output with a line "= STATUS".
serve_host() {
	local line

	# The host may pause this guest; the kernel must not report that as a stall.
	echo 300 >/sys/module/rcupdate/parameters/rcu_cpu_stall_timeout
	echo 60 >/proc/sys/kernel/watchdog_thresh

	echo '= 0'
	while IFS= read -r line <&3; do
		eval "$line"
		echo "= $?"
	done 3</dev/ttyS1
}
