#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs a program against new servers, in namespaces of their own. All processes end with it.
#
#	testbed.sh SERVERS COMMAND...
#
# SERVERS is one of:
#	dev		`gsock-etcd --dev` on 127.0.0.1:2379
#	etcd		etcd there, as the reference
#	none		COMMAND starts its own
#	gateways	three gateways of a store with three replicas, in a guest
#	members		three members of etcd in such a guest, as the reference
#
# Node N of a guest is https://127.0.0.N:2379, and $TLS has ca.crt, client.crt and client.key.
# The guest runs each line that is written to $GUEST; see testbed_guest.sh.
#
# COMMAND finds etcdctl, $SERVERS, and the packages in build/etcd-clients/root. The exit status is
# its own.
set -euo pipefail
cd "$(dirname "$0")/../.."
PATH+=:/usr/sbin:/sbin
[ -n "${IN_TESTBED-}" ] ||
	IN_TESTBED=1 exec unshare --user --map-root-user --net --ipc --pid --kill-child \
		--mount-proc selftests/etcd/testbed.sh "$@"

readonly START_SECONDS=600
scratch=$(mktemp -d)
log=$scratch/log
server=
trap 'rm -rf "$scratch"' EXIT
# The first process of a namespace ignores the signals for which it has no handler.
trap 'exit 1' INT TERM
ip link set lo up
mount -t tmpfs shm /dev/shm

# start COMMAND...: start the servers, and wait until they are ready.
start() {
	local deadline=$((SECONDS + START_SECONDS))

	: >"$log"
	"$@" >"$log" 2>&1 &
	server=$!
	until grep -q 'serving client traffic\|is available\|^the nodes are ready' "$log"; do
		if ! kill -0 $server 2>/dev/null || [ $SECONDS -ge $deadline ]; then
			echo 'The servers have not started. The end of their log is:' >&2
			tail -n 40 "$log" >&2
			exit 1
		fi
		sleep 0.2
	done
}

# start_guest SERVERS PROGRAM: in real time, the emulated nodes would take each other for failed
# when the clients load them. So their time is counted, but idle time is not skipped.
start_guest() {
	# QEMU's user network has the subnet of the nodes, and the guest bridges it to them.
	local i net=user,model=virtio-net-pci,restrict=on,ipv6=off
	net+=,net=10.0.0.0/24,host=10.0.0.254,dns=10.0.0.253
	for i in 1 2 3; do net+=,hostfwd=tcp:127.0.0.$i:2379-10.0.0.$i:2379; done

	selftests/etcd/certify.sh "$scratch/tls" client IP:127.0.0.{1,2,3}
	mkfifo "$scratch/guest"
	exec {guest}<>"$scratch/guest"
	start env VMKERNEL="${VMKERNEL:-6.12}" VMICOUNT=0 VMSLEEP=on VMSMP=1 VMUNLOAD=0 \
		VMTIMEOUT=1800 VMNET="$net" VMIN="$scratch/guest" VMPROGRAMS='gsock gsockctl' \
		VMFILES="selftests/etcd/testbed_guest.sh selftests/etcd/isolate.sh $scratch/tls $2" \
		RUN="bash /root/testbed_guest.sh $1" selftests/vm/vmrun.sh
}

# The guest's status also tells whether its kernel has logged an error.
stop_guest() {
	echo exit >&"$guest"
	wait $server || status=1
	sed 's/^/# /' "$log"
}

guest=
case $1 in
dev) start build/bin/gsock-etcd --dev "$scratch/data" ;;
etcd) start build/etcd/usr/bin/etcd --data-dir "$scratch/data" ;;
none) ;;
gateways) start_guest gateways build/bin/gsock-etcd ;;
members) start_guest members build/etcd/usr/bin/etcd ;;
*) echo "testbed.sh: unknown servers: $1" >&2 && exit 2 ;;
esac

root=$PWD/build/etcd-clients/root
status=0
env -i HOME="$scratch" TMPDIR="$scratch" LANG=C.UTF-8 PYTHONDONTWRITEBYTECODE=1 \
	PATH="$PWD/build/etcd/usr/bin:$root/usr/bin:/usr/bin:/bin" \
	PYTHONPATH="$root/usr/lib/python3/dist-packages" \
	SERVERS="$1" TLS="$scratch/tls" GUEST="$scratch/guest" "${@:2}" &
wait $! || status=$?

if [ -n "$guest" ]; then
	stop_guest
elif [ -n "$server" ]; then
	kill $server
	wait $server || true
fi
exit $status
