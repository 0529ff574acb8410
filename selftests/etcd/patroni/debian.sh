#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# debian.sh DIR: make DIR a tree with Debian 13's Patroni and vip-manager, and with Debian 12's
# PostgreSQL, Python and libraries, except for the C library. Nothing is installed on this
# machine. The tree runs from any place, on the host or in a guest, with DIR/lib in
# LD_LIBRARY_PATH, and DIR/bin and DIR/lib/postgresql/15/bin in PATH.
set -euo pipefail
archive=$(dirname "$0")/../../vm/archive.sh
dir=$(realpath -m "$1")
all=$dir.packages new=$dir.new
libdir=usr/lib/x86_64-linux-gnu
postgres=postgresql/15
python=python3.11
# behave is for Patroni's own tests.
modules=(python3-{behave,click,dateutil,etcd,prettytable,psutil,psycopg2,urllib3,yaml})
programs=(postgresql-15 postgresql-client-15 openssl)

rm -rf "$dir" "$all" "$new"

# PostgreSQL needs LLVM only to compile queries.
needed=$("$archive" bookworm closure "${programs[@]}" "${modules[@]}")
mapfile -t needed < <(grep -E '^(z?lib|python3)' <<<"$needed" |
	grep -vE '^lib(c6$|c-|llvm|z3|perl|.*-perl$|js-|pam-|.*-common$)')
"$archive" bookworm unpack "$all" "${programs[@]}" "${needed[@]}"
"$archive" trixie unpack "$all" patroni python3-ydiff vip-manager2

# Python and PostgreSQL find their files relative to their programs.
mkdir -p "$new"/{bin,lib}
cd "$all/usr"
rm -r lib/$postgres/lib/{bitcode,llvmjit*} share/$postgres/man lib/$python/sitecustomize.py
find lib/{python3,$python} -xtype l -delete
cp -rL --parents -t "$new" bin/{openssl,patroni,patronictl,vip-manager} lib/{python3,$python} \
	{lib,share}/$postgres
cp bin/$python "$new/bin/python3"
sed -i '1s,.*,#!/usr/bin/env python3,' "$new"/bin/patroni{,ctl}

find "$new" -type f \( -name '*.so' -o -path '*/bin/*' \) -print0 |
	LD_LIBRARY_PATH=$all/$libdir:$all/${libdir#usr/} xargs -0 ldd 2>/dev/null |
	awk '$3 ~ /^\// && $1 != "libc.so.6" { print $3 }' | sort -u |
	xargs cp -L -t "$new/lib" || true
[ -e "$new/lib/libpq.so.5" ]

# A guest would take minutes to compile the modules, and its copies have other times.
LD_LIBRARY_PATH=$new/lib "$new/bin/python3" -m compileall -q --invalidation-mode unchecked-hash \
	"$new"/lib/{python3,$python}
mv "$new" "$dir"
rm -rf "$all"
