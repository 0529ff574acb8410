#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# export.sh TREE: copies the module into the kernel source TREE as net/group, with its
# uapi headers and its netlink specification, and adds it to net/Kconfig and net/Makefile.
# A second run replaces the first export.
set -euo pipefail

die() {
	echo "export.sh: $*" >&2
	exit 1
}

[[ -n ${1-} && -f $1/net/Kconfig && -f $1/net/Makefile ]] ||
	die "'${1-}' is not a kernel source tree; use make export KERNEL_TREE=DIRECTORY"
tree=$(cd "$1" && pwd)
dir=$tree/net/group
cd "$(dirname "$0")/../.."

# The option goes to the end of the networking protocols.
readonly SOURCE_LINE='source "net/group/Kconfig"' NEXT_LINE='^endif.*# if NET'
grep -q "$NEXT_LINE" "$tree/net/Kconfig" || die "net/Kconfig has no line '$NEXT_LINE'"
[[ ! -e $dir ]] || grep -qs '^config GSOCK$' "$dir/Kconfig" ||
	die "$dir is not an earlier export; move it away"

# from_kbuild EXPRESSION DEBUG: print what Kbuild computes for this tree, a word a line.
from_kbuild() {
	MAKEFLAGS='' make -s --no-print-directory -f Kbuild src=. srctree="$tree" \
		CONFIG_GSOCK_DEBUG="$2" --eval "print: ; @echo $1" print | xargs -n 1 | sort
}

# The objects are listed, and Kbuild's probes of the headers are replaced by their results.
# shellcheck disable=SC2016 # These are variables of make.
makefile() {
	local objects='$(gsock-y:kmod/%=%)'

	cat <<-'END'
		# SPDX-License-Identifier: GPL-2.0
		obj-$(CONFIG_GSOCK) += gsock.o

		# Before Linux 6.10, src is relative to srctree.
		gsock-dir := $(srctree)/net/group
		ccflags-y := -I$(gsock-dir) -I$(gsock-dir)/engine
		ccflags-y += -include $(gsock-dir)/compat/compat.h

	END
	from_kbuild '$(filter -DGSK_HAVE_%,$(ccflags-y))' n | sed '/^$/d; s/^/ccflags-y += /'
	echo
	from_kbuild "$objects" n | sed 's/^/gsock-y += /'
	echo
	comm -13 <(from_kbuild "$objects" n) <(from_kbuild "$objects" y) |
		sed 's/^/gsock-$(CONFIG_GSOCK_DEBUG) += /'
}

rm -rf "$dir"
mkdir "$dir"
(cd kmod && cp -p --parents Kconfig ./*.[ch] ./*/*.[ch] engine/*/*.[ch] "$dir")
makefile >"$dir/Makefile"
cp -p uapi/linux/*.h "$tree/include/uapi/linux"
install -D -m 644 -t "$tree/Documentation/netlink/specs" uapi/specs/gsock.yaml

grep -qxF "$SOURCE_LINE" "$tree/net/Kconfig" ||
	sed -i "/$NEXT_LINE/i $SOURCE_LINE\\n" "$tree/net/Kconfig"
# shellcheck disable=SC2016
grep -q CONFIG_GSOCK "$tree/net/Makefile" ||
	printf 'obj-$(CONFIG_GSOCK)\t\t+= group/\n' >>"$tree/net/Makefile"
