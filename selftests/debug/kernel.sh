#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# kernel.sh kasan|kcsan DIR TARBALL: builds a debug kernel from Debian's linux-source-6.12.
# Creates DIR/vmlinuz, DIR/release and DIR/build, against which modules are built. The
# kernel is rebuilt when the configuration, the source or the compiler changes. An
# interrupted build resumes.
set -euo pipefail

variant=$1
dir=$2
tarball=$3
here=$(cd "$(dirname "$0")" && pwd)

case $variant in
kasan | kcsan) ;;
*)
	echo "kernel.sh: no such variant: $variant (kasan or kcsan)" >&2
	exit 2
	;;
esac
# KCSAN instruments only the module's memory accesses, so every report concerns the
# module and the kernel stays fast. The kernel's barriers are instrumented too; without
# them KCSAN would not see the ordering that locks provide.
flags=()
# shellcheck disable=SC2016
[ "$variant" != kcsan ] || flags=(KCSAN_SANITIZE=n
	'KCSAN_INSTRUMENT_BARRIERS=$(if $(filter kernel% mm% net% lib% fs%,$(obj)),y)')
# KASAN and UBSAN skip code that never sees the module's memory, which shortens the build.
unrelated='crypto% drivers/% fs/proc ipc net/bridge net/ethtool'
unrelated="\$(filter-out drivers/base drivers/net,\$(filter $unrelated,\$(obj)))"
unchecked=(--param=asan-{instrument-reads,instrument-writes,stack}"=0"
	-fno-sanitize={undefined,bounds-strict})
[ "$variant" != kasan ] || flags=("CFLAGS_KERNEL=\$(if $unrelated,${unchecked[*]})")
options=$(grep -hE '^CONFIG_' "$here/base.config" "$here/$variant.config")
version=$(cksum <"$tarball" | cut -d ' ' -f 1)
key=$({
	echo "$options"
	echo "$version $(gcc -dumpfullversion)${flags[*]:+ ${flags[*]}}"
} | sha256sum | cut -c 1-16)
if [ "$(cat "$dir/key" 2>/dev/null)" != "$key" ]; then
	rm -rf "$dir"
elif [ -e "$dir/release" ]; then
	exit 0
fi
mkdir -p "$dir"
echo "$key" >"$dir/key"
dir=$(cd "$dir" && pwd)
source=$(dirname "$dir")/source-$version
out=$dir/out

# Unpack the source without the drivers and architectures that guests do not use.
unpack() {
	local p skip=()
	for p in Documentation sound drivers/gpu drivers/net/ethernet \
		drivers/net/wireless drivers/media drivers/staging \
		drivers/infiniband drivers/scsi drivers/usb drivers/iio \
		tools/perf tools/testing; do
		skip+=("--exclude=linux-source-6.12/$p/*.[chS]"
			"--exclude=linux-source-6.12/$p/*.rst"
			"--exclude=linux-source-6.12/$p/*.json")
	done
	for p in alpha arc arm arm64 csky hexagon loongarch m68k microblaze \
		mips nios2 openrisc parisc powerpc riscv s390 sh sparc xtensa; do
		skip+=("--exclude=linux-source-6.12/arch/$p/*.[chS]"
			"--exclude=linux-source-6.12/arch/$p/*.dts*")
	done
	rm -rf "$source" "$source.new"
	mkdir -p "$source.new"
	tar -xJf "$tarball" -C "$source.new" --strip-components=1 "${skip[@]}"
	mv "$source.new" "$source"
}

# Check that every requested option is set: Kconfig silently drops options whose
# dependencies are off.
verify_config() {
	local line bad=0
	while read -r line; do
		case $line in
		*=n) ! grep -q "^${line%n}" "$out/.config" ;;
		*) grep -qxF "$line" "$out/.config" ;;
		esac && continue
		echo "kernel.sh: Kconfig did not accept $line" >&2
		bad=1
	done <<<"$options"
	return $bad
}

[ -d "$source" ] || unpack
mkdir -p "$out"
echo "$options" >"$dir/options"
kbuild() {
	nice -n 10 make -s -C "$source" O="$out" "$@" >>"$dir/build.log" 2>&1 || {
		tail -n 30 "$dir/build.log" >&2
		exit 1
	}
}
: >"$dir/build.log"
echo "building a kernel ($variant): about twenty minutes on two CPUs" >&2
kbuild KCONFIG_ALLCONFIG="$dir/options" allnoconfig
verify_config
kbuild -j"$(nproc)" "${flags[@]}" bzImage modules
cp "$out/arch/x86/boot/bzImage" "$dir/vmlinuz"
# Modules need headers, scripts and Module.symvers.
find "$out" \( -path "$out/scripts" -o -path "$out/tools" \) -prune -o \
	\( -name '*.[oa]' -o -name '*.cmd' -o -name 'vmlinux*' \
	-o -name bzImage \) -type f -exec rm {} +
ln -sfn "$out" "$dir/build"
cat "$out/include/config/kernel.release" >"$dir/release"
