#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Containers of runc use the node of their host through the OCI hook, with and without a
# user namespace. They keep all capabilities that an engine can be told to give them,
# except CAP_SYS_ADMIN. Usage: oci.sh RUNC
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it mounts cgroups'
runc=$1
bundle=/tmp/bundle

# write_config ROOT_UID COMMAND: the container's uid 0 is ROOT_UID on the host.
write_config() {
	local map='' userns='' dir mounts=''
	local hook='{ "path": "/usr/bin/gsockctl", "args": [ "gsockctl", "container", "hook",
		"member", "lock:web", "reader", "store:conf" ] }'
	local caps='[ "CAP_NET_ADMIN", "CAP_NET_RAW", "CAP_SETUID", "CAP_SETGID", "CAP_KILL" ]'

	if [ "$1" != 0 ]; then
		map="[ { \"containerID\": 0, \"hostID\": $1, \"size\": 65536 } ]"
		map="\"uidMappings\": $map, \"gidMappings\": $map,"
		userns='{ "type": "user" },'
	fi
	for dir in /bin /usr /lib /lib64; do
		mounts+="{ \"source\": \"$dir\", \"destination\": \"$dir\", \"options\": [ \"bind\" ] },"
	done
	rm -rf $bundle && mkdir -p $bundle/rootfs/{bin,usr,lib,lib64,proc,dev,tmp} &&
		chown -R "$1:$1" $bundle/rootfs || return
	cat >$bundle/config.json <<-END
		{ "ociVersion": "1.0.2", "root": { "path": "rootfs" },
		  "process": { "args": [ "sh", "-c", "$2" ], "cwd": "/", "env": [ "PATH=/usr/bin:/bin" ],
		    "capabilities": { "bounding": $caps, "effective": $caps, "permitted": $caps } },
		  "mounts": [ $mounts { "type": "proc", "source": "proc", "destination": "/proc" },
		    { "type": "tmpfs", "source": "tmpfs", "destination": "/dev" } ],
		  "linux": { $map "namespaces": [ $userns { "type": "pid" }, { "type": "network" },
		    { "type": "ipc" }, { "type": "uts" }, { "type": "mount" } ] },
		  "hooks": { "createRuntime": [ $hook ], "poststop": [ $hook ] } }
	END
}

# The guest's root is an initramfs, from which pivot_root(2) does not work.
run() { write_config "$@" && on 1 "$runc" run --no-pivot -b $bundle web </dev/null; }
detached() { [ -z "$(ctl 1 container show)" ]; }
explain() { cat "$tmp/holder"; }

mount -t cgroup2 none /sys/fs/cgroup
: >"$tmp/holder"
check 'two nodes form a cluster' nodes_up 2
on 2 gsock store serve conf "$tmp/conf" --name a &>/dev/null &
on 2 gsock lock host -- sleep 1000 &
check 'the host has a store' wait_for 20 on 1 gsock store init conf a
on 1 gsock kv put conf /greeting hello

probe='gsockctl status; gsock kv get conf /greeting; echo; gsock kv put conf /greeting x;'
probe+=' gsock lock -n host -- true; gsockctl access add lock:host; gsockctl node set standalone on;'
probe+=' exec gsock lock web -- sleep 1000'
said() { grep -E "$1" "$tmp/holder"; }

for root in 0 100000; do
	kind="uid 0 is $root"
	run $root "$probe" >"$tmp/holder" 2>&1 &
	pid[runc]=$!
	check "$kind: the container holds its lock" wait_for 60 shows holds on 2 gsock lock show web
	check "$kind: the other host is kept out" exits 1 on 2 gsock lock -n web -- true
	check "$kind: status names the node" said '^attached: the container web uses node'
	check "$kind: it reads the store" said '^hello'
	check "$kind: it cannot write the store" said 'only read'
	check "$kind: it cannot use another lock" said 'lock:host: permission denied'
	check "$kind: it cannot configure the node" \
		test "$(grep -c 'run the command on the host' "$tmp/holder")" = 2

	if [ $root = 0 ]; then
		check 'the host detaches it' ctl 1 container detach web
	else
		check 'the runtime kills it' on 1 "$runc" kill web KILL
	fi
	check "$kind: the lock passes on" on 2 gsock lock -w 30 web -- true
	check "$kind: the container ends" wait_for 30 exited runc
	check "$kind: it is no longer attached" detached
done
check 'the services of the host are unharmed' gives 0 hello on 1 gsock kv get conf /greeting
finish
