#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [NAME...]: run tests sequentially inside the guest; by default api_socket and
# all test scripts. The TAP output of each test is enclosed in "# begin" and "# end"
# lines, which selftests/check.py parses. Fails if any test fails.
# A script is named without its folder.
if [ ! -e /gsock-test-guest ]; then
	echo '1..0 # SKIP this is not a test guest; use make -C selftests run_tests'
	exit 4
fi
shopt -s globstar
status=0
cd "$(dirname "$0")" || exit

# Set $ticks to the non-idle CPU time so far, in units of 10 ms. It measures what a test
# costs under emulation.
read_cpu_ticks() {
	local user nice system irq softirq
	read -r _ user nice system _ _ irq softirq _ </proc/stat
	ticks=$((user + nice + system + irq + softirq))
}

[ $# -gt 0 ] || set -- api_socket **/test_*.sh
for t in "$@"; do
	read_cpu_ticks
	start=$SECONDS before=$ticks rc=0
	echo "# begin $t"
	# With a key of the previous test, gsockctl would refuse plain bearers.
	rm -rf /etc/gsock/keys /tmp/test_key
	# That test may also have reloaded the module.
	gsockctl node set standalone on 2>/dev/null
	case $t in
	*.sh) bash "$PWD"/**/"$t" ;;
	*) "$t" ;;
	esac || rc=$?
	# A test that skips itself exits with 4.
	[[ $rc = 0 || $rc = 4 ]] || status=1
	read_cpu_ticks
	echo "# end $t: status $rc, $((SECONDS - start)) s, busy for $(((ticks - before) / 100)) s"
done
exit $status
