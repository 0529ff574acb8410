#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# make demo-pacemaker: prepare and boot the guest, which runs guest/demo.sh.
set -euo pipefail
cd "$(dirname "$0")/../.."
export VMKERNEL=6.12
# shellcheck source=tools/lab/prepare.sh
. tools/lab/prepare.sh
root=build/corosync/debian
tools=(build/corosync/guest/corosync-{cfgtool,cmapctl,cpgtool,quorumtool})

prepare gsockctl gsock-corosync
stage "Downloading Debian's Pacemaker into build/" $root/usr "${tools[@]}"

printf 'Booting the guest. Its three hosts are network namespaces.\n\n'
# The guest runs in virtual time (VMICOUNT), so load on the host causes no timeouts.
exec make -s vm VMTIMEOUT="${VMTIMEOUT:-2400}" VMICOUNT=1 VMSMP=1 VMNAME=demo-pacemaker \
	VMFILES="selftests/corosync/guest $root ${tools[*]}" RUN='bash /root/guest/demo.sh'
