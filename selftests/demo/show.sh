# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# For the parts of `make demo` that print commands as if they were typed on the nodes.

fail() {
	echo "demo: FAILED: $*"
	tail -n 5 /tmp/n?.log
	exit 1
}

# show NODE COMMAND...: print a command, and run it. Its output is also in /tmp/output.
show() {
	echo "n$1\$ ${*:2}"
	on_host "$@" | awk 1 | tee /tmp/output
	[ "${PIPESTATUS[0]}" = 0 ] || fail "the command has failed"
}

# start NODE COMMAND...: run a command in the background.
start() { on_host "$@" >>"/tmp/n$1.log" 2>&1 & }

# dies NODE: cut the node off, and kill its processes.
dies() {
	echo "                        ... n$1 dies ..."
	link_cut "$1"
	# shellcheck disable=SC2046 # One word for each process.
	kill -9 $(ip netns pids "n$1")
}
