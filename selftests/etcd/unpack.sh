#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# unpack.sh DIR PACKAGE...: unpack Debian packages into DIR, with those of their dependencies
# that this machine lacks. They come from the machine's own release, to fit its Python and its
# libraries.
set -euo pipefail
archive=$(dirname "$0")/../vm/archive.sh
dir=$1
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)

installed() {
	dpkg-query -W -f '${db:Status-Status} ${Package}\n' | awk '$1 == "installed" { print $2 }'
}

needed=$("$archive" "$release" closure "${@:2}")
mapfile -t packages < <({
	printf '%s\n' "${@:2}"
	comm -23 <(sort -u <<<"$needed") <(installed | sort -u)
} | sort -u)

rm -rf "$dir" "$dir.new"
"$archive" "$release" unpack "$dir.new" "${packages[@]}"
mv "$dir.new" "$dir"
