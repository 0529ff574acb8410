#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs a program against a new server on 127.0.0.1:2379, in a network namespace of their own.
#
#	testbed.sh etcd COMMAND...	the server is etcd, as the reference
#	testbed.sh dev COMMAND...	the server is `gsock-etcd --dev`
#
# COMMAND finds etcdctl, and the packages in build/etcd-clients/root. The exit status is its own.
set -euo pipefail
cd "$(dirname "$0")/../.."
PATH+=:/usr/sbin:/sbin
[ -n "${IN_TESTBED-}" ] ||
	IN_TESTBED=1 exec unshare --user --map-root-user --net selftests/etcd/testbed.sh "$@"

scratch=$(mktemp -d)
log=$scratch/log
ip link set lo up

: >"$log"
if [ "$1" = etcd ]; then
	build/etcd/usr/bin/etcd --data-dir "$scratch/data" >"$log" 2>&1 &
else
	build/bin/gsock-etcd --dev "$scratch/data" >"$log" 2>&1 &
fi
server=$!
trap 'kill $server; wait $server || true; rm -rf "$scratch"' EXIT

deadline=$((SECONDS + 60))
until grep -q 'serving client traffic\|is available' "$log"; do
	if ! kill -0 $server 2>/dev/null || [ $SECONDS -ge $deadline ]; then
		echo "$1 has not started; the end of its log is:" >&2
		tail -n 20 "$log" >&2
		exit 1
	fi
	sleep 0.2
done

root=$PWD/build/etcd-clients/root
env -i HOME="$scratch" TMPDIR="$scratch" LANG=C.UTF-8 PYTHONDONTWRITEBYTECODE=1 \
	PATH="$PWD/build/etcd/usr/bin:$root/usr/bin:/usr/bin:/bin" \
	PYTHONPATH="$root/usr/lib/python3/dist-packages" "${@:2}"
