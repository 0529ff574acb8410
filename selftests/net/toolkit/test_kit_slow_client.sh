#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check: extended VMICOUNT=0
# A client behind a slow link gets a large range, moves hardly more bytes than that has, and
# delays nobody else. Node 4 has no replica. Stale reads do not wait for a stopped replica.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"

T=$(mktemp -d)
KEYS=300
VALUE=10000
PAUSE_MS=100
PAGE=262144

explain() { tail -n 5 "$T"/*.log "$T/figures"; }

# start NAME NODE COMMAND...: run it in the background, with its output in $T/NAME.log.
start() { launch "$1" "$T/$1.log" /bin/nsenter "-n/run/netns/n$2" "${@:3}"; }

store() {
	local i
	nodes_up 4 || return
	for i in 1 2 3; do start "r$i" "$i" gsock store serve conf "$T/r$i" --name "r$i"; done
	on 1 gsock store init conf r1,r2,r3 -t $((30 * scale)) &&
		on 1 kit_load conf /big/ "$KEYS" $((KEYS / 10)) "$VALUE" 1 10 >/dev/null
}

# limit RATE: replace the link to node 4, which resets its counters.
limit() {
	tc qdisc del dev v4 root 2>/dev/null
	tc qdisc add dev v4 root tbf rate "$1" burst 100k latency 50ms
}

# beside put|stale NODE COMMAND...: run COMMAND while a client on NODE times its calls.
beside() {
	rm -f "$T/stop" "$T/pauses.log"
	start pauses "$2" kit_pauses conf "$1" "$T/stop"
	wait_for 30 grep -qs ready "$T/pauses.log" && "${@:3}"
	local status=$?
	: >"$T/stop"
	wait "${pid[pauses]}" && return "$status"
}

no_pause() {
	local ms
	ms=$(tail -n 1 "$T/pauses.log")
	echo "# the slowest call took $ms ms" >>"$T/figures"
	[ "$ms" -le "$PAUSE_MS" ]
}

# carried BYTES: the link has carried at most a quarter more, with all headers, and a
# second copy of one page (D4 in toolkit.rst).
carried() {
	[[ $(tc -s qdisc show dev v4) =~ Sent\ ([0-9]+) ]] || return
	local bytes=${BASH_REMATCH[1]}
	echo "# the link carried $bytes bytes for $1; $(counter 4 rx_duplicates) duplicates so far" \
		>>"$T/figures"
	[ "$bytes" -le $(($1 * 5 / 4 + PAGE)) ]
}

# lists PREFIX KEYS: node 4 lists so many keys, with the default timeout.
lists() { [ "$(on 4 gsock kv list conf "$1" 2>"$T/list.log" | wc -l)" = "$2" ]; }

# mirrored KEYS: each of the four mirrors has so many files.
mirrored() { [ "$(find "$T"/mirror? -name '[0-9]*' | wc -l)" = $((4 * $1)) ]; }

# mirror PREFIX KEYS
mirror() {
	local i status
	rm -rf "$T"/mirror?
	for i in 1 2 3 4; do start "m$i" 4 gsock kv mirror conf "$1" "$T/mirror$i"; done
	POLL_MS=1000 wait_for 60 mirrored "$2"
	status=$?
	kill_bg m1 m2 m3 m4
	return "$status"
}

# slow_client RATE TEXT COPIES COMMAND PREFIX KEYS
slow_client() {
	limit "$1"
	check "$1: $2" beside put 1 "${@:4}"
	check_timing "$1: meanwhile no write takes over $PAUSE_MS ms" no_pause
	check_timing "$1: the link carries little else" carried $(($3 * $6 * VALUE))
}

stop_each_replica() {
	local i
	for i in 1 2 3; do
		kill -STOP "${pid[r$i]}" && sleep 0.5 && kill -CONT "${pid[r$i]}" || return
	done
}

check 'a store has 3 MB' store
slow_client 10mbit 'a client lists them' 1 lists /big/ $KEYS
slow_client 10mbit 'four mirrors get 1 MB each' 4 mirror /big/0000 100
slow_client 1mbit 'a client lists 1 MB' 1 lists /big/0000 100

limit 1gbit
check 'stale reads go on while each replica is stopped in turn' beside stale 4 stop_each_replica
check_timing "none takes over $PAUSE_MS ms" no_pause
cat "$T/figures"

kill_bg r1 r2 r3
check 'all nodes can be removed' nodes_down
rm -r "$T"
finish
