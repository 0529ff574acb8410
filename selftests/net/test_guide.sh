#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the recipes of the administrator's guide, except for apt, while a client writes to
# the store. After each recipe, the store has all writes that it has confirmed.
# check: extended VMFILES='tools/packaging tools/docs/admin-guide.rst'
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"
needs_guest 'it changes global settings'
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/lib/hosts.sh"
guide=/root/admin-guide.rst
prompt='^([][a-z0-9-]+)# (.*)'
# The ids of the keys in the guide, and those of this run.
declare -A key_id=()

# recipe TITLE: print the lines of that section that are commands, or their output.
recipe() {
	awk -v title="$1" '
		/^(===+|---+)$/ { inside = previous == title }
		{ previous = $0 }
		!NF { block = 0 }
		/^ +[^ ]+# / { block = 1 }
		inside && block { sub(/^ +/, ""); print }' $guide
}

# prints HOST COMMAND SHOWN...: the output has the lines SHOWN, in which ... is any text.
prints() {
	local out status line id='[0-9a-f]{8}' shown
	out=$(on "$1" sh -c "$2" 2>&1 </dev/null)
	status=$?
	echo "${names[$1]}# $2"$'\n'"$out"
	[[ $status = 0 || ${3-} = 'no quorum'* ]] || return
	for line in "${@:3}"; do
		if [[ $line =~ $id ]] && shown=${BASH_REMATCH[0]} && [[ $out =~ $id ]]; then
			key_id[$shown]=${BASH_REMATCH[0]}
			line=${line//$shown/${key_id[$shown]}}
		fi
		line=${line//.../*}
		[[ $out == *${line// /*( )}* ]] || return
	done
}

# step HOSTS COMMAND SHOWN...
step() {
	local command=$2 i ran=1
	for i in "${!key_id[@]}"; do command=${command//$i/${key_id[$i]}}; done
	[ "$1" != host ] || { sh -c "$command"; return; }
	for i in "${!names[@]}"; do
		# shellcheck disable=SC2053 # The prompt is a pattern.
		[[ ${names[i]} == $1 && -n ${pid[host$i]-} ]] || continue
		ran=0
		case $command in
		apt\ *) ;;
		reboot) on "$i" systemctl halt && power_off "$i" && power_on "$i" && on "$i" systemctl boot ;;
		*\ status*) wait_for 60 prints "$i" "$command" "${@:3}" || prints "$i" "$command" "${@:3}" ;;
		*) prints "$i" "$command" "${@:3}" ;;
		esac || return
	done
	return $ran
}

# follow TITLE [HOST]: run a recipe, optionally with HOST in the place of db1.
follow() {
	local line next=()
	shopt -s extglob
	recipe "$1" | sed "s/db1/${2:-db1}/" >"$dir/recipe"
	while read -r line <&3; do
		if [[ $line =~ $prompt ]]; then
			set -- "${BASH_REMATCH[@]:1}"
			((${#next[@]} == 0)) || step "${next[@]}" || return
			next=("$@")
		else
			next+=("$line")
		fi
	done 3<"$dir/recipe"
	((${#next[@]})) && step "${next[@]}"
}

# ---- the client ----

write_forever() {
	local n=0
	while read -rt 1 _ <>/tmp/sleep.fifo || ((++n)); do
		/bin/nsenter "-n/run/netns/n$((1 + n % 2))" gsock kv conf put -t 3 /$n x &&
			echo "/$n x" >>"$dir/confirmed"
	done
}
start_client() {
	: >"$dir/confirmed"
	write_forever >/dev/null 2>&1 &
	pid[client]=$!
}
more_writes() { [ "$(wc -l <"$dir/confirmed")" -gt "$1" ]; }
# intact N: the store takes writes, and host N reads all that were confirmed.
intact() {
	wait_for 60 more_writes $(($(wc -l <"$dir/confirmed") + 1)) || return
	sort "$dir/confirmed" >"$dir/expected"
	on "$1" gsock kv conf list >"$dir/listed" &&
		! sort "$dir/listed" | comm -13 - "$dir/expected" | grep .
}
works() { follow "$@" && intact 1; }

# new_host N NAME: a machine with the packages. All hosts learn its name.
declare -A records=()
new_host() {
	local i
	names[$1]=$2
	records[$2]="$2=10.0.0.$1 $2-b=10.0.1.$1"
	install_host "$1" && power_on "$1" || return
	for i in "${!names[@]}"; do
		# shellcheck disable=SC2068 # Each record has two words.
		[ -z "${pid[host$i]-}" ] || dns "$i" ${records[@]}
	done
}

# ---- the recipes ----

for i in 1 2 3; do new_host $i db$i; done
check 'forming a cluster' follow 'Forming a cluster'
shows_file() {
	grep -v '^#' "$dir/2/etc/gsock.conf" >"$dir/settings" &&
		sed -n "/^    key use/,/^$/{/^$/q; s/^ *//; s/52eb32ea/${key_id[52eb32ea]-}/; p}" $guide |
		diff "$dir/settings" -
}
check 'the guide shows the file' shows_file
start_client
new_host 4 db4
check 'adding a node' works 'Adding a node'
check 'removing a node' works 'Removing a node'
power_off 3 4
new_host 4 db3
check 'replacing a node' works 'Replacing a node'
damage_disk() {
	on 4 systemctl stop gsock-store@conf && seq 1000 >"$dir/4/lib/gsock/conf/replica.db" &&
		on 4 systemctl start gsock-store@conf
}
check 'a damaged disk' eval 'damage_disk && works "A damaged disk"'
check 'replacing the key' works 'Replacing the key'
check 'all nodes still have the same file' cmp "$dir"/{1,4}/etc/gsock.conf
decrypt() {
	step 'db[1-3]' "sed -i 's/^key use.*/key use none/' /etc/gsock.conf" &&
		step 'db[1-3]' 'systemctl restart gsock' &&
		step db1 'gsockctl status' 'healthy: 3 of 3' 'not encrypted' && intact 1
}
check 'turning encryption off' decrypt
check 'turning it on' works 'Turning encryption on or off'
for host in db2 db3; do check "rolling restart: $host" works 'Rolling restart' $host; done
overfill() {
	head -c 200000 /dev/zero | on 1 gsock kv conf put /junk/1 && on 1 gsock store quota conf 100K
}
check 'a full store' eval 'overfill && works "A full store"'
for host in db2 db3; do check "upgrading a store: $host" works 'Upgrading a store' $host; done
check 'upgrading' works Upgrading
check 'rolling back' works 'Rolling back'

# The store loses the writes after the backup or the snapshot, but reuses no number.
token() { on 1 gsock lock guide --store conf -- sh -c 'echo $GSOCK_TOKEN'; }
revision() { on 1 gsock -j kv conf put /probe x | tr -d ' \n' | sed 's/.*"revision":\([0-9]*\).*/\1/'; }
note_numbers() { last_token=$(token) && last_token=$(token) && last_revision=$(revision); }
numbers_rise() { [ "$(token)" -gt "$last_token" ] && [ "$(revision)" -gt "$last_revision" ]; }
# recovers TITLE: after the recipe, the store has the writes in $dir/kept, and new ones.
recovers() {
	follow "$1" && numbers_rise && cp "$dir/kept" "$dir/confirmed" && intact 1
}
cp "$dir/confirmed" "$dir/kept"
check 'taking a backup' works 'Taking a backup'
note_numbers
check 'restoring a backup' recovers 'Restoring a backup'

# on_replicas COMMAND: run it while the store is stopped. cp keeps the inodes, like a snapshot.
on_replicas() {
	local i
	for i in 1 2 4; do on $i systemctl stop gsock-store@conf && on $i sh -c "$1" || return; done
	for i in 1 2 4; do on $i systemctl start gsock-store@conf || return; done
}
cp "$dir/confirmed" "$dir/kept"
on_replicas 'cp -a /var/lib/gsock/conf /var/lib/snapshot' && intact 1 && note_numbers
on_replicas 'cp /var/lib/snapshot/* /var/lib/gsock/conf'
check 'a rollback of all disks' recovers 'After a rollback of all disks'

userns_sockets 0
userns_bearers 0
/usr/bin/unshare -r -n sleep 99999 &
pid[owner]=$!
wait_for 10 grep -q sleep /proc/$!/comm
OWNER=${pid[owner]} new_host 3 app
check 'containers' works Containers
power_off 3

ip link add br1 up type bridge
for i in 1 2 4; do
	ip link add w$i up master br1 type veth peer name eth1 netns n$i
	ip -n n$i addr add 10.0.1.$i/24 dev eth1 && ip -n n$i link set eth1 up
done
check 'two networks' works 'Two networks'
first_fails() {
	link_cut 1 2 4 && wait_for 20 gives 1 '3 of 3.*10.0.0.2' on 1 gsockctl status && intact 1
}
check 'the cluster works without the first' first_fails
link_heal 1 2 4

power_off 2 4
check 'a lost quorum' works 'When most nodes are lost for good'
kill_bg client
they_return() {
	power_on 2 && on 2 systemctl boot && power_on 4 && on 4 systemctl boot &&
		wait_for 60 gives 1 'a split brain is likely: 2 nodes' on 1 gsockctl status
}
check 'status warns when the lost nodes return' they_return
power_off 1 2 4

new_host 1 db1 && new_host 2 db2 && new_host 3 arbiter
check 'two nodes and a tie-breaker' follow 'Two nodes and a tie-breaker'
start_client
check 'either of the two may fail' eval 'intact 1 && power_off 1 && intact 2 &&
	power_on 1 && on 1 systemctl boot && wait_for 60 healthy 1 && power_off 2 && intact 1'
echo '/lost x' >>"$dir/confirmed"
check 'the comparison detects a lost write' gives 1 '^/lost x$' intact 1

ip link del br1
check 'all nodes can be removed' nodes_down
rm -r "$dir"
finish
