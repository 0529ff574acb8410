#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The programs and libraries that building and testing need.
#
#	packages.sh check SET...	name what is missing, and fail; never runs apt
#	packages.sh install SET...	install what is missing, if this system has apt
#	packages.sh list SET...		print the Debian packages of the sets
#
# This is the only script that changes the machine, and the only one that may ask for
# root. Kernels, their headers and other people's daemons do not belong here:
# selftests/vm/archive.sh unpacks them below build.
set -u
mode=${1-} sets=("${@:2}")
PATH+=:/usr/sbin:/sbin
release=$(uname -r)
clang=${CLANG:-clang-22}

# Installing or upgrading one of these packages changes how the machine boots.
boot_packages='(linux|kernel)-(image|binary|modules|signed)-.*|(proxmox|pve)-kernel-.*'
boot_packages+='|grub.*|shim-.*|systemd-boot.*|u-boot.*|(ext|sys)linux.*|lilo|refind'
boot_packages+='|(tiny-)?initramfs.*|dracut.*'

# requirements SET: print a line for each requirement: the Debian package, and the kind
# and the name of what it provides. Only the latter is looked for, on any distribution.
requirements() {
	case $1 in
	build)
		cat <<-END
			gcc			program ${CC:-cc}
			make			program make
			libc6-dev		header stdio.h
			pkg-config		program pkg-config
			libnl-3-dev		library libnl-3.0
			libnl-genl-3-dev	library libnl-genl-3.0
			libjson-c-dev		library json-c
			libsodium-dev		library libsodium
			libsqlite3-dev		library sqlite3
			libxxhash-dev		header xxhash.h
			flex			program flex
			bison			program bison
		END
		;;
	corosync)
		requirements build
		cat <<-END
			libcfg-dev		library libcfg
			libcmap-dev		library libcmap
			libcpg-dev		library libcpg
			libqb-dev		library libqb
			libquorum-dev		library libquorum
			libvotequorum-dev	library libvotequorum
		END
		;;
	etcd)
		requirements build
		# Debian 12 has this library only as sources.
		if grep -qsx VERSION_CODENAME=bookworm "${OS_RELEASE:-/etc/os-release}"; then
			echo node-llhttp library-or-sources llhttp
		else
			echo libllhttp-dev library-or-sources llhttp
		fi
		cat <<-END
			libnghttp2-dev		library libnghttp2
			libprotobuf-c-dev	library libprotobuf-c
			libssl-dev		library openssl
			protobuf-c-compiler	program protoc-c
		END
		;;
	guest)
		requirements build
		cat <<-END
			qemu-system-x86		program qemu-system-x86_64
			iproute2		program tc
			kmod			program depmod
			cpio			program cpio
			xz-utils		program xz
			libelf-dev		library libelf
			perl			perl Pod::Usage
			apt			program apt-get
			dpkg			program dpkg-deb
			debian-archive-keyring	file /usr/share/keyrings/debian-archive-keyring.gpg
		END
		;;
	lab)
		requirements guest
		cat <<-END
			python3			python ctypes
			tmux			program tmux
		END
		;;
	go)
		cat <<-END
			golang-go		program go
			golang-golang-x-sys-dev	file /usr/share/gocode/src/golang.org/x/sys/go.mod
		END
		;;
	html)
		cat <<-END
			make			program make
			mandoc			program mandoc
			python3-sphinx		python sphinx
			python3-myst-parser	python myst_parser
			perl			perl Pod::Usage
			apt			program apt-get
			dpkg			program dpkg-deb
			debian-archive-keyring	file /usr/share/keyrings/debian-archive-keyring.gpg
		END
		;;
	check)
		requirements guest
		cat <<-END
			clang-22		program $clang
			libclang-rt-22-dev	sanitizer address
			libcmocka-dev		library cmocka
			python3			python ctypes
		END
		;;
	test)
		requirements check
		requirements lab
		requirements html
		requirements rust
		requirements corosync
		requirements go
		requirements etcd
		requirements chroot
		cat <<-END
			abigail-tools		program abidiff
			bc			program bc
			clang-format-22		program clang-format-22
			gcc-12			program gcc-12
			git			program git
			groff-base		program groff
			mypy			python mypy.stubtest
			openssl			program openssl
			patch			program patch
			pyflakes3		program pyflakes3
			rustfmt			file /usr/bin/rustfmt
			shellcheck		program shellcheck
			sparse			program sparse
			spin			program spin
			strace			program strace
			tshark			program tshark
			valgrind		program valgrind
			bsdutils		program script
			gcc-multilib		libc -m32
			libb2-dev		library libb2
			libbpf-dev		library libbpf
			zlib1g-dev		library zlib
			python3-docutils	python docutils
			jq			program jq
			python3-grpcio		python grpc
			python3-jsonschema	python jsonschema
			python3-nacl		python nacl
			python3-pip		python pip
			python3-protobuf	python google.protobuf
			python3-pytest		python pytest
			python3-setuptools	python setuptools
			python3-wheel		python wheel
			python3-yaml		python yaml
		END
		;;
	rust)
		# The tests are for the distribution's toolchain, so that of rustup does not count.
		cat <<-END
			cargo			file /usr/bin/cargo
			rustc			file /usr/bin/rustc
			rust-clippy		file /usr/bin/cargo-clippy
			librust-libc-dev	crate libc
			librust-tokio-dev	crate tokio
		END
		# Debian 13 no longer has this package.
		if grep -qsx VERSION_CODENAME=bookworm "${OS_RELEASE:-/etc/os-release}"; then
			echo libstd-rust-dev-windows file /usr/lib/rustlib/x86_64-pc-windows-gnu
		fi
		;;
	test-all)
		requirements test
		cat <<-END
			bpftrace		program bpftrace
			e2fsprogs		program mke2fs
		END
		;;
	bench)
		requirements test
		cat <<-END
			gnuplot-nox		program gnuplot
			libknet1		shared-object libknet.so
			libnozzle1		shared-object libnozzle.so
			libstatgrab10		shared-object libstatgrab.so
		END
		;;
	arm64)
		requirements test
		echo qemu-system-arm program qemu-system-aarch64
		;;
	headers)
		# A container runs on the kernel of its host, for which apt has no headers.
		if can_install && apt-cache show "linux-headers-$release" >/dev/null 2>&1; then
			echo "linux-headers-$release file /lib/modules/$release/build"
		fi
		;;
	dkms)
		requirements build
		requirements headers
		cat <<-END
			dkms			program dkms
			openssl			program openssl
		END
		;;
	deb)
		requirements corosync
		requirements etcd
		cat <<-END
			build-essential		file /usr/share/build-essential
			debhelper		program dh
			dh-dkms			program dh_dkms
			dh-python		program dh_python3
		END
		;;
	chroot)
		cat <<-END
			wget			program wget
			apt			program apt-get
			dpkg			program dpkg-deb
			debian-archive-keyring	file /usr/share/keyrings/debian-archive-keyring.gpg
		END
		;;
	lint)
		requirements deb
		requirements chroot
		cat <<-END
			blhc			program blhc
			lintian			program lintian
		END
		;;
	machines)
		requirements deb
		requirements chroot
		cat <<-END
			e2fsprogs		program mkfs.ext4
			openssh-client		program ssh
			qemu-system-x86		program qemu-system-x86_64
			qemu-utils		program qemu-img
		END
		;;
	*)
		echo "packages.sh: unknown set: $1" >&2
		return 2
		;;
	esac
}

# links COMPILER OPTION...: succeed if a program can be linked with these options.
links() {
	"$@" -x c - -o /dev/null <<-END
		#include <errno.h>
		int main(void) { return errno; }
	END
}

# present KIND NAME
present() {
	case $1 in
	program) command -v "${2%% *}" ;;
	file) [ -e "$2" ] ;;
	library) pkg-config --exists "$2" ;;
	library-or-sources) pkg-config --exists "lib$2" || [ -e "/usr/share/$2/$2.c" ] ;;
	crate) compgen -G "/usr/share/cargo/registry/$2-[0-9]*" ;;
	header) ${CC:-cc} -E - <<<"#include <$2>" ;;
	shared-object) ldconfig -p | grep -F "$2" ;;
	libc) links "$clang" "$2" ;;
	sanitizer) links "$clang" "-fsanitize=$2" ;;
	perl) perl "-M$2" -e '' ;;
	python) /usr/bin/python3 -c "import $2" ;;
	esac >/dev/null 2>&1
}

# describe KIND NAME
describe() {
	case $1 in
	libc) echo "the C library for \`$clang $2\`" ;;
	sanitizer) echo "the runtime of \`$clang -fsanitize=$2\`" ;;
	library | library-or-sources) echo "the library $2, with its headers" ;;
	shared-object) echo "the library $2" ;;
	perl | python) echo "the ${1^} module $2" ;;
	*) echo "the $1 $2" ;;
	esac
}

# Fill the arrays $packages and $descriptions with what is missing.
find_missing() {
	local package kind name
	packages=() descriptions=()
	while read -r package kind name; do
		present "$kind" "$name" && continue
		packages+=("$package")
		descriptions+=("$(describe "$kind" "$name")")
	done <<<"$required"
}

# The names of the packages are those of Debian, and of the distributions derived from it.
has_debian_packages() { grep -qsE '^ID(_LIKE)?=.*(debian|ubuntu)' "${OS_RELEASE:-/etc/os-release}"; }
can_install() { [ "$mode" = install ] && has_debian_packages; }

# Name what is missing, in the terms of this distribution.
report_missing() {
	if has_debian_packages; then
		local sudo='sudo '
		[ "$(id -u)" != 0 ] || sudo=
		echo 'Packages are missing. This command installs them:'
		echo "    ${sudo}apt install --no-install-recommends ${packages[*]}"
		return
	fi
	echo 'These are missing; install them with the package manager of this system:'
	printf '    %s\n' "${descriptions[@]}"
}

stop() {
	printf '%s\n' "$@" >&2
	exit 1
}

# A guest's kernel is downloaded with apt, so no other package would help a machine that lacks it.
require_apt_for_guests() {
	[[ " ${sets[*]} " =~ \ (guest|lab)\  ]] && ! present program apt-get || return 0
	stop 'The demo and the lab need apt, which this machine lacks. Nothing was installed.' \
		'The lab also runs in a container, with Podman or Docker:' \
		'    podman build -t gsock-lab -f tools/lab/Containerfile .' \
		'    podman run --rm -it -v .:/work:z gsock-lab' \
		'See CONTAINER in: man -l tools/lab/man/gsock-lab.1'
}

# Set $as_root to the prefix of a privileged command. sudo may ask for a password, and may
# permit nothing but apt-get.
become_root() {
	as_root=(env)
	[ "$(id -u)" != 0 ] || return 0
	as_root=(sudo)
	command -v sudo >/dev/null && sudo apt-get --version >/dev/null
}

# Stop if the installation would change how the machine boots, or would remove a package.
check_plan() {
	local plan unwanted
	plan=$(LC_ALL=C apt-get -s install --no-install-recommends "${packages[@]}" 2>&1) ||
		stop "$(tail -n 10 <<<"$plan")" 'apt cannot install these packages; nothing was changed.'

	unwanted=$(sed -nE "s/^Inst ($boot_packages) .*/\1/p" <<<"$plan" | cut -d ' ' -f 1 | xargs)
	[ -z "$unwanted" ] ||
		stop "That would also install $unwanted, and so change how this machine boots." \
			'Nothing was installed. Run the command yourself only if you want that.'

	unwanted=$(awk '$1 == "Remv" { print $2 }' <<<"$plan" | xargs)
	[ -z "$unwanted" ] ||
		stop "That would also remove $unwanted." \
			'Nothing was installed. Run the command yourself only if you want that.'
}

install_missing() {
	become_root || stop 'Run it as root, and then repeat the make command.'

	# A source of packages that we do not need may be unreachable; the plan will tell.
	"${as_root[@]}" apt-get -qq update
	check_plan
	"${as_root[@]}" DEBIAN_FRONTEND=noninteractive \
		apt-get -q install -y --no-install-recommends --no-remove "${packages[@]}" || exit 1

	find_missing
	[ ${#packages[@]} = 0 ] || stop 'These are still missing after the installation:' \
		"${descriptions[@]/#/    }"
}

[[ $mode =~ ^(check|install|list)$ ]] || stop 'usage: packages.sh check|install|list SET...'
required=$(for set in "${sets[@]}"; do requirements "$set" || exit; done) || exit
required=$(awk 'NF && !seen[$1]++' <<<"$required")
[ -n "$required" ] || exit 0

if [ "$mode" = list ]; then
	awk '{ print $1 }' <<<"$required"
	exit
fi

require_apt_for_guests
find_missing
[ ${#packages[@]} -gt 0 ] || exit 0
report_missing >&2
can_install || exit 1
install_missing
