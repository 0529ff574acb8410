#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# debian.sh DIR: make DIR a tree with Debian 12's Corosync and its clients, and with
# their libraries except for the C library. Nothing is installed on this machine.
set -euo pipefail
archive=$(dirname "$0")/../vm/archive.sh
dir=$(realpath -m "$1")
all=$dir.packages new=$dir.new
libdir=usr/lib/x86_64-linux-gnu
programs=(corosync corosync-qdevice corosync-qnetd pacemaker pacemaker-cli-utils sbd
	dlm-controld gfs2-utils)

rm -rf "$dir" "$all" "$new"
mapfile -t libraries < <("$archive" bookworm closure "${programs[@]}" | grep -E '^z?lib' |
	grep -vE '^lib(c6$|perl|python|.*-perl$|db5|sqlite|pam-|snmp|.*-common$)')
"$archive" bookworm unpack "$all" "${programs[@]}" "${libraries[@]}" \
	pacemaker-common pacemaker-resource-agents resource-agents

mkdir -p "$new/$libdir"
cd "$all"
cp -rL --parents -t "$new" usr/{lib,share}/pacemaker usr/lib/ocf/lib \
	usr/lib/ocf/resource.d/{pacemaker/Dummy,heartbeat/.ocf-*} usr/bin/corosync-qnetd \
	usr/sbin/{corosync,corosync-qdevice,pacemakerd,crm_mon,crm_node,cibadmin,sbd} \
	usr/sbin/{dlm_controld,dlm_tool,mkfs.gfs2,fsck.gfs2}
# kronosnet and the quorum device load these modules at run time.
cp -L --parents "$libdir/kronosnet/crypto_nss.so" "$new"
cp -L "$libdir"/lib{softokn3,freebl3,freeblpriv3}.so "$new/$libdir"

LD_LIBRARY_PATH=$all/$libdir:$all/${libdir#usr/}:$all/usr/lib \
	ldd "$new"/usr/{bin,sbin,lib/pacemaker}/* "$libdir"/{libsoftokn3,kronosnet/crypto_nss}.so 2>/dev/null |
	awk '$3 ~ /^\// && $1 != "libc.so.6" { print $3 }' | sort -u | xargs cp -L -t "$new/$libdir" || true
[ -e "$new/$libdir/libknet.so.1" ]
mv "$new" "$dir"
rm -rf "$all"
