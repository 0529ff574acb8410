#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# openvpn.sh SUITE DIR: fill DIR with the programs openvpn and openssl of that release of Debian,
# and with their libraries, units and settings. Nothing is installed on this machine. The C
# library is included, so that DIR/ld-linux-x86-64.so.2 runs the programs on any release.
set -euo pipefail
archive=$(dirname "$0")/archive.sh
suite=$1 dir=$(realpath -m "$2")
all=$dir.packages new=$dir.new

rm -rf "$dir" "$all" "$new"
mapfile -t libraries < <("$archive" "$suite" closure openvpn openssl | grep -E '^z?lib')
"$archive" "$suite" unpack "$all" openvpn openssl "${libraries[@]}"

mkdir "$new"
cp "$all"/usr/{sbin/openvpn,bin/openssl} "$all/etc/ssl/openssl.cnf" "$new"
find "$all" -type f \( -name 'openvpn-*@.service' -o -name ld-linux-x86-64.so.2 \) \
	-exec cp -t "$new" {} +

for program in openvpn openssl; do
	"$new/ld-linux-x86-64.so.2" --library-path "$all/usr/lib/x86_64-linux-gnu:$all/lib/x86_64-linux-gnu" \
		--list "$new/$program"
done | awk '$3 ~ /^\// && $1 !~ /ld-linux/ { print $3 }' | sort -u | xargs cp -L -t "$new"

mv "$new" "$dir"
rm -rf "$all"
