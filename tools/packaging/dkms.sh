#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Gives the module to DKMS, which builds it for each kernel that is installed
# now or later; or takes it back:
#
#	dkms.sh install VERSION SOURCE...
#	dkms.sh remove
#
# An older module stays until the new one is built.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Versions of the module that DKMS has.
versions() {
	dkms status gsock | sed -nE 's|^gsock/([^,:]+).*|\1|p' | sort -u
}

remove() {
	dkms remove "gsock/$1" --all
	rm -rf "/usr/src/gsock-$1"
}

# Kernels with headers.
kernels() {
	local dir
	for dir in /lib/modules/*/build; do
		[ ! -e "$dir/include" ] || basename "$(dirname "$dir")"
	done
}

install_module() {
	local version=$1 kernel old built=()
	shift
	[ -n "$(kernels)" ] || {
		echo "dkms.sh: no kernel has headers here; install the package linux-headers-$(uname -r)" >&2
		exit 1
	}
	# Other sources are another version. So the old module can stay while
	# the new one is built.
	version=$version.$(cat "$@" | cksum | cut -d ' ' -f 1)
	old=$(versions | grep -vxF "$version" || true)
	if ! versions | grep -qxF "$version"; then
		rm -rf "/usr/src/gsock-$version"
		mkdir -p "/usr/src/gsock-$version"
		cp --parents "$@" "/usr/src/gsock-$version"
		sed "s/@VERSION@/$version/" tools/packaging/dkms.conf \
			>"/usr/src/gsock-$version/dkms.conf"
		dkms add "gsock/$version"
	fi
	for kernel in $(kernels); do
		if dkms build "gsock/$version" -k "$kernel"; then
			built+=("$kernel")
		elif [ "$kernel" = "$(uname -r)" ]; then
			built=()
			break
		else
			echo "dkms.sh: there will be no module for $kernel" >&2
		fi
	done
	if [ ${#built[@]} = 0 ]; then
		remove "$version"
		echo 'dkms.sh: the module cannot be built; nothing was changed' >&2
		exit 1
	fi
	for kernel in $old; do remove "$kernel"; done
	for kernel in "${built[@]}"; do
		dkms install --force "gsock/$version" -k "$kernel"
	done
}

case ${1-} in
install)
	shift
	install_module "$@"
	;;
remove)
	command -v dkms >/dev/null || exit 0
	for version in $(versions); do remove "$version"; done
	;;
*)
	echo 'dkms.sh: install VERSION SOURCE..., or remove' >&2
	exit 2
	;;
esac
