#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Boots a kernel under QEMU and runs $RUN in it as root. tools/docs/testing.rst
# describes the VM* variables. Prints the command's output and exits with its status,
# or with 124 on a timeout, or with 92 if the kernel log has an error. What the command
# writes to /dev/ttyS3 is saved in build/vm/NAME.out.
#
# Guests are emulated (TCG), because on some machines /dev/kvm exists but guests hang. Only
# gsock-lab sets VMKVM=1, after a probe.
set -euo pipefail
PATH+=:/usr/sbin:/sbin

top=$(cd "$(dirname "$0")/../.." && pwd)
ver=${VMKERNEL:-6.12}
name=${VMNAME:-vm-$ver}
build=$top/build
kdir=$build/kernels/$ver
vmdir=${VMDIR:-$build/vm}
mkdir -p "$vmdir"
release=$(cat "$kdir/release")
base=$vmdir/base-$ver.cpio
modules="veth bridge dummy vrf sch_netem sch_tbf sch_ingress cls_flower cls_u32
	act_gact udp_tunnel ip6_udp_tunnel libchacha20poly1305 tipc virtio_pci virtio_net
	virtio_blk"
# The host's programs do not run in the arm64 guest, which has static ones instead.
bin=$build/bin
[ "$ver" != arm64 ] || bin=$build/arm64/bin

boot_date=2026-01-01T00:00:00
seed=${VMSEED:-1}
if [[ ! $seed =~ ^(0|[1-9][0-9]{0,9})$ ]]; then
	echo "vm: VMSEED=$seed is invalid: use a decimal number of at most ten digits" >&2
	exit 2
fi

# put FILE ROOT [DIR]: copies a program and the libraries it needs.
put() {
	local f=$1 root=$2 to=${3:-usr/bin}
	mkdir -p "$root/$to"
	cp -L "$f" "$root/$to/"
	put_libraries "$root" "$f"
}

# put_libraries ROOT PROGRAM...
put_libraries() {
	local root=$1 l
	shift
	while read -r l; do
		[ -e "$root$l" ] && continue
		mkdir -p "$root$(dirname "$l")"
		cp -L "$l" "$root$l"

		# A guest has no ld.so.cache, so it searches only the standard directories.
		[[ $l == /lib* || $l == /usr/lib* ]] && continue
		mkdir -p "$root/usr/lib"
		ln -sf "$l" "$root/usr/lib/"
	done < <(LD_LIBRARY_PATH=$build/lib ldd "$@" 2>/dev/null | grep -v ':$' |
		grep -o '/[^ ]*' | grep -v "^$build" || true)
}

# Do not compress: decompression takes seconds under emulation.
# Times, inode numbers and the order of files would change the timing of the boot, which the
# kernel mixes into its random numbers. Python checks its bytecode against the sources' times.
pack() {
	find "$1" ! -path '*/lib/python3*.py' -exec touch -h -d "$boot_date UTC" {} +
	(cd "$1" && find . -print0 | LC_ALL=C sort -z | cpio -0 -o -H newc --reproducible --quiet)
}

put_tools() {
	local root=$1 p
	if [ "$ver" = arm64 ]; then
		cp "$kdir/guest/usr/bin/busybox" "$root/bin/"
		install -D "$kdir/guest/usr/bin/bash-static" "$root/usr/bin/bash"
		cp "$kdir/guest/usr/bin/ip" "$root/usr/bin/"
		cp -a "$kdir"/guest/usr/lib/aarch64-linux-gnu/*.so* "$root/lib/"
		return
	fi
	cp "$build/guest/busybox" "$root/bin/"
	install -D "$build/guest/bash" "$root/usr/bin/bash"
	for p in ip tc tipc flock comm; do
		put "$(command -v $p)" "$root"
	done
	# Tools for tests of privileges and priorities, if the host has them.
	for p in setpriv unshare nsenter chrt; do
		if command -v $p >/dev/null; then put "$(command -v $p)" "$root"; fi
	done
}

# put_modules ROOT NAMES: copies kernel modules, and lists them for init to load.
put_modules() {
	local root=$1 p
	for p in $2; do
		modprobe -d "$kdir" -S "$release" -D "$p" 2>/dev/null |
			awk '/^insmod/{print $2}' || true
	done | awk '!s[$0]++' | sed "s,^$kdir,," >"$root/mods"
	while read -r p; do
		mkdir -p "$root$(dirname "$p")"
		cp "$kdir$p" "$root$p"
		[[ $p != *.xz ]] || xz -d "$root$p"
		# Checking type information and signatures takes a third of a boot. objcopy
		# drops both, if it knows the architecture. FIPS mode demands the signatures.
		[[ ${VMAPPEND:-} != *fips=1* ]] || continue
		objcopy --remove-section=.BTF "$root${p%.xz}" 2>/dev/null || true
	done <"$root/mods"
	sed -i 's/\.xz$//' "$root/mods"
}

make_base() {
	local root
	root=$(mktemp -d)
	mkdir -p "$root"/{bin,sbin,dev,proc,sys,tmp,run,root,etc,var,lib64,lib}
	put_tools "$root"
	ln -s ../usr/bin/bash "$root/bin/bash"
	echo 'root:x:0:0:root:/root:/bin/sh' >"$root/etc/passwd"
	echo 'nobody:x:65534:65534:nobody:/:/bin/sh' >>"$root/etc/passwd"
	echo 'gsock:x:999:999::/:/bin/false' >>"$root/etc/passwd"
	echo 'root:x:0:' >"$root/etc/group"
	put_modules "$root" "$modules"
	cp "$top/selftests/vm/init" "$root/init"
	chmod 755 "$root/init"
	pack "$root" >"$base.$$"
	mv "$base.$$" "$base"
	rm -rf "$root"
}

# Create the part of the initramfs that changes: the build results and the command.
make_overlay() {
	local root=$1 f programs dirs
	mkdir -p "$root"/{lib,root,usr/bin,usr/lib}
	[ "${VMLOAD:-1}" = 0 ] || cp "$build/$ver/gsock.ko" "$root/lib/gsock.ko"
	if [ -d "$bin" ]; then
		# shellcheck disable=SC2086 # The patterns are to be expanded.
		mapfile -t programs < <(cd "$bin" && realpath -s ${VMPROGRAMS:-*})
		cp -L "${programs[@]}" "$root/usr/bin/"
		put_libraries "$root" "${programs[@]}"
	fi
	cp "$top"/tools/examples/*.{sh,flow} "$root/usr/bin/"
	[ -z "${VMMODULES:-}" ] || put_modules "$root" "$modules $VMMODULES"
	[ -z "$late_smp" ] || cp "$build/$ver/int3/stale_int3.ko" "$root/lib/"
	# Prefer the static builds of the commands, unless they are out of date.
	for f in gsockctl:tools,lib gsock{,-experimental}:tools,lib,kit,gsock; do
		[[ $ver != arm64 && -e $root/usr/bin/${f%:*} && -e $build/guest/${f%:*} ]] || continue
		IFS=, read -ra dirs <<<"${f#*:}"
		[ -n "$(cd "$build/obj" && find "${dirs[@]}" -newer "$build/guest/${f%:*}")" ] ||
			cp "$build/guest/${f%:*}" "$root/usr/bin/"
	done
	if compgen -G "$build/lib/*.so*" >/dev/null; then
		mkdir -p "$root/lib/x86_64-linux-gnu"
		cp -a "$build"/lib/*.so* "$root/lib/x86_64-linux-gnu/"
	fi
	if [ -d "$top/selftests/net" ]; then
		mkdir -p "$root/selftests"
		cp -r "$top/selftests/net" "$root/selftests/"
		install -D -m 644 "$top/selftests/lib/tap.sh" "$root/selftests/lib/tap.sh"
	fi
	for f in ${VMFILES:-}; do
		cp -rL "$f" "$root/root/"
		if [ -f "$f" ] && [ -x "$f" ]; then put "$f" "$root" root; fi
	done
	[ -n "$icount" ] || cp "$top/selftests/vm/watchdog.sh" "$root/"
	if [ "${VMPYTHON:-0}" = 1 ]; then put_python "$root"; fi
	printf 'VMLOAD=%s\nVMUNLOAD=%s\nVMPARAM="%s"\n' "${VMLOAD:-1}" \
		"${VMUNLOAD:-1}" "${VMPARAM:-}" >"$root/vm.conf"
	echo "VMSTANDALONE=${VMSTANDALONE:-1}" >>"$root/vm.conf"
	echo "VMSEED=$seed" >>"$root/vm.conf"
	printf '%s\n' "${RUN:?RUN is the command to run}" >"$root/run.sh"
}

put_python() {
	local root=$1 lib f
	put /usr/bin/python3 "$root"
	# For pthread_exit(3), with which Python ends a daemon thread at exit.
	put /lib/x86_64-linux-gnu/libgcc_s.so.1 "$root" lib/x86_64-linux-gnu
	# The module gsock loads our libraries, even those that no program of this guest uses.
	put_libraries "$root" "$build"/lib/*.so
	lib=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
	mkdir -p "$root$lib"
	# Compiling these modules takes ten seconds under emulation. The host's bytecode is
	# valid only if the sources keep their times.
	cp -r --preserve=timestamps "$lib"/*.py "$lib"/{asyncio,concurrent,logging} \
		"$lib"/{collections,encodings,json,re,importlib,ctypes} \
		"$top/tools/python/gsock" "$root$lib/"
	[ ! -d "$lib/__pycache__" ] || cp -r "$lib/__pycache__" "$root$lib/"
	/usr/bin/python3 -m compileall -q -s "$root" -p / "$root$lib/gsock"
	cp "$top"/tools/examples/*.py "$root/usr/bin/"
	mkdir -p "$root$lib/lib-dynload"
	for f in "$lib"/lib-dynload/{_ctypes,_contextvars,_json,_struct,_socket,select,array,math}*; do
		if [ -e "$f" ]; then put "$f" "$root" "${lib#/}/lib-dynload"; fi
	done
}

# without_pauses LOG: print the log without the stall reports from periods in which the
# emulator was paused (watchdog.sh), and from the two seconds after each.
without_pauses() {
	awk '{ at = substr($0, 2) + 0 }
		FNR == NR {
			if (/vm: CPU [0-9]+ was paused/) {
				from[++n] = at - $(NF - 1)
				to[n] = at + 2
			}
			next
		}
		/rcu.*(stall|self-detected)|soft lockup|NMI handler|Call Trace/ {
			for (i = 1; i <= n; i++)
				if (at >= from[i] && at <= to[i])
					$0 = ""
		}
		{ print }' "$1" "$1"
}

check_log() {
	local log=$1 bad stacks='|Call Trace'
	# With VMSCARCE=1, allocations fail on purpose and each prints a call trace. A
	# real error also prints one of the other patterns.
	[ -z "${VMSCARCE:-}" ] || stacks=
	# Running out of memory prints call traces too. The only acceptable victim of
	# the OOM killer is chaos_hog, which exhausts memory on purpose.
	bad=$(without_pauses "$log" |
		sed -E '/invoked oom-killer|page allocation failure/,/Mem-Info:/{
			s/Call Trace//}
			s/.*Killed process [0-9]+ \(chaos_hog\).*//
			s/kmemleak: Cannot allocate a scan area, scanning the full object//' |
		grep -nE 'Out of memory|WARNING:|BUG:|Oops|Kernel panic|rcu.*(stall|self-detected)|blocked for more than|unregister_netdevice: waiting|possible (circular|recursive)|leaked|refcount_t:|general protection|UBSAN:|ODEBUG|INFO: |suspicious|inconsistent lock|kmemleak: [1-9]|kmemleak: (Kernel memory leak detector disabled|Cannot)|lockdep is turned off'"$stacks" |
		head -n 5 || true)
	if [ -n "$bad" ]; then
		echo "vm: errors in the kernel log ($log):" >&2
		echo "$bad" >&2
		# The log may be gone when someone reads this, so include the first report.
		tail -n "+${bad%%:*}" "$log" | sed -n 2,50p >&2
		return 1
	fi
	# On unload, the module logs how many objects it created and destroyed.
	bad=$(grep -oE 'gsock: objects .* created [0-9]+ destroyed [0-9]+' "$log" |
		awk '$(NF-2) != $NF' || true)
	if [ -n "$bad" ]; then
		echo "vm: the module leaked objects:" >&2
		echo "$bad" >&2
		return 1
	fi
}

if [ ! "$base" -nt "$top/selftests/vm/vmrun.sh" ] ||
	[ ! "$base" -nt "$top/selftests/vm/init" ]; then
	make_base
fi
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
kmsg=$vmdir/$name.kmsg
console=console=ttyS0
icount=${VMICOUNT:-}
smp=2
# Debug kernels log through earlyprintk, which takes no lock. With the serial console,
# lockdep reports the driver's lock as invalid for PREEMPT_RT and then disables itself.
# These kernels are up to twenty times slower, so the lockup threshold is higher.
case $ver in
kasan | kcsan)
	console="earlyprintk=ttyS0,keep console=tty0 watchdog_thresh=60"
	;;
esac
accel=tcg,thread=multi clock=()
case $ver in
# KASAN: virtual time, with 2 ns per instruction. There is one CPU, because a second
# one would not run while the first is busy. With VMSMP=2, two run in parallel in real time.
kasan) [ "${VMSMP:-1}" != 1 ] || icount=1 smp=1 ;;
# KCSAN: one thread emulates two CPUs in turn. While KCSAN stalls one CPU at a
# watchpoint, the other runs.
kcsan) accel=tcg,thread=single ;;
esac
[ -z "$icount" ] ||
	accel=tcg,thread=single clock=(-icount "shift=$icount,sleep=${VMSLEEP:-off}")
[ -z "${VMKVM:-}" ] || accel=kvm
# With a thread for each processor, QEMU may miss the kernel's changes to its own code
# ("Oops: int3"). So the kernel boots on one processor, and init starts the others when
# it has loaded int3/stale_int3.c.
late_smp=
[[ $accel != *multi || ${VMSMP:-$smp} = 1 || $ver = arm64 ]] ||
	late_smp='maxcpus=1 noreplace-smp'
mkdir "$tmp/overlay"
make_overlay "$tmp/overlay"
{ cat "$base" && pack "$tmp/overlay"; } >"$tmp/initrd"

# QEMU translates code again for each load address, so programs start much faster
# without ASLR. Clearing pages and cipher self-tests are slow under emulation too.
quick='mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests'
# These kernels preempt khugepaged inside an RCU section. Under load that thread, which
# has the lowest priority, then causes reports of stalls.
[[ $ver != newest* ]] || quick+=' transparent_hugepage=never'
# QEMU 7.2 can corrupt the flags in CMPXCHG16B, which the slab allocator uses. If that sets the
# trap flag, the kernel warns or dies. Programs may require the instruction, so the processor
# keeps it. So does the kernel if VMCPU is set, since a benchmark has to count it.
[[ $ver = arm64 || -n ${VMCPU:-} ]] || quick+=' clearcpuid=cx16'

# The machine, and its serial ports ttyS0 to ttyS3. The arm64 machine has no such
# ports of its own. Its processor lacks pointer authentication, which is slow to emulate.
if [ "$ver" = arm64 ]; then
	qemu=(qemu-system-aarch64 -machine virt -cpu cortex-a72
		-device 'pci-serial-4x,chardev1=kmsg,chardev2=tty,chardev3=status,chardev4=out')
else
	qemu=(qemu-system-x86_64 -cpu "${VMCPU:-Nehalem,+rdrand}" -serial chardev:kmsg
		-serial chardev:tty -serial chardev:status -serial chardev:out)
fi

for disk in ${VMDISKS:-}; do
	qemu+=(-drive "file=$disk,format=raw,if=virtio,cache=writeback")
done

# Each share is the socket of a virtiofsd, which needs access to the guest's memory. The emulator
# does not notice when that process overwrites a page, and would go on running the page's former
# code. So the kernel has to clear each page before it is used again.
for socket in ${VMSHARES:-}; do
	tag=${socket##*/}
	qemu+=(-chardev "socket,id=$tag,path=$socket" -device "vhost-user-fs-pci,chardev=$tag,tag=$tag")
done
if [ -n "${VMSHARES:-}" ]; then
	qemu+=(-object "memory-backend-memfd,id=ram,size=${VMMEM:-2G},share=on"
		-machine memory-backend=ram)
	quick=${quick/init_on_alloc=0/init_on_alloc=1}
fi

# The kernel initializes its random number generator from RDRAND, which follows this seed.
# The guests of one test differ in VMINSTANCE, or their nodes could draw equal incarnations.
qemu+=(-seed $((seed << 16 | ${VMINSTANCE:-0})))

# The kernel also mixes in the date. A guest with a disk, a network or the host's files keeps
# the host's date, because it meets the times of earlier boots, of other guests, or of the host.
if [[ -n $icount && -z ${VMDISKS:-}${VMNET:-}${VMSHARES:-} ]]; then
	qemu+=(-rtc "base=$boot_date,clock=vm")
fi

read -ra more_options <<<"${VMQEMU:-}"
qemu+=("${more_options[@]}")

# If VMIN is a terminal, the guest receives all keys, including Ctrl-C.
run_qemu() {
	timeout --foreground -k 5 "${VMTIMEOUT:-300}" "${qemu[@]}" \
		-accel $accel "${clock[@]}" -smp "${VMSMP:-$smp}" \
		-m "${VMMEM:-2G}" -display none -no-reboot -vga none \
		-nic "${VMNET:-none}" ${VMPID:+-pidfile "$VMPID"} \
		-chardev "file,id=kmsg,path=$kmsg" -chardev stdio,id=tty,signal=off \
		-chardev "file,id=status,path=$tmp/status" \
		-chardev "file,id=out,path=$vmdir/$name.out" \
		-monitor none -kernel "$kdir/vmlinuz" -initrd "$tmp/initrd" \
		-append "$console quiet loglevel=7 panic=-1 $quick no_timer_check $late_smp ${VMAPPEND:-}"
}

[ -z "${VMSEED:-}" ] || echo "# VMSEED=$seed" >&2
rc=0
# A terminal that belongs to another user, as after su, cannot be opened again.
if [ "${VMIN:-}" = /dev/stdin ]; then
	run_qemu || rc=$?
else
	run_qemu <"${VMIN:-/dev/null}" || rc=$?
fi
[ -z "${VMVERBOSE:-}" ] || cat "$kmsg" >&2
grep -o 'vm: CPU .* was paused.* s' "$kmsg" |
	sed 's/$/: the host did not run the emulator/' >&2 || true
status=$(tr -d '\r' <"$tmp/status" 2>/dev/null | awk '/^vm-status/{print $2}')
if [ -z "$status" ]; then
	if [ $rc = 124 ] || [ $rc = 137 ]; then
		echo "vm: the guest timed out after ${VMTIMEOUT:-300} s" >&2
	else
		echo "vm: the guest exited prematurely" >&2
	fi
	tail -n 30 "$kmsg" >&2
	exit 124
fi
check_log "$kmsg" || { [ "$status" != 0 ] || status=92; }
exit "$status"
