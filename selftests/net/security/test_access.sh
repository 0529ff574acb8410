#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Access rules as the administrator writes them, against a hostile user on either node.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
chmod 777 "$tmp"

# as NODE UID COMMAND..., and "job NAME NODE UID COMMAND..." for the background.
as() { /bin/nsenter "-n/run/netns/n$1" -S "$2" -G "$2" "${@:3}"; }
job() { launch "$1" "$tmp/$1.log" /bin/nsenter "-n/run/netns/n$2" -S "$3" -G "$3" "${@:4}"; }
everywhere() { ctl 1 "$@" && ctl 2 "$@"; }

check 'two nodes form a cluster' nodes_up 2
subtest 'the kernel enforces roles, rules and attachments' api_access

# ---- taking a name ----

squat() { job "$1" 2 1002 gsockctl cat -k "$2" && wait_for 10 group_has 1 "$2" 1; }
squat squatter lock:taken
check "root's error names the user, the host and the remedy" \
	gives 71 "user 1002 on n2.*'access add'.*'gsockctl group del lock:taken'" on 1 gsock lock taken -- true
check 'only root can delete a group' gives 1 CAP_NET_ADMIN as 1 1002 gsockctl group del lock:taken
check 'root reserves the name' ctl 1 access add lock:taken
check 'and deletes the group' ctl 1 group del lock:taken
job loop 2 1002 sh -c 'while :; do gsockctl cat -k lock:taken; usleep 50000; done'
check 'and has the lock, although the user keeps trying' on 1 gsock lock taken -- true
kill_bg loop

by_rule() {
	squat squatter service:taken && ctl 1 access add 'service:t*' &&
		on 1 gsock service add taken -- true
}
check 'a rule takes a name from a user on a node that lacks the rule' by_rule

# The holder ignores SIGTERM, and appends to the file until it is killed.
# shellcheck disable=SC2016 # The holder expands $0.
hold='trap "" TERM; while :; do echo $0 >>'$tmp'/turns; usleep 20000; done'
one_holder() {
	: >"$tmp/turns" && chmod 666 "$tmp/turns" &&
		job user 2 1002 gsock lock turn -- sh -c "$hold" user &&
		wait_for 10 grep user "$tmp/turns" && ctl 1 access add lock:turn &&
		job root 1 0 gsock lock turn -- sh -c "$hold" root &&
		wait_for 10 grep root "$tmp/turns" && wait_for 10 exited user &&
		ctl 2 access add lock:turn && ! as 2 1002 gsock lock -n turn -- true &&
		! exited root && [ "$(uniq "$tmp/turns" | xargs)" = 'user root' ]
}
check 'rolling a rule out never gives a lock two holders' one_holder
check 'a user cannot watch that lock' gives 1 'permission denied' as 2 1002 gsock lock show turn
ctl 2 access add lock:turn reader user 1002
check 'a reader can' gives 0 holds as 2 1002 gsock lock show turn
check 'but cannot break it' no as 2 1002 gsock lock break turn
kill_bg root

# contend NAME NODE UID: wait for the lock "peers", and hold it until it is taken away. The file
# is a new one, because the command of the last holder above may still be writing.
contend() { job "$1" "$2" "$3" gsock lock peers -- sh -c "${hold/turns/peers}" "$1"; }
members_contend() {
	: >"$tmp/peers" && chmod 666 "$tmp/peers" &&
		everywhere access add lock:peers member user 990 owner user 991 &&
		contend first 1 990 && wait_for 10 grep first "$tmp/peers" &&
		contend second 2 990 && wait_for 10 group_has 1 lock:peers 2
}
check 'members by rule hold a lock and wait for it' members_contend
check 'a member cannot break it, and is told which role can' \
	gives 1 "role 'owner'" as 2 990 gsock lock break peers
check 'nor evict its holder' gives 1 owner as 2 990 gsockctl member evict lock:peers \
	"$(ctl 1 member show lock:peers | awk 'NR == 2 { print $2 "/" $4 }')"
check 'the holder keeps the lock' test "$(uniq "$tmp/peers")" = first
owner_breaks() {
	as 2 991 gsock lock break peers && wait_for 10 grep second "$tmp/peers" &&
		wait_for 10 exited first && [ "$(uniq "$tmp/peers" | xargs)" = 'first second' ]
}
check 'an owner by rule breaks it, and the holders do not overlap' owner_breaks
kill_bg first second

find_as_reader() {
	job web 1 0 gsock --mode 0644 service add web port=80 -- sleep 1000 &&
		wait_for 10 gives 0 port=80 as 2 1002 gsock service find web &&
		! as 2 1002 gsock service add web -- true && group_has 1 service:web 1
}
check 'a reader finds a service, and cannot offer it' find_as_reader
kill_bg web

# ---- stores and commit groups ----

store_by_rule() {
	ctl 1 access add store:app owner user 990 &&
		ctl 2 access add store:app owner user 991 client user 992 reader group 993 &&
		job store 1 990 gsock store serve app "$tmp/app" --name a &&
		wait_for 20 as 2 991 gsock store init app a && as 2 992 gsock kv put app /k v
}
check 'a store runs as an account whose number differs between the hosts' store_by_rule
check 'root needs no option' gives 0 v on 2 gsock kv get app /k
check 'the account with the same number is refused' \
	gives 1 'permission denied' as 2 990 gsock kv get app /k
check 'a reader reads' gives 0 v as 2 993 gsock kv get app /k
check 'a reader cannot write' gives 1 'only read' as 2 993 gsock kv put app /k w
check 'a client cannot administer' gives 1 'only root' as 2 992 gsock store quota app 1G
check 'the value is unchanged' gives 0 v as 1 990 gsock kv get app /k
check 'a replica with the role owner has no warning' no grep warning "$tmp/store.log"
kill_bg store

check 'a rule that makes the replicas only members gets a note' \
	gives 0 "change 'member' to 'owner'" ctl 1 access add store:app member user 990
job store 1 990 gsock store serve app "$tmp/app" --name a
check 'such a replica warns' wait_for 20 grep "change 'member' to 'owner'" "$tmp/store.log"
check 'and serves' as 2 992 gsock kv put app /k w
check 'its user cannot administer' gives 1 "role 'owner'" as 1 990 gsock store quota app 1G
kill_bg store

rollout_keeps_state() {
	job first 1 990 map old && wait_for 20 as 1 990 map old set k v &&
		ctl 2 access add old member user 991 &&
		gives 1 'in use' as 2 991 timeout 10 map old &&
		! exited first && ctl 1 access add old member user 990 &&
		job second 2 991 map old && wait_for 10 group_has 1 old 2 && ! exited first
}
check 'a rule that reaches another host first does not evict a group with state' \
	rollout_keeps_state
kill_bg first second

# The kernel knows nothing of a state on disk, so the other host takes the name over.
rollout_keeps_store() {
	job store 1 990 gsock store serve old "$tmp/old" --name a &&
		wait_for 20 as 1 990 gsock store init old a && as 1 990 gsock kv put old /k v &&
		ctl 2 access add store:old owner user 991 &&
		job spare 2 991 gsock store serve old "$tmp/new" --name b &&
		wait_for 20 exited store && wait_for 20 grep 'have no data' "$tmp/spare.log" &&
		ctl 1 access add store:old owner user 990 &&
		job store 1 990 gsock store serve old "$tmp/old" --name a &&
		wait_for 20 gives 0 '^v$' as 2 991 gsock kv get old /k
}
check 'a store then waits until its own host has the rule, and loses nothing' rollout_keeps_store
kill_bg store spare

# participant NODE MODE: start or restart a participant whose hook fails with a CSI.
participant() {
	kill_bg "c$1"
	job "c$1" "$1" 0 gsock --mode "$2" commit serve deploy "$tmp/c$1" -p c1,c2 --name "c$1" \
		--commit : --prepare "touch $tmp/hooked; printf 'x\\302\\233x' >&2; false"
	wait_for 10 shows "^c$1" on 1 gsock commit show deploy
}
runs_hook() { rm -f "$tmp/hooked" && as 2 1002 gsock commit run deploy </dev/null; [ -e "$tmp/hooked" ]; }
participant 1 0666 && participant 2 0666
check 'with --mode 0666, a user runs the hooks' runs_hook
check 'commit show escapes control characters' shows 'x\\xc2\\x9bx' on 1 gsock commit show deploy
participant 1 0644
check 'one restart with --mode 0644 withdraws that' no runs_hook
check 'and leaves commit show' shows '^c2' as 2 1002 gsock commit show deploy
participant 2 0600
check 'a restart with --mode 0600 withdraws that too' \
	shows 'permission denied' as 2 1002 gsock commit show deploy
kill_bg c1 c2

check '--secure works under a key' on 1 gsock --secure lock s -- true
check 'and not without one' gives 71 'needs encryption' unshare -n sh -c \
	'ip link set lo up && gsockctl bearer add 127.0.0.1 -f && gsock --secure lock s -- true'

# ---- user namespaces ----

as_tenant=(/usr/bin/setpriv --reuid 1002 --regid 1002 --clear-groups)
tenant=("${as_tenant[@]}" /usr/bin/unshare -Ur)
in_box() { "${as_tenant[@]}" /usr/bin/nsenter -t "${pid[box]}" -U --preserve-credentials "$@"; }

has_no_node() {
	userns_sockets 0 &&
		gives 1 userns_sockets "${tenant[@]}" -n gsockctl cat x </dev/null &&
		gives 71 userns_sockets "${tenant[@]}" -n gsock lock x -- true &&
		gives 71 userns_sockets "${tenant[@]}" -n gsock lock show &&
		gives 1 userns_sockets "${tenant[@]}" -n gsockctl node set dscp 1
}
check_in_guest 'with userns_sockets=0, a user namespace has no node' has_no_node
check_in_guest "it can use its host's network namespace" \
	on 2 "${tenant[@]}" gsockctl cat tenant </dev/null

attached_container_works() {
	launch box "$tmp/box" "${tenant[@]}" -n sleep 99999
	wait_for 10 grep -qx sleep "/proc/${pid[box]}/comm" &&
		ctl 2 container attach box pid "${pid[box]}" member lock:box &&
		in_box -n gsock lock box -- true
}
check_in_guest 'and root can attach it' attached_container_works

# Each attachment would give the user another quota.
cannot_attach() {
	ctl 2 container detach box && userns_sockets 1 &&
		in_box unshare -n "${as_standalone[@]}" gsockctl cat x </dev/null &&
		gives 1 'CAP_NET_ADMIN on the host' in_box unshare -n \
			gsockctl container attach own pid "${pid[box]}" member '*'
}
check_in_guest 'with userns_sockets=1, a user has a node but cannot attach to it' cannot_attach
kill_bg box

# ---- the configuration ----

rules() { ctl 1 access show | awk 'NR > 1 && $1 ~ /^r/ { $1 = $1; print }' | xargs; }
reload() { { grep -v "^access add 'r" "$tmp/conf" && printf '%s\n' "$@"; } | ctl 1 restore -; }
ctl 1 access add 'r.old' && ctl 1 access add r.daemon --source daemon
ctl 1 save >"$tmp/conf"
check "save prints the administrator's rules" \
	test "$(grep "^access add 'r\." "$tmp/conf")" = "access add 'r.old'"
check 'an account that this host lacks is a warning' gives 0 'omits .ghost' \
	reload "access add 'r*' member user nobody client user ghost" 'access add r.sys'
check "restore replaces the administrator's rules, and keeps the daemon's" \
	test "$(rules)" = 'r* - member user nobody r.daemon daemon only root r.sys - only root'
job kept 1 65534 gsockctl cat -k r.kept
wait_for 10 group_has 2 r.kept 1
check 'a faulty file changes nothing' gives 2 'not a role' reload 'access add r.a admin user 1'
check 'a reload that moves a grant to another rule evicts nobody' \
	reload 'access add r*' 'access add r.kept member user nobody'
check 'nor does stopping the service' ctl 1 restore /dev/null
check 'the member is still there' no exited kept
check 'a command needs existing accounts' gives 2 'no user .ghost' ctl 1 access add r member user ghost
check 'a rule of a unit yields to the file' ctl 1 access add r.kept --source unit --if-free
check 'access show names the rule that applies' gives 0 'r.kept +- +member' ctl 1 access show r.kept

check 'all nodes can be removed' nodes_down
finish
