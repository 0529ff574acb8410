#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# machine.sh DIRECTORY GROUP: boots the lab's guest, and exits with the status of its command.
# DIRECTORY has the settings from gsock-lab, and GROUP is the group to draw, or empty. The
# kernel, its initramfs and QEMU's command line are those of the selftests (vmrun.sh).
# shellcheck disable=SC2154 # The settings assign these variables.
set -u

readonly LAB_FAILED=125
readonly PROBE_SECONDS=8
readonly PROGRESS_SECONDS=10
# The time that a guest may take besides that of its command, on a very busy host.
readonly BOOT_SECONDS=300

tmp=$1 group=$2
# shellcheck source=/dev/null
. "$tmp/settings"
# The guest writes the line "ready", later the kernel's trace, and then "done STATUS".
report=$tmp/lab.out

say() { echo "gsock-lab: $*" >&2; }

clean_up() {
	trap '' TERM
	kill 0
	wait
	# Each process has inherited the lock, so it is free when the last of them has ended.
	exec 9<&-
	flock -w 10 "$tmp" true
	rm -rf "$tmp"
}

# Succeed if KVM boots the kernel up to its search for a root file system. Otherwise print the
# reason. In some virtual machines, /dev/kvm exists but its guests hang.
probe_kvm() {
	timeout --foreground -s KILL $PROBE_SECONDS qemu-system-x86_64 -accel kvm -cpu max -smp 2 \
		-m 256M -nodefaults -display none -no-reboot -serial stdio \
		-kernel "$top/build/kernels/$VMKERNEL/vmlinuz" \
		-append 'console=ttyS0 quiet panic=-1' </dev/null >"$tmp/probe" 2>&1
	! grep -q 'Unable to mount root' "$tmp/probe" || return 0

	case $(<"$tmp/probe") in
	*'access KVM'*'Permission denied'*) echo 'KVM is only for users with access to /dev/kvm' ;;
	*'access KVM'*) echo 'this machine has no KVM' ;;
	*) echo 'KVM does not run guests on this machine' ;;
	esac
	return 1
}

choose_accelerator() {
	local reason='you have asked for it'

	if ! $emulate && reason=$(probe_kvm); then
		say 'booting with KVM'
		export VMKVM=1 VMCPU=max
		return
	fi

	say "using emulation, since $reason"
	say 'booting, which takes about half a minute, or longer on a busy machine'

	# While the guest is busy, its clock counts instructions. So the nodes do not take a slow
	# emulator for each other's failure.
	export VMICOUNT=2 VMSLEEP=on VMSMP=1
}

# share TAG DIRECTORY OPTION...: serve a directory, in which the guest's root acts as this user.
share() {
	local usr=$top/build/lab/virtiofsd/usr all_ids=4294967295 gid
	local libraries=$usr/lib/x86_64-linux-gnu
	gid=$(id -g)

	# Its sandbox would need user namespaces, which many containers forbid. Run by root, it would
	# insist on CAP_MKNOD, which Podman withholds.
	"$libraries/ld-linux-x86-64.so.2" --library-path "$libraries" "$usr/libexec/virtiofsd" \
		--socket-path "$tmp/$1" --shared-dir "$2" --sandbox none --no-announce-submounts \
		--translate-uid "squash-guest:0:$UID:$all_ids" --translate-uid "host:$UID:0:1" \
		--translate-gid "squash-guest:0:$gid:$all_ids" --translate-gid "host:$gid:0:1" \
		--modcaps=-mknod --rlimit-nofile "$(ulimit -Hn)" "${@:3}" >"$tmp/$1.log" 2>&1 &

	until [ -S "$tmp/$1" ]; do
		if ! kill -0 $! 2>/dev/null; then
			say "virtiofsd cannot share $2: $(<"$tmp/$1.log")"
			exit $LAB_FAILED
		fi
		sleep 0.05
	done
}

# Report the progress of the boot until the cluster has formed.
wait_for_boot() {
	local reported=$SECONDS

	until [ -s "$report" ]; do
		if ((SECONDS >= reported + PROGRESS_SECONDS)); then
			say "still booting after $SECONDS s"
			reported=$SECONDS
		fi
		sleep 0.5
	done
}

# Print a line when the command may begin, so that its output does not mix with our messages.
# Print another when its time is up. The guest then ends the command itself, so that the output
# and the diagram are complete.
time_command() {
	wait_for_boot
	say "the cluster is ready after $SECONDS s"
	echo

	[ "$timeout" != 0 ] || return 0
	sleep "$timeout" && echo
}

boot() {
	local limit=0 status
	[ "$timeout" = 0 ] || limit=$((timeout + BOOT_SECONDS))

	TMPDIR=$tmp VMDIR=$tmp VMNAME=lab VMIN=/dev/stdin VMTIMEOUT=$limit VMMEM=$memory \
		VMSHARES="$tmp/host $tmp/work" VMMODULES=overlay VMPROGRAMS=gsockctl \
		VMSTANDALONE=0 VMUNLOAD=0 VMFILES="$top/tools/lab/guest $tmp/settings $tmp/environment" \
		RUN='exec /bin/unshare -m bash guest/mount.sh' "$top/selftests/vm/vmrun.sh" \
		<&0 2>"$tmp/errors" &
	wait $!
	status=$?

	# Ctrl-C does not get here, which hides QEMU's complaints about the end of its file servers.
	cat "$tmp/errors" >&2
	return $status
}

draw() {
	/usr/bin/python3 "$top/tools/lab/events.py" "$group" <"$report" >"$tmp/events" &&
		/usr/bin/python3 "$top/tools/lab/diagram.py" "$tmp/events" >"$diagram"
}

exec 9<"$tmp"
flock 9
trap clean_up EXIT
trap 'exit $LAB_FAILED' TERM

choose_accelerator
# Without the cache, each start of a program would read and translate its libraries again.
share host / --readonly --cache always
share work "$workdir" --cache auto

if [ -n "$terminal" ]; then
	wait_for_boot &
	boot
else
	boot < <(time_command)
fi || {
	grep -h ERROR "$tmp"/{host,work}.log >&2
	say 'the guest has failed'
	exit $LAB_FAILED
}

status=$(sed -n 's/^done //p' "$report")
if [ -n "$diagram" ] && ! draw && [ "$status" = 0 ]; then
	exit $LAB_FAILED
fi
exit "${status:-$LAB_FAILED}"
