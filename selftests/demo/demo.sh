#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# make demo: three nodes in one guest. A lock and a store survive the death of a node
# (toolkit_guest.sh); then three files are sent at once (demo_guest.sh).
set -euo pipefail
cd "$(dirname "$0")/../.."
texts=build/demo
mkdir -p $texts
linux=build/linux

# Three files of real text, of some 10,000 lines each.
find /usr/share/common-licenses $linux/LICENSES -type f -print0 | sort -z |
	xargs -0 cat >$texts/licences.txt
cat $linux/Documentation/admin-guide/{kernel-parameters.txt,cgroup-v2.rst} \
	>$texts/kernel.txt
cat $linux/Documentation/{virt/kvm/api.rst,networking/ip-sysctl.rst} \
	>$texts/kvm.txt

# The guest runs in virtual time (VMICOUNT), so load on the host causes no timeouts.
exec make -s vm VMTESTS='build/bin/member build/guest/gsock build/guest/gsockctl' \
	RUN='POLL_MS=100 bash /root/toolkit_guest.sh && echo && bash /root/demo_guest.sh' \
	VMTIMEOUT="${VMTIMEOUT:-900}" VMICOUNT=2 VMSMP=1 VMNAME=demo \
	VMFILES="$(echo selftests/demo/{toolkit,demo}_guest.sh $texts/{licences,kernel,kvm}.txt)"
