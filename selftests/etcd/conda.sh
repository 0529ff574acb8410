#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# conda.sh DIR: unpack CoreDNS and kube-apiserver into DIR/bin, and write DIR/release. Debian
# has neither, so they come from conda-forge. Without micromamba, DIR/unavailable gets the
# reason, and the tests that need them are skipped.
set -euo pipefail
dir=$(realpath -m "$1")
packages=(coredns=1.8.4 kubernetes-server=1.34.3)

rm -rf "$dir"
mkdir -p "$dir/bin"
if ! command -v micromamba >/dev/null; then
	echo 'CoreDNS and kube-apiserver need micromamba; install it' | tee "$dir/unavailable" >&2
	exit 1
fi

# micromamba is to leave nothing in the home directory.
HOME=$dir/new XDG_CACHE_HOME=$dir/new/cache \
	micromamba create --yes --quiet --root-prefix "$dir/new" --prefix "$dir/new/env" \
	--override-channels --channel conda-forge --no-deps "${packages[@]}"
cp "$dir"/new/env/bin/{coredns,kube-apiserver} "$dir/bin"
rm -rf "$dir/new"
echo "${packages[*]}" >"$dir/release"
