#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# managers.sh DIR BASE: make DIR a tree with Debian 12's pcs and crmsh, and with what they need
# besides the tree BASE of debian.sh. Nothing is installed on this machine.
set -euo pipefail
archive=$(dirname "$0")/../vm/archive.sh
dir=$(realpath -m "$1") base=$(realpath "$2")
all=$dir.packages new=$dir.new
libdir=usr/lib/x86_64-linux-gnu
modules=(python3-{cryptography,dacite,dateutil,lxml,openssl,parallax,pycurl,pyparsing,yaml})

rm -rf "$dir" "$all" "$new"
mapfile -t python < <("$archive" bookworm closure "${modules[@]}" | grep -E '^(lib|python)' |
	grep -vE '^lib(c6$|icu|perl|db5|pam-|.*-common$)')
"$archive" bookworm unpack "$all" pcs crmsh pacemaker pacemaker-cli-utils "${python[@]}"

mkdir -p "$new/$libdir"
cd "$all"
find usr/lib/python3* -xtype l -delete
cp -rL --parents -t "$new" usr/bin/python3 usr/lib/python3* usr/share/{pcs,crmsh} \
	usr/sbin/{pcs,crm,crmadmin,crm_{attribute,diff,resource,rule,shadow,simulate,verify}}

libraries=$base/$libdir:$all/$libdir:$all/${libdir#usr/}
find "$new" -type f \( -name '*.so' -o -path "$new/usr/*bin/*" \) -print0 |
	LD_LIBRARY_PATH=$libraries xargs -0 ldd 2>/dev/null |
	awk -v base="$base/" '$3 ~ /^\// && !/libc\.so/ && !index($3, base) { print $3 }' |
	sort -u | xargs cp -L -t "$new/$libdir" || true
[ -e "$new/$libdir/libcurl-gnutls.so.4" ]

# Compiling would take minutes in a guest, where the sources also have other times.
LD_LIBRARY_PATH=$libraries usr/bin/python3 -m compileall -q --invalidation-mode unchecked-hash \
	-s "$new" -p / "$new"/usr/lib/python3*
mv "$new" "$dir"
rm -rf "$all"
