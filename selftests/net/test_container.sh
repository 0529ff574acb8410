#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# A network namespace that nobody has configured is standalone only while its host is.
# The host is the initial namespace, so this script changes the node of the machine.
# test_module.sh covers a host that is clustered by the module parameter.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
needs_guest 'it configures the node of the host'
userns_sockets 1

dir=$(mktemp -d)
cause='host belongs to a cluster.*node set standalone on'
unprivileged=(/usr/bin/setpriv --reuid 1000 --regid 1000 --clear-groups)
# A command that writes its PID to the file that is its argument, and then waits.
# shellcheck disable=SC2016
job=(sh -c 'echo $$ >"$0"; exec sleep 99999')

# container NAME [PREFIX...]: create a network namespace, by way of the command PREFIX.
container() {
	"${@:2}" unshare -n sleep 99999 &
	pid[$1]=$!
	wait_for 10 grep -qx sleep "/proc/$!/comm"
}
inside() { /bin/nsenter -t "${pid[$1]}" -n "${@:2}"; }
# spawn NAME CONTAINER COMMAND...: run COMMAND in the background, with its output in $dir/NAME.
spawn() { launch "$1" "$dir/$1" /bin/nsenter -t "${pid[$2]}" -n "${@:3}"; }

# grants|refuses PREFIX...: request a lock by way of the command PREFIX.
grants() { gives 0 granted "$@" gsock lock -n probe -- echo granted; }
refuses() { gives 71 "$cause" "$@" gsock lock -n probe -- echo granted; }
# state_is CONTAINER STATE
state_is() { inside "$1" gsockctl node show | grep "^state *$2"; }

# join_cluster PREFIX...: make a node the only member of a cluster.
join_cluster() {
	"$@" ip link set lo up &&
		printf '%s\n' 'node set expected-votes 1' 'bearer add 127.0.0.1' | "$@" gsockctl -b -
}
leave_cluster() { gsockctl restore /dev/null && gsockctl node set standalone on; }

# ---- a machine without any configuration ----

for name in early idle chosen mistyped copied; do container $name || exit; done
check 'an unconfigured host grants a lock' grants env
check 'so does a container on it' grants inside early
check 'the host has no host to follow' gives 1 'this is the host' gsockctl node set standalone auto

spawn holder early gsock lock primary -- "${job[@]}" "$dir/job"
check 'the container holds a lock' wait_for 10 test -s "$dir/job"
inside chosen gsockctl node set standalone on
spawn chosen_holder chosen gsock lock primary -- "${job[@]}" "$dir/chosen_job"
check 'so does one that has chosen to be standalone' wait_for 10 test -s "$dir/chosen_job"

# None of these commands is a choice to be standalone.
bad_batch() {
	inside mistyped ip link set lo up &&
		printf '%s\n' 'peer add 10.9.9.1' 'bearer add 10.9.9.2' | inside mistyped gsockctl -b -
}
check 'a failed batch is rolled back' gives 1 'not an address of this node' bad_batch
check 'that container is still standalone' grants inside mistyped
inside copied gsockctl node set detect 2000
inside copied gsockctl save >"$dir/saved"
check 'a container restores what it has saved' inside copied gsockctl restore "$dir/saved"

# ---- the host joins a cluster ----

check 'the host is configured' join_cluster env
check 'a running container is suspended when that command returns' state_is early suspended
check 'the holder of its lock is stopped' wait_for 10 gone "$(cat "$dir/job")"
check 'it grants no further lock' refuses inside early
check 'nor does a container that had not used groups' refuses inside idle
check 'nor the one that was rolled back' refuses inside mistyped
check 'nor the one that was restored' refuses inside copied
check 'nor a new one' refuses unshare -n
check 'nor a rootless one' refuses "${unprivileged[@]}" /usr/bin/unshare -r -n
check 'nor one inside a standalone container' refuses inside chosen unshare -n
check 'the container that has chosen keeps its lock' kill -0 "$(cat "$dir/chosen_job")"
check 'the host grants locks' wait_for 20 grants env
check 'status names the cause' gives 2 "$cause" inside idle gsockctl status
check 'so does node show' gives 0 'host belongs to a cluster' inside idle gsockctl node show

# ---- every way to use groups ----

names_cause() {
	local out status
	out=$(cd "$dir" && inside idle timeout $((20 * scale)) gsock "$@" 2>&1 </dev/null)
	status=$?
	echo "status $status: $out"
	[[ $status != 0 && $status != 124 && $status != 143 && $out =~ $cause ]]
}
while read -r -a command; do
	check "gsock ${command[*]} names the cause" names_cause "${command[@]}"
done <<-END
	lock --unsafe a -- true
	lock --stand-by a -- true
	lock show a
	lock break a
	service add a -- true
	service find a
	store serve a store --name one
	store create a one
	store status a
	store metrics a
	store add a two
	store force a one
	store shards a
	kv a get /key
	kv a put /key value
	kv a list
	kv a watch
	kv a lease grant 5s
	kv a hold /key value -- true
	kv a mirror / mirror
	backup send a
	commit serve a commit --name one -p one --commit true
	commit run a
	commit show a
	flow run lock a
	channel a
	gossip run a load=1
	gossip get a
	gossip find a name
	register serve a
	register init a
	register get a key
	register status a
END

python_names_cause() {
	inside idle python3 - <<-END
		import errno, gsock, re
		for use in (lambda: gsock.lock("a").__enter__(), lambda: gsock.KV("a")["/key"]):
		    try:
		        use()
		    except OSError as e:
		        assert e.errno == errno.ENOLINK and re.search("$cause", str(e)), e
		    else:
		        raise AssertionError("no error")
	END
}
# join_result CONTAINER TYPE: print the error of a socket that waits a second for its first view.
join_result() {
	inside "$1" python3 - <<-END
		import ctypes, errno, socket
		lib = ctypes.CDLL("libgsock.so.1")
		fd = lib.gsock_open(socket.$2 | socket.SOCK_NONBLOCK)
		lib.gsock_join(fd, b"$2")
		print(errno.errorcode.get(-lib.gsock_join_wait(fd, 1000), "joined"))
	END
}
if command -v python3 >/dev/null; then
	check 'Python names the cause' python_names_cause
	for type in SOCK_SEQPACKET SOCK_DGRAM; do
		check "$type: no view" gives 0 '^ETIMEDOUT$' join_result idle $type
		check "$type: a view after standalone on" gives 0 '^joined$' join_result chosen $type
	done
else
	skip 'Python, and sockets of both types' 'this guest has no Python'
fi

is_joining() { inside idle gsockctl socket show | grep -w chat; }
spawn readme idle readme
check "README's program waits in bind" wait_for 10 is_joining

# ---- the host is reconfigured, and stopped ----

gsockctl node set cluster renamed id 7
check 'a change of the host resumes no container' refuses inside idle
gsockctl restore /dev/null
check 'nor does stopping its service' refuses inside idle
check 'a new container is still suspended' refuses unshare -n
check "README's program has read no view" no test -s "$dir/readme"

# ---- ways out ----

inside idle gsockctl node set standalone on
check 'standalone on lets a container grant locks' grants inside idle
check "and README's program joins" wait_for 10 grep -x 'members: 1' "$dir/readme"
inside idle gsockctl node set standalone auto
check 'standalone auto takes that back' refuses inside idle
check 'the owner of a user namespace may choose too' \
	grants "${unprivileged[@]}" /usr/bin/unshare -r -n \
	sh -c 'gsockctl node set standalone on && "$@"' -
check 'that affects no other container' refuses inside idle
check 'a suspended container can join a cluster' join_cluster inside copied
check 'it then grants locks' wait_for 20 grants inside copied
check 'and cannot follow the host' \
	gives 1 'remove them first' inside copied gsockctl node set standalone auto
inside copied gsockctl restore /dev/null
inside mistyped gsockctl restore - <<<'baerer add 10.9.9.2' 2>/dev/null

# ---- the host leaves its cluster ----

check 'the host is made standalone' leave_cluster
check 'an unconfigured container works again' grants inside early
check 'so does a new one' grants unshare -n
check 'one that has been in a cluster stays suspended' state_is copied suspended
check 'so does one whose configuration has failed' state_is mistyped suspended

# ---- a container whose request is stalled ----

# The request holds the container's cfg_lock while it waits for rtnl_mutex.
stalled_container() {
	spawn stalled_holder stalled gsock lock primary -- "${job[@]}" "$dir/stalled_job"
	check 'another container holds a lock' wait_for 10 test -s "$dir/stalled_job"
	inside stalled ip link set lo up
	spawn rtnl stalled hold_rtnl
	wait_for 10 test -s "$dir/rtnl"
	if ! grep -qx held "$dir/rtnl"; then
		skip 'a stalled request' "$(cat "$dir/rtnl")"
		return
	fi

	spawn request stalled gsockctl bearer add 127.0.0.1 discover on
	check 'its request is stalled in the module' \
		wait_for 10 grep gsk_ "/proc/${pid[request]}/stack"
	gsockctl node set standalone off &
	pid[host]=$!
	check 'the host does not wait for it' wait_for 10 exited host
	check "and stops the holder of the container's lock" \
		wait_for 10 gone "$(cat "$dir/stalled_job")"

	spawn show stalled gsockctl node show
	check 'a second request waits' wait_for 10 grep gsk_ "/proc/${pid[show]}/stack"
	kill -9 "${pid[show]}"
	check 'until it is killed' wait_for 10 exited show

	kill_bg rtnl
	check 'the stalled request completes' wait_for 10 exited request
	gsockctl node set standalone on
}
container stalled && stalled_container

# ---- a container as a host ----

check 'a container joins a cluster on an unconfigured machine' join_cluster inside early
check 'a namespace inside it grants nothing' refuses inside early unshare -n
check 'nor does a namespace inside that' refuses inside early unshare -n unshare -n
check 'a namespace beside it still works' grants unshare -n

kill_bg "${!pid[@]}" 2>/dev/null
rm -r "$dir"
finish
