#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# make demo: three nodes in one guest. A lock and a store survive the death of a node
# (toolkit_guest.sh), a late joiner receives a group's state (state_guest.sh), and three
# files are sent at once, through a crash and a partition (demo_guest.sh).
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=selftests/demo/prepare.sh
. selftests/demo/prepare.sh
texts=build/demo

prepare gsock gsockctl map member

# Three files of real text, of some 10,000 lines each.
awk 'NR <= 10000' kmod/docs/*.rst kmod/docs/*.7 >$texts/manual.txt
awk 'NR <= 10000' kmod/engine/*/*.c >$texts/engine.txt
awk 'NR <= 10000' libgsock/*/*/*.c >$texts/library.txt

printf 'Booting the guest. Its three nodes are network namespaces.\n\n'
# The guest runs in virtual time (VMICOUNT), so load on the host causes no timeouts.
exec make -s vm VMTIMEOUT="${VMTIMEOUT:-900}" VMICOUNT=2 VMSMP=1 VMNAME=demo \
	RUN='export POLL_MS=100
		bash toolkit_guest.sh && echo && bash state_guest.sh && echo && bash demo_guest.sh' \
	VMFILES="$(echo selftests/demo/{toolkit_guest,state_guest,demo_guest,show}.sh \
		$texts/{manual,engine,library}.txt)"
