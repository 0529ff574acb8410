# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# A cluster of three nodes, and the attacks of helpers/outsider.c on it. Source lib.sh
# first. The outsider lives in the namespace n9.
#
# Each function attack_NAME returns 0 if the attack has worked, and 1 if it has failed
# although all its datagrams arrived. Any other outcome proves nothing, and returns 2.
# shellcheck disable=SC2154 # lib.sh sets pid and scale.
dir=$(mktemp -d)
key_dir=/etc/gsock/keys
# The id of the cluster's key, or empty for none, and that of the outsider's key.
key='' own_key=$(gsockctl key generate)

works() { "attack_$1"; set -- $?; outsider_stop; [ "$1" = 0 ]; }
fails() { "attack_$1"; set -- $?; outsider_stop; [ "$1" = 1 ]; }
has() { grep -q -- "$2" "$dir/$1"; }
lines() { grep -c -- "$2" "$dir/$1"; }
has_lines() { [ "$(lines "$2" "$3")" -ge "$1" ]; }

explain() {
	local i
	(cd "$dir" && tail -n 3 ./*.log) | grep . | cut -c -120
	for i in 1 2 3; do
		in_node $i gsockctl status | head -n 2
		in_node $i gsockctl counters show | grep drop_ | xargs
	done
}

# ---- the cluster ----

# start N...: configure these nodes. They count their hosts from the peers 1 to 3, and
# also discover other nodes.
start() {
	local i
	for i; do
		in_node "$i" gsockctl restore - <<-END || return
			node set id $i cluster test heartbeat $((100 * scale))ms detect $((600 * scale))ms
			key use ${key:-none}
			peer add $(addr 1)
			peer add $(addr 2)
			peer add $(addr 3)
			bearer add $(addr "$i") discover on
		END
	done
}

# stop N...: end the members of these nodes, and remove their configuration.
stop() {
	local i
	for i; do
		kill_bg "member$i"
		in_node "$i" gsockctl restore /dev/null 2>/dev/null || return
	done
}

# member N [ORDER]: start a member that logs to N.log, and sends the text of `say N`.
member() {
	rm -f "$dir/$1".{in,log}
	mkfifo "$dir/$1.in"
	# Open the FIFO before the fork, so that it keeps a text that comes at once.
	{
		/bin/nsenter "-n/run/netns/n$1" gsockctl cat bank -o "${2:-total}" <&3 &
	} 3<>"$dir/$1.in" >"$dir/$1.log" 2>&1
	pid[member$1]=$!
}
say() { echo "$2" 1<>"$dir/$1.in"; }

# Succeed if a new message of node 2 reaches node 3.
said=0
delivers() { say 2 "ping $((++said))" && wait_for 10 has 3.log "ping $said\$"; }

network_up() {
	local i
	bridge_up
	for i in 1 2 3 4 9; do link_up $i || return; done
	printf 'qdisc add dev v%s ingress\n' 1 2 4 | tc -batch -
}

# Start or restart the nodes 1 to 3, with a member on each.
cluster_up() {
	local i
	stop 1 2 3 4 && link_heal 1 2 3 && start 1 2 3 || return
	for i in 1 2 3; do member $i; done
	for i in 1 2 3; do wait_for 20 has $i.log ' 3 members' || return; done
}

# ---- the outsider ----

# outsider_run ATTACK...: become the outsider. Call this in a subshell.
outsider_run() {
	local options=()
	[ "${IPV:-4}" = 4 ] || options+=(-6)
	[ -z "$key" ] || options+=(-c "$key_dir/$key.key" -k "$key_dir/$own_key.key")
	exec outsider "${options[@]}" "$@"
}

# outsider_start N ATTACK...: start an attack. Unless N is 0, the datagrams of node N then
# reach only the outsider.
intercepted=0
outsider_start() {
	local protocol=ip
	[ "${IPV:-4}" = 4 ] || protocol=ipv6
	intercepted=$1
	[ "$1" = 0 ] || tc filter add dev "v$1" ingress protocol $protocol \
		flower ip_proto udp action drop || return
	: >"$dir/outsider.log"
	outsider_run "${@:2}" >"$dir/outsider.log" 2>&1 &
	pid[outsider]=$!
	poll=0.01 wait_for 10 has outsider.log ready
}

outsider_stop() {
	[ "$intercepted" = 0 ] || tc filter del dev "v$intercepted" ingress
	intercepted=0
	kill_bg outsider
}

# Print the counters of node 3 that forgeries may or may not change.
counters() {
	local all name pattern
	all=$(in_node 3 gsockctl -j -a counters show)
	for name in drop_plain drop_key drop_tag view_changes; do
		pattern="\"$name\": *([0-9]+)"
		[[ $all =~ $pattern ]] && printf '%s ' "${BASH_REMATCH[1]}"
	done
}

# Begin an attack that forges datagrams.
forger_start() {
	read -ra before <<<"$(counters)"
	outsider_start "$@"
}

# refused [DESTINATION]: end such an attack. Return 1 if node 3 has counted exactly the
# four disguises of each forgery to it, or to that address, and the cluster is undisturbed.
refused() {
	local n expected
	outsider_stop
	n=$(lines outsider.log "^forged to ${1:-3}")
	expected="$((before[0] + n)) $((before[1] + n)) $((before[2] + 2 * n)) ${before[3]} "
	echo "$n forgeries; counters: $(counters); expected: $expected"
	[ "$n" -gt 0 ] && [ "$(counters)" = "$expected" ] && delivers && return 1
	return 2
}

# ---- attacks that read or forge ----

# captured BYTES: succeed if the outsider has logged at least that much payload.
captured() {
	awk -v least="$1" '/^payload/ { all += $2 } END { exit all < least }' "$dir/outsider.log"
}

# visible BYTES: return 0 if the outsider has read nine tenths of at least that much
# payload, and 1 if it has read nothing. The outsider may run later than the receiver.
visible() {
	wait_for 10 captured "$1" || { cat "$dir/outsider.log"; return 2; }
	awk '/^payload/ { all += $2; seen += $4 }
		END {
			print seen " of " all " bytes are visible"
			if (seen > 0.9 * all)
				exit 0
			exit seen ? 2 : 1
		}' "$dir/outsider.log"
}

attack_read() {
	outsider_start 0 eavesdrop && say 2 "$(printf 'secret %s ' {1..300})" && delivers ||
		return 2
	visible 3000
}

# Transfer a state of 50,000 bytes from node 2 to node 3, and wait for the outcome.
transfer() {
	local i rc=0 group=state$((++said))
	for i in 2:initialized 3:'received\|corrupt'; do
		: >"$dir/state.log"
		/bin/nsenter "-n/run/netns/n${i%:*}" state_member $group 50000 0 \
			>>"$dir/state.log" 2>&1 &
		pid[state${i%:*}]=$!
		wait_for 10 has state.log "${i#*:}" || rc=1
	done
	kill_bg state3 state2
	return $rc
}

attack_read_state() {
	outsider_start 0 eavesdrop && transfer && has state.log 'received 50000' || return 2
	visible 50000
}

attack_alter_state() {
	forger_start 2 alter-state && transfer || return 2
	has state.log corrupt && return
	has state.log 'received 50000' || return 2
	refused
}

attack_cut_state() {
	forger_start 2 cut-state && transfer && has state.log received || return 2
	has state.log 'received 50000' || return 0
	refused
}

# forged_message ATTACK PADDING: make node 3 deliver another total message than node 2.
forged_message() {
	local n=$((++said))
	forger_start 2 "$1" "pay $n to anne" "pay $n to evil" &&
		say 2 "$2pay $n to anne$2" && wait_for 10 has 2.log "pay $n to anne" &&
		wait_for 10 has 3.log "pay $n to" || return 2
	[ "$1" != gso ] || has outsider.log unsegmented || return 2
	has 3.log "pay $n to evil" || refused
}
attack_forge() { forged_message message ''; }
# The datagrams of a GSO packet have one length. So the message fills three, over IPv4 and IPv6.
attack_gso() { forged_message gso "$(printf %2200s .)"; }

attack_goodbye() {
	forger_start 2 goodbye && wait_for 10 has_lines 2 outsider.log forged || return 2
	wait_for 1 has 1.log 'node left' || refused
}

attack_join() {
	local rc=0
	# A closed cluster would keep the node out even without a key.
	ctl 3 cluster set open on || return 2
	forger_start 4 join && start 4 && member 4 && say 4 'from outside' || return 2
	wait_for 4 has 3.log 'from outside' || rc=1
	stop 4
	[ $rc = 0 ] && return
	! in_node 3 gsockctl peer show | grep "^$(addr 4) " || return 2
	# Unless its source is a peer, only a multicast is authenticated at all.
	refused 0
}

# Keep node 3 from reporting that the multicasts of node 2 no longer arrive.
reports_multicast() { in_node 3 gsockctl status | grep "multicast from $(addr 2) no longer"; }
attack_hide_multicast() {
	outsider_start 2 hide-multicast && wait_for 10 has outsider.log forged || return 2
	wait_for 10 reports_multicast || return 0
	grows 3 drop_tag
}

# ---- attacks that only copy; each leaves the cluster in need of cluster_up ----

# grows N COUNTER: return 1 once this counter of node N has grown by 10, else 2.
grows() {
	local least=$(($(counter "$1" "$2") + 10))
	wait_for 5 eval "[ \$(counter $1 $2) -ge $least ]" && return 1
	return 2
}

# Hide the death of node 2 for five detection times.
attack_replay() {
	outsider_start 0 replay && wait_for 10 has outsider.log recorded &&
		kill -USR1 "${pid[outsider]}" && link_cut 2 || return 2
	wait_for 3 view_is 1 2 || return 0
	grows 1 drop_replay
}

peer_2_up() { in_node 1 gsockctl peer show | grep "^$(addr 2) .* up "; }

# Replay all that node 2 has sent since its start, when it is dead and node 1 has rebooted.
attack_old_session() {
	stop 1 2 3 && link_heal 1 2 3 && outsider_start 0 replay && start 1 2 3 &&
		wait_for 20 all_in_view 3 1 && wait_for 10 has outsider.log recorded &&
		link_cut 2 3 && ip netns del n1 && link_up 1 &&
		tc qdisc add dev v1 ingress && ip -n n9 neigh flush all && start 1 &&
		kill -USR1 "${pid[outsider]}" || return 2
	wait_for 3 peer_2_up || grows 1 drop_unverified
}

expects() { in_node 1 gsockctl -j node show | grep "\"bootstrap_hosts\": *$1,"; }

# Make node 1 take its peers for its own addresses, and deliver safe messages alone.
attack_reflect() {
	stop 1 && outsider_start 1 reflect && start 1 && member 1 safe && say 1 alone &&
		delivers || return 2
	wait_for 4 has 1.log alone && return
	has_lines 10 outsider.log copied && expects 3 && return 1
	return 2
}

# Make node 1 take the addresses of nodes 2 and 3 for one node, so that it expects only
# two hosts.
attack_relay() {
	stop 1 2 3 && link_cut 3 && outsider_start 1 relay &&
		ip -n n1 neigh replace "$(addr 3)" lladdr 02:00:00:00:00:03 dev eth0 &&
		start 1 2 || return 2
	wait_for 4 expects 2
	set -- $?
	ip -n n1 neigh del "$(addr 3)" dev eth0
	has_lines 10 outsider.log copied && return "$1"
	return 2
}

# Fill the table of peers with addresses that no node has.
attack_hello() {
	outsider_start 0 hello && wait_for 10 has_lines 3 outsider.log copied || return 2
	in_node 1 gsockctl peer show | grep discovered
}
