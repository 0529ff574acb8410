#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# sandbox.sh TEST [ARGUMENT...]: run a test on a machine that is not a test guest, and leave
# that machine as it was. TEST is the name of a script below this directory, or of a program
# in build/bin. Exits with the status of TEST, or with 4 if this machine cannot run it.
#
# The test gets its own network, mount, PID, IPC and UTS namespaces, and a root directory
# in memory with the layout and the commands of a guest (../vm/vmrun.sh). Thus names such
# as n1, br0 and /etc/gsock/keys mean nothing outside, and all that the test has created
# or started disappears when it ends. Of the host's files it sees only the libraries and
# this tree, read-only.
#
# The sandbox protects against mistakes, not against a malicious test: the test is still
# root. It does not limit memory or processor time either; see needs_guest in lib.sh.
set -u
shopt -s globstar
net=$(cd "$(dirname "$0")" && pwd -P)
top=${net%/selftests/net}

# BusyBox provides all other commands.
required_tools=(bash ip tc flock comm setpriv unshare nsenter)
# Without these, a test cannot load modules, set the clock, reboot, or get real-time priority.
dropped_capabilities=-sys_module,-sys_time,-sys_boot,-sys_rawio,-sys_nice
# The new root is prepared on top of a directory that exists everywhere, and that the
# preparation does not need.
root=/sys

# ---- on the host ----

check_requirements() {
	local tool

	[ $EUID = 0 ] || skip_all 'needs root'
	[ -d /sys/module/gsock ] || skip_all 'the module gsock is not loaded'
	[ -x "$top/build/bin/gsockctl" ] || skip_all 'the tests are not built; run make -C selftests'
	for tool in busybox "${required_tools[@]}"; do
		command -v "$tool" >/dev/null || skip_all "needs the program $tool"
	done
	unshare --mount --net --pid --fork true 2>/dev/null || skip_all 'cannot create namespaces'
}

# ---- in the new namespaces ----

# The mount(8) of util-linux would record each mount in the host's /run.
mount() { busybox mount "$@"; }

# share SOURCE TARGET: make a directory or file of the host visible at TARGET, read-only.
share() {
	if [ -d "$1" ]; then mkdir -p "$root$2"; else : >"$root$2"; fi
	mount -o bind "$1" "$root$2"
	mount -o remount,bind,ro "$1" "$root$2"
}

add_programs() {
	local directory tool program

	for directory in /lib /lib64 /usr/lib /usr/lib64; do
		[ ! -d $directory ] || share $directory $directory
	done
	[ ! -e /etc/ld.so.cache ] || cp /etc/ld.so.cache $root/etc

	share "$(command -v busybox)" /bin/busybox
	busybox chroot $root /bin/busybox --install -s /bin
	for tool in "${required_tools[@]}"; do
		share "$(command -v "$tool")" "/usr/bin/$tool"
	done
	ln -s ../usr/bin/bash $root/bin/bash
	[ ! -x /usr/bin/python3 ] || share /usr/bin/python3 /usr/bin/python3

	share "$top/selftests" /selftests
	share "$top/build" /build
	share "$top/tools/python" /python
	local built=()
	for program in "$top"/build/bin/*; do built+=("${program#"$top"}"); done
	ln -s "${built[@]}" $root/usr/bin
	cp "$top"/tools/examples/*.{sh,flow,py} $root/usr/bin
}

# add_files SCRIPT: copy to /root the files that the line "# check: VMFILES=..." names.
add_files() {
	local file files=
	local pattern="check: .*VMFILES=('([^']*)'|([^[:space:]]*))"

	if [[ -f $1 && $(<"$1") =~ $pattern ]]; then
		files=${BASH_REMATCH[2]}${BASH_REMATCH[3]}
	fi
	for file in $files; do cp -rL "$top/$file" $root/root; done
}

# Of the kernel's settings, only those of the sandbox's own namespaces are writable.
add_kernel_files() {
	local writable

	cp -a /dev/{null,zero,full,random,urandom,tty} $root/dev
	mount -t devpts -o newinstance,ptmxmode=666 devpts $root/dev/pts
	ln -s pts/ptmx /proc/self/fd $root/dev
	ln -s fd/0 $root/dev/stdin
	ln -s fd/1 $root/dev/stdout
	ln -s fd/2 $root/dev/stderr

	mount -t sysfs -o ro sysfs $root/sys
	mount -t proc proc $root/proc
	share $root/proc/sys /proc/sys
	for writable in net kernel/hostname; do
		mount -o bind /proc/sys/$writable $root/proc/sys/$writable
	done
}

# create_root SCRIPT
create_root() {
	mount -t tmpfs -o mode=755 sandbox $root
	mkdir -p $root/{bin,dev/pts,etc,proc,root,run/netns,sys,usr/bin,var/lib}
	mkdir -m 1777 $root/tmp $root/dev/shm
	ln -s ../run $root/var/run
	printf '%s\n' root:x:0:0:root:/root:/bin/sh nobody:x:65534:65534:nobody:/:/bin/sh \
		gsock:x:999:999::/:/bin/false \
		>$root/etc/passwd
	echo root:x:0: >$root/etc/group
	# lib.sh and lib/confined.h look for this file.
	: >$root/gsock-test-sandbox

	add_programs
	add_files "$1"
	add_kernel_files
}

# The first process of the PID namespace. When it exits, the kernel kills all others.
# It does not become the test, because signals treat that process specially.
init() {
	local command=("$@") script=("$net"/**/"$1")
	[[ $1 != *.sh ]] || command=(bash "${script[0]#"$top"}" "${@:2}")

	set -e
	umask 022
	create_root "${script[0]}"

	# A mere chroot(2) would forbid user namespaces, and setns(2) would undo it. Unlike
	# pivot_root(2), moving the mount also works on a host that runs from its initramfs.
	cd $root
	mount -o move . /

	unset TMPDIR LD_PRELOAD PYTHONHOME
	local busybox
	busybox=$(command -v busybox)
	export PATH=/usr/bin:/root:/bin HOME=/root TERM=dumb LC_ALL=C
	export LD_LIBRARY_PATH=/build/lib PYTHONPATH=/python PYTHONDONTWRITEBYTECODE=1
	# shellcheck disable=SC2016 # The inner shell has the arguments.
	exec "$busybox" chroot . /usr/bin/setpriv --bounding-set $dropped_capabilities \
		--inh-caps -all bash -c 'cd /root && ip link set lo up &&
			gsockctl node set standalone on && "$@"; exit' init "${command[@]}"
}

if [[ $$ = 1 && ${1-} = --init ]]; then
	init "${@:2}"
fi

if [ $# = 0 ]; then
	echo "usage: $0 TEST [ARGUMENT...]" >&2
	exit 2
fi
PATH=$PATH:/usr/sbin:/sbin
# shellcheck source=selftests/lib/tap.sh
(. "$net/../lib/tap.sh" && check_requirements) || exit
exec unshare --mount --net --pid --ipc --uts --propagation private --fork --kill-child \
	bash "$net/sandbox.sh" --init "$@"
