# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The output of Corosync's tools.

# Print a command of host 1 and its output, without dates, ring numbers and process ids.
tool() {
	echo "\$ $*"
	on 1 "$@" 2>&1 | sed -E '/^Date:/d; s/(Ring ID: *[0-9]+)\..*/\1/; s/^\t\t +[0-9]+\t/PID /'
}

# The transcript lists the settings of a plain cluster.
KEYED=0
totem='config_version: 3' expect cluster_up 3
for i in 1 2 3; do expect client $i; done
tool corosync-quorumtool -s
tool corosync-quorumtool -l
tool corosync-cpgtool -n
tool corosync-cpgtool | sort
tool corosync-cfgtool -s
tool corosync-cfgtool -n | sed 's/ mtu: .*//'
tool corosync-cfgtool -a 2
for i in nodelist quorum runtime.members runtime.votequorum totem system; do
	tool corosync-cmapctl $i.
done
tool corosync-cmapctl -g runtime.config.totem.token runtime.config.totem.consensus

totem='config_version: 4' configure 4
tool corosync-cfgtool -R
settle
tool corosync-cmapctl nodelist.node.3 runtime.members.2 config.
tool corosync-cfgtool -k 3
expect wait_for 60 last_is probe1 quorum 'no 1( 2)?'
pause 10
tool corosync-quorumtool -s
tool corosync-cfgtool -H
