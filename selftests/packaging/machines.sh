#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Debian 12 machines under QEMU, with systemd and with the packages of build/deb installed
# but not configured. Machine N, from 1 to 9, is a clone of one disk image. It has the host
# name nN, a firmware id of its own, the address 192.0.2.N on eth0, and 198.51.100.N (nN-b) on
# a second link, eth1. root can use ssh between all machines. eth2 is the way in from the host.
#
#	update [PACKAGE...]	build the image, or install the current packages in it, and
#				these of Debian; existing machines keep their old image
#	up [COUNT]		start the machines 1 to COUNT; the default is 3
#	run N [COMMAND...]	run a command as root, or a shell
#	put N FILE... DIR	copy files to a machine
#	reboot N...		reboot cleanly
#	poweroff N...		cut the power
#	start N...		switch on; a new machine gets a fresh disk
#	wipe N...		cut the power, and discard the disk
#	clone FROM TO		replace the disk of TO by a copy; both must be off
#	rename N NAME		change the host name, from the next start on
#	pause N..., resume N...	stop the emulator, and let it continue
#	link N down|up [DEVICE]	unplug or plug the cable of eth0, or of eth1
#	status			list the machines, and the CPU time that each has used
#	down			wipe all machines
#
# up, reboot and start return when the machines accept commands. CLUSTER=NAME selects
# another set of machines, with links of its own. The console of a machine is in
# build/machines/clusters/NAME/N.console. DEBS=DIR gives update other packages than those of
# build/deb. SUITE=trixie selects an image of Debian 13, for which update builds the packages
# on that release.
set -euo pipefail
shopt -s nullglob
caller=$PWD self=$(realpath "$0")
cd "${self%/*}/../.."
suite=${SUITE:-bookworm}
top=build/machines/$suite
dir=build/machines/clusters/${CLUSTER:-default}
root=$PWD/$top/root
# shellcheck source=selftests/packaging/root.sh
. selftests/packaging/root.sh

die() {
	echo "machines.sh: $*" >&2
	exit 1
}

# ---- the image ----

# What an operator expects on a server. There is no udev and no D-Bus, to boot quickly.
install_system() {
	fresh_root
	echo 'man-db man-db/auto-update boolean false' | in_root debconf-set-selections
	add_kernel systemd-sysv openssh-server iproute2 iputils-ping nftables tcpdump strace \
		curl procps less man-db jq prometheus-node-exporter nginx
	touch "$top/root.stamp"
}

configure_system() {
	local n
	cp -r selftests/packaging/machine/. "$root"
	{
		echo '127.0.0.1 localhost'
		for n in {1..9}; do printf '192.0.2.%s n%s\n198.51.100.%s n%s-b\n' "$n"{,,,}; done
	} >"$root/etc/hosts"
	# The kernel's command line has the host name. Each machine draws its own ID.
	rm -f "$root/etc/hostname"
	: >"$root/etc/machine-id"
	install -d -m 700 "$root/root/.ssh"
	[ -e "$root/root/.ssh/id_ed25519" ] ||
		ssh-keygen -q -t ed25519 -N '' -C machines -f "$root/root/.ssh/id_ed25519"
	cp "$root/root/.ssh/id_ed25519.pub" "$root/root/.ssh/authorized_keys"
	in_root systemctl -q enable network.service
	for n in prometheus-node-exporter nginx corosync pacemaker; do
		[ ! -e "$root/lib/systemd/system/$n.service" ] || in_root systemctl -q disable $n.service
	done
	in_root systemctl -q mask getty.target {apt-daily{,-upgrade},dpkg-db-backup}.timer \
		{e2scrub_all,fstrim,man-db,systemd-tmpfiles-clean}.timer \
		{e2scrub_reap,ldconfig,systemd-{pstore,update-utmp{,-runlevel}}}.service \
		modprobe@.service {dev-hugepages,dev-mqueue,sys-fs-fuse-connections}.mount \
		sys-kernel-config.mount proc-sys-fs-binfmt_misc.automount systemd-binfmt.service
}

# build_packages DIR: run `make deb` on $suite. That has a root of its own, or the machines would
# have libraries on which our packages forget to depend.
build_packages() {
	local root=$PWD/$top/builder sources=/root/gsock

	if [ ! -e "$root.stamp" ]; then
		fresh_root
		add ccache gcc libc6-dev
		touch "$root.stamp"
	fi
	rm -rf "$root$sources" "$1"
	mkdir "$root$sources"
	tools/packaging/dist.sh gsock "$(stat -c %Y CHANGELOG.md)" | tar -xz -C "$root/root"
	in_root make -C $sources deb
	mv "$root$sources/build/deb" "$1"
}

update() {
	local debs from=${DEBS:-build/deb} new=$top/image.new

	mkdir -p "$top"
	exec 8>"$top/lock"
	flock 8
	if [[ $suite != bookworm && -z ${DEBS-} ]]; then
		from=$top/deb
		build_packages "$from"
	fi
	debs=("$from"/*.deb)
	[ ${#debs[@]} -gt 0 ] || die "$from has no packages; run \`make deb\`"

	[ -e "$top/root.stamp" ] || install_system
	# Yield a first installation, even if the last one has failed.
	in_root dpkg --purge gsock-experimental gsock-tools gsock-dkms
	in_root dpkg --configure -a
	[ $# = 0 ] || add "$@"
	add_debs "${debs[@]}"
	in_root apt-get clean
	configure_system

	rm -rf "$new" && mkdir "$new"
	cp "$root"/boot/vmlinuz-* "$new/kernel"
	cp "$root/root/.ssh/id_ed25519" "$new/key"
	mkfs.ext4 -q -E lazy_itable_init=0 -d "$root" "$new/disk" 4G
	rm -rf "$top/image" && mv "$new" "$top/image"
}

# ---- machines ----

# port N: that of machine N for ssh. Ports 10 and 11 are the links.
port() { echo $(($(cat "$dir/port") + $1)); }

# pid N: print the process of a running machine. Its ID may have been reused.
pid() {
	local pid
	pid=$(cat "$dir/$1.pid" 2>/dev/null) &&
		grep -qsF "$dir/$1.disk" "/proc/$pid/cmdline" && echo "$pid"
}
running() { pid "$1" >/dev/null || die "n$1 is off; use \`start $1\`"; }

# One connection serves all commands, because a key exchange is slow under emulation.
run() {
	running "$1"
	ssh -F /dev/null -i "$dir/$1.image/key" -p "$(port "$1")" -o BatchMode=yes \
		-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
		-o ControlMaster=auto -o ControlPath="$dir/$1.ssh" -o ControlPersist=yes \
		-o ConnectTimeout=60 root@127.0.0.1 "${@:2}"
}

disconnect() {
	ssh -F /dev/null -S "$dir/$1.ssh" -O exit 127.0.0.1 2>/dev/null || rm -f "$dir/$1.ssh"
}

put() {
	local f
	for f in "${@:2:$#-2}"; do
		(cd "$caller" && tar -c -C "$(dirname "$f")" "$(basename "$f")") |
			run "$1" "mkdir -p '${!#}' && tar -x -C '${!#}'"
	done
}

# The number of boots in which sshd has started; see machine/etc/systemd/system.
boots() { grep -c 'machine: ready' "$dir/$1.console" || true; }

# await N BOOTS: wait until machine N has booted more often than that.
await() {
	local end=$((SECONDS + 900))
	until [ "$(boots "$1")" -gt "$2" ] && run "$1" true </dev/null; do
		running "$1"
		[ $SECONDS -lt $end ] || die "n$1 does not boot; see $dir/$1.console"
		sleep 1
	done
}

# A machine keeps a link to its image, which `update` may replace.
create() {
	[ -d "$top/image" ] || die "there is no image; run \`make deb\`, and then \`$0 update\`"
	mkdir -p "$dir"
	[ -e "$dir/port" ] || echo $((10000 + RANDOM % 1000 * 20)) >"$dir/port"
	cp -alT "$top/image" "$dir/$1.image"
	qemu-img create -q -f qcow2 -F raw -b "$1.image/disk" "$dir/$1.disk"
}

clone() {
	[ -e "$dir/$1.disk" ] || die "n$1 has no disk; use \`start $1\`"
	if pid "$1" >/dev/null || pid "$2" >/dev/null; then
		die "a machine is running; use \`poweroff $1 $2\`"
	fi

	rm -rf "$dir/$2".{image,disk}
	cp -alT "$dir/$1.image" "$dir/$2.image"
	cp "$dir/$1.disk" "$dir/$2.disk"
	qemu-img rebase -u -F raw -b "$2.image/disk" "$dir/$2.disk"
}

# The kernel has NVMe and ext4 built in, so it needs no initial RAM disk. vm/vmrun.sh
# explains the other parameters.
start_qemu() {
	local n=$1 name=n$1 links=() i
	[ -e "$dir/$n.disk" ] || create "$n"
	[ ! -e "$dir/$n.name" ] || name=$(<"$dir/$n.name")
	for i in 0 1; do
		links+=(-netdev "socket,id=link$i,mcast=239.255.70.18:$(port 1$i),localaddr=127.0.0.1"
			-device "virtio-net-pci,id=eth$i,netdev=link$i,mac=52:54:00:00:0$i:0$n,romfile=")
	done
	rm -f "$dir/$n".{qmp.in,ssh}
	mkfifo "$dir/$n.qmp.in"
	: >"$dir/$n.qmp.out"
	: >"$dir/$n.console"
	# QEMU 7.2 can corrupt the flags after a failed CMPXCHG16B, which panics the guest.
	qemu-system-x86_64 -nodefaults -accel tcg -cpu Nehalem,-cx16 -m 1G -display none \
		-uuid "6d2f41c8-93ab-4e57-b0d4-5a7e19c3f80$n" \
		-drive "file=$dir/$n.disk,if=none,id=disk,cache=unsafe" \
		-device nvme,drive=disk,serial=disk "${links[@]}" \
		-netdev "user,id=host,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:$(port "$n")-:22" \
		-device virtio-net-pci,netdev=host,romfile= \
		-serial "file:$dir/$n.console" -qmp "pipe:$dir/$n.qmp" -pidfile "$dir/$n.pid" \
		-kernel "$dir/$n.image/kernel" -append "root=/dev/nvme0n1 rootwait rw console=ttyS0 \
quiet systemd.hostname=$name systemd.setenv=MACHINE=$n mitigations=off nokaslr norandmaps \
init_on_alloc=0 cryptomgr.notests no_timer_check" -daemonize 8>&-
	echo '{"execute": "qmp_capabilities"}' >"$dir/$n.qmp.in"
}

start() {
	local n
	for n; do pid "$n" >/dev/null || start_qemu "$n"; done
	for n; do await "$n" 0; done
}

reboot() {
	local n before=()
	for n; do
		before[n]=$(boots "$n")
		# As with reboot(8), no later job may cancel this one. The connection may end before the
		# command does.
		run "$n" systemctl start --no-block --job-mode replace-irreversibly reboot.target \
			</dev/null || [ $? = 255 ]
		disconnect "$n"
	done
	for n; do await "$n" "${before[n]}"; done
}

poweroff() {
	local n pids=() end=$((SECONDS + 60))
	for n; do if pid "$n" >/dev/null; then pids+=("$(pid "$n")"); fi; done
	[ ${#pids[@]} = 0 ] || kill -KILL "${pids[@]}"
	for n in "${pids[@]}"; do
		# The last thread to exit releases the disk.
		while grep -qs '^Threads:.\([2-9]\|1[0-9]\)' "/proc/$n/status" ||
			grep -qs '^State:.[^Z]' "/proc/$n/status"; do
			[ $SECONDS -lt $end ] || die "the emulator with the process ID $n does not exit"
			sleep 0.1
		done
	done
	for n; do disconnect "$n"; done
}

wipe() {
	local n
	poweroff "$@"
	for n; do rm -rf "$dir/$n".*; done
}

signal() {
	local n
	for n in "${@:2}"; do running "$n" && kill "-$1" "$(pid "$n")"; done
}

link() {
	local up=true
	[[ $2 = @(down|up) && ${3:-eth0} = eth[01] ]] || usage
	[ "$2" = up ] || up=false
	running "$1"
	printf '{"execute": "set_link", "arguments": {"name": "%s", "up": %s}}\n' \
		"${3:-eth0}" $up >"$dir/$1.qmp.in"
}

status() {
	local n pid
	for n in {1..9}; do
		if pid=$(pid "$n"); then
			ps -o s=,times= "$pid" | awk -v n="$n" '{ printf "n%d %s, %d s of CPU time\n",
				n, $1 == "T" ? "paused" : "running", $2 }'
		elif [ -e "$dir/$n.disk" ]; then
			echo "n$n off"
		fi
	done
}

usage() {
	sed -n '3,/^set /s/^# \?//p' "$self" >&2
	exit 2
}

# numbers WORD...: each word is the number of a machine.
numbers() { [[ "$* " =~ ^([1-9]\ )+$ ]] || usage; }

verb=${1-}
shift || usage
case $verb in
update | status) "$verb" "$@" ;;
up) numbers "${1:-3}" && mapfile -t all < <(seq "${1:-3}") && start "${all[@]}" ;;
run) numbers "${1-}" && run "$@" ;;
put | link)
	[ $# -ge 3 ] || [[ $verb = link && $# = 2 ]] || usage
	numbers "$1" && "$verb" "$@"
	;;
reboot | poweroff | start | wipe) numbers "$@" && "$verb" "$@" ;;
clone) { [ $# = 2 ] && [ "$1" != "$2" ] || usage; } && numbers "$@" && clone "$@" ;;
rename) { [ $# = 2 ] || usage; } && numbers "$1" && echo "$2" >"$dir/$1.name" ;;
pause) numbers "$@" && signal STOP "$@" ;;
resume) numbers "$@" && signal CONT "$@" ;;
down) wipe {1..9} && rm -rf "$dir" ;;
*) usage ;;
esac
