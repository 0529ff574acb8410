# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# The members of the demo's two groups, and the checks of what they have read. Each member is
# `gsockctl cat`. The group "chat" is slow enough to read. The group "busy" goes through the
# same faults, and its members send at the same moments, which puts the order to the test.
#
# The files, in the current directory:
#
#	chat.N, busy.N	the output of the member on node N
#	events		what has happened in "chat", in the format of diagram.py
#	suspended.N	is empty unless the member of "chat" on node N is suspended
#	senders.N	the processes that write the input of the members on node N
#	sending		exists while those processes are to write

# The three members of "chat" take turns. A round is shorter than the detection time of 1.2 s,
# so each member sends between a fault and the view that reports the fault.
turn_ms=300
round_ms=$((3 * turn_ms))
# The members of "busy" all send a burst of lines at the same moments.
burst_ms=150
burst_lines=10

# ---- the members ----

# event NODE KIND [ID]
event() { echo "$EPOCHREALTIME n$1 ${*:2}" >>events; }

# sleep_until PERIOD OFFSET: sleep until OFFSET ms after the next multiple of PERIOD ms.
sleep_until() {
	local now=$((${EPOCHREALTIME/./} / 1000)) seconds
	printf -v seconds '0.%03d' $(($1 - (now - $2) % $1))
	pause "$seconds"
}

# write_chat NODE WORD: print WORD-1, WORD-2 and so on, one line in each round. A line for
# a suspended member would wait in the pipe, and the time of its event would be wrong.
write_chat() {
	local count=0
	while sleep_until $round_ms $(($1 * turn_ms)) && [ -e sending ]; do
		[ ! -s "suspended.$1" ] || continue
		count=$((count + 1))
		event "$1" send "$2-$count"
		echo "$2-$count"
	done
}

# write_busy NODE WORD: likewise, in bursts.
write_busy() {
	local count=0 i
	while sleep_until $burst_ms 0 && [ -e sending ]; do
		for ((i = 0; i < burst_lines; i++)); do
			count=$((count + 1))
			echo "$2-$count"
		done
	done
}

# input GROUP NODE WORD: print the input of a member, whose last line is "bye".
input() {
	echo $BASHPID >>"senders.$2"
	wait_for 60 test -e sending
	"write_$1" "$2" "$3"
	echo bye
}

# record NODE: copy the output of a member of "chat", and note its events.
record() {
	local first rest
	while read -r first rest; do
		case $first in
		view)
			event "$1" view "${rest%%:*}"
			: >"suspended.$1"
			;;
		suspended:)
			event "$1" suspend
			echo yes >"suspended.$1"
			;;
		n*/*:)
			[ "$rest" = bye ] || event "$1" deliver "$rest"
			;;
		esac
		echo "$first $rest"
	done
}

# start_members NODE WORD: join both groups. Subshells keep bash from reporting killed jobs.
start_members() {
	local member=(ip netns exec "n$1" gsockctl cat --keep)

	rm -f {chat,busy,senders}."$1"
	(input chat "$@" | "${member[@]}" chat 2>&1 | record "$1" >>"chat.$1" &) 2>/dev/null
	wait_for 30 grep '^view' "chat.$1" || return

	(input busy "$@" | "${member[@]}" busy >"busy.$1" &) 2>/dev/null
	wait_for 30 grep '^view' "busy.$1"
}

# ---- what they have read ----

# has_lines COUNT PATTERN FILE...: succeed if each FILE has exactly COUNT matching lines.
has_lines() {
	local file
	for file in "${@:3}"; do
		[ "$(grep -c "$2" "$file")" = "$1" ] || return
	done
}

# time_of NODE KIND: print the time of the node's last event of that kind.
time_of() {
	awk -v node="n$1" -v kind="$2" '$2 == node && $3 == kind { t = $1 } END { print t }' events
}

# exchanged FROM UNTIL NODE...: succeed if each NODE has read a message of each NODE that was
# sent between these times. UNTIL can be "now".
exchanged() {
	awk -v from="$1" -v until="${2/now/$EPOCHREALTIME}" -v list="${*:3}" '
		$3 == "send" && $1 > from && $1 < until { sender[$4] = $2 }
		$3 == "deliver" && $4 in sender { has_read[$2, sender[$4]] = 1 }
		END {
			split(list, nodes)
			for (i in nodes)
				for (j in nodes)
					if (!has_read["n" nodes[i], "n" nodes[j]])
						exit 1
		}' events
}

# span NODE FIRST [LAST]: print the views and messages that the node has read in both groups,
# from its FIRST view of three members to its LAST such view, or else to the end. A view is
# reduced to its id and its members, since the remainder depends on the reader.
span() {
	local group
	for group in chat busy; do
		awk -v first="$2" -v last="${3:--1}" '
			$1 == "view" {
				if ($3 == 3)
					full_views++
				gsub(/\*| (joined|left) .*/, "")
			}
			full_views >= first && ($1 == "view" || index($1, "/")) { print }
			full_views == last { exit }' "$group.$1"
	done
}
