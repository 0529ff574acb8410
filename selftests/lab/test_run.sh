#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests "gsock-lab run" and the commands inside the lab, on a host whose KVM hangs. Prints TAP.
set -u
# shellcheck source=selftests/lab/common.sh
. "$(dirname "$0")/common.sh"

mkdir bin
cat >bin/qemu-system-x86_64 <<END
#!/bin/bash
[[ \$* != *'-accel kvm'* ]] || exec sleep 1000
exec $(command -v qemu-system-x86_64) "\$@"
END
chmod +x bin/*

# Root runs the lab as an ordinary user, if the machine lets that user work at all. A sandbox
# that is made for root may hide the tree from other users, or deny them /dev/null.
as_user=(setpriv --reuid 65534 --regid 65534 --clear-groups)
user_can_work() {
	"${as_user[@]}" test -x "$top/build/lab/usr/bin/gsockctl" &&
		"${as_user[@]}" sh -c ': <>/dev/null'
}

if [ $UID != 0 ]; then
	as_user=()
elif user_can_work; then
	chown 65534 "$tmp" .
else
	echo '# The lab runs as root, because other users cannot use the tree or /dev/null.'
	as_user=()
fi

run_inside() {
	local status

	echo old >edited
	{ eventually test -e please-edit && echo new >edited; } >/dev/null 2>&1 &
	PATH=$PWD/bin:$PATH GREETING=hello "${as_user[@]}" gsock-lab -n 4 -t 15m -d run.svg \
		run bash "$top/selftests/lab/inside.sh" "it's one word" 2>messages
	status=$?
	kill $! 2>/dev/null
	return "$status"
}

diagram_is_complete() {
	local text
	for text in '>n1 n2 n3 n4<' '>n2 n3 n4<' 'n1 is cut off' 'n1 is healed' 'n2 is slow' \
		'n3 crashes' 'n2 is paused' 'n2 continues' 'n2 respawns'; do
		grep -F "$text" run.svg || return
	done
	# The legend has one dashed line, and each node was suspended.
	[ "$(grep -c dasharray run.svg)" -ge 5 ]
}

runs_on_host() {
	echo 'int main(void) { gsock_family(); }' | cc -include gsock.h -x c - -o probe -lgsock && ./probe
}

explain() { cat messages; }

check 'the lab has the version of the commands' \
	test "$(gsock-lab --version)" = "$(gsockctl --version | sed s/gsockctl/gsock-lab/)"
check 'a wrong option is explained' says 125 'use 1 to 16' gsock-lab -n 0 run true
check 'so is a wrong time' says 125 '"1x" is not a time' gsock-lab -t 1x run true
check 'and a missing seed' says 125 'the seed is missing' gsock-lab --faults run sh x
check 'and a missing time' says 125 '"run" is not a time' gsock-lab --timeout run sh x
check 'a fault needs a lab' says 125 'only inside the lab' gsock-lab cut n1
check 'the prompts need a terminal' says 125 'need a terminal' gsock-lab
check 'a program finds the library on the host' runs_on_host
subtest 'the commands inside the lab' run_inside
check 'the lab emulates, and says why' grep 'emulation.*KVM does not run guests' messages
check 'it reports the end of the boot' grep 'ready after [0-9]* s' messages
check 'new files belong to the user' "${as_user[@]}" test -O please-edit
check 'the diagram has the views, faults and suspensions' diagram_is_complete
finish
