# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# For the stories in which an operator changes or rescues a cluster with Corosync's tools.
poll=1

# operate N COMMAND...: run COMMAND on host N, and print it with its error, if there is one.
operate() {
	local result=CS_OK
	on "$@" >"$tmp/said" 2>&1 || result=$(grep -o 'CS_ERR_[A-Z_]*' "$tmp/said")
	echo "n$*: $result"
}

# reload N ID...: give corosync.conf the nodes with these ids, and have host N reload it.
reload() {
	configure_nodes "${@:2}"
	echo "the file has the nodes ${*:2}"
	operate "$1" corosync-cfgtool -R
}

lose() { power_off "$@" && echo "lost: $*"; }

# links_are COUNT N...: succeed if each host N is connected to COUNT others.
links_are() {
	local i
	for i in "${@:2}"; do
		[ "$(on "$i" corosync-cfgtool -s | grep -cw connected)" = "$1" ] || return
	done
}

# The wait lets Corosync form its ring, and the nodes learn that the others have no quorum.
await_minority() {
	expect wait_for 60 links_are $(($# - 1)) "$@"
	pause 5
}

# quorum_of N...: print whether each host has the quorum, and how many votes it expects.
quorum_of() {
	local i
	for i; do
		on "$i" corosync-quorumtool -s | awk -v host="n$i" '
			/^Quorate:/ { quorate = $2 }
			/^Expected votes:/ { print host ": quorate " quorate ", expects " $3 }'
	done
}

# one_ring N...: wait until just these hosts are in one ring, and print their quorum.
one_ring() {
	expect wait_for 40 ring_is $# "$@"
	settle
	echo "one ring: $*"
	quorum_of "$@"
}

# kernel_quorum true|false N...: on gsock-corosync, wait until the kernel of each host agrees.
kernel_quorum() {
	local i
	[ "$stack" != corosync ] || return 0
	for i in "${@:2}"; do expect wait_for 40 prints "\"quorate\": ?$1" "$i" -j node show; done
}
