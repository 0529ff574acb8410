#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs tests of the guest, one after the other: run.sh [NAME...]
# Without a name it runs api_socket and all scripts. Prints the TAP of each between
# two marks, which selftests/check.py reads, and fails if one of them has failed.
status=0
cd /selftests/net || exit

# busy: sets $ticks to the time that the processors have worked, in hundredths of a
# second. This is what a test costs the emulator.
read_cpu_ticks() {
	local user nice system irq softirq
	read -r _ user nice system _ _ irq softirq _ </proc/stat
	ticks=$((user + nice + system + irq + softirq))
}

[ $# -gt 0 ] || set -- api_socket test_*.sh
for t in "$@"; do
	read_cpu_ticks
	start=$SECONDS before=$ticks rc=0
	echo "# begin $t"
	case $t in
	*.sh) bash "/selftests/net/$t" ;;
	*) "$t" ;;
	esac || rc=$? status=1
	read_cpu_ticks
	echo "# end $t: status $rc, $((SECONDS - start)) s, busy for $(((ticks - before) / 100)) s"
done
exit $status
