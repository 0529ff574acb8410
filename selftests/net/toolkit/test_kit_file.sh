#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# gsock file: the copies stay equal, or are known to be stale, through crashes, partitions and
# restarts. Each check has a shared file of its own, whose copy on node N is NAME.N/copy.
# check: VMFILES='tools/packaging tools/toolkit/experimental/man/gsock-file.1'
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
chmod 755 "$tmp" && cd "$tmp" || exit
explain() { tail -n 8 ./*.out; }

# ONLY=REGEX selects checks by their functions; see file_mutants.txt.
try() {
	[[ $2 =~ ${ONLY-} ]] || return 0
	name=$2 wrapper=()
	mkdir "$name".{1,2,3}
	check "$@"
	kill_bg "${!pid[@]}"
	rm -rf ./*.out "$name".{1,2,3}
}

# file NODE VERB ARGUMENT...: run a verb on the shared file.
file() { on "$1" timeout $((60 * scale)) gsock file "$2" "$name" "${@:3}"; }
# start NAME NODE COMMAND...: run a command in the background.
start() { launch "$1" "$1.out" /bin/nsenter "-n/run/netns/n$2" "${@:3}"; }
# serve NODE...: start servers, through the command in the array $wrapper.
wrapper=()
serve() {
	local i
	for i; do start "s$i" "$i" "${wrapper[@]}" gsock file serve "$name" "$name.$i/copy" || return; done
}
status() { gsock file status "$name.$1/copy"; }
# reports PATTERN NODE...: wait until the status of each copy matches.
reports() {
	local i
	for i in "${@:2}"; do wait_for 30 shows "$1" status "$i" || { status "$i"; return 1; }; done
}
# has FILE NODE...: succeed if these copies are current, and equal to FILE.
has() {
	local i
	for i in "${@:2}"; do reports ^current "$i" && cmp "$1" "$name.$i/copy" || return; done
}
# share FILE NODE...: create the shared file with version 2, and serve it on these nodes.
share() {
	serve "${@:2}" && reports 'gsock file init' "${@:2}" && file "$2" init &&
		file "$2" put "$1" && has "$@"
}
ended_with() { wait_for 60 exited "$2" && exits "$1" wait "${pid[$2]}" && unset "pid[$2]"; }
reader_sees() { wait_for 10 shows "^$1\$" tail -n 1 reader.out; }
no_incoming() { ! ls "$name".?/copy.gsock/incoming.*; }

# The files a to d have 1 MiB of their letter.
for letter in a b c d; do
	printf "$letter%.0s" {1..1024} >$letter
	for _ in 1 2 3 4 5; do cat $letter $letter $letter $letter >next && mv next $letter; done
done
# The byte that scribble overwrites must differ from what it writes.
{ head -c 2900000 /dev/urandom && printf y && head -c 100000 /dev/urandom; } >large

# hold_put FILE: begin a replacement on node 1, and stop its writer halfway.
hold_put() {
	local status=0
	tc -n n1 qdisc add dev eth0 root tbf rate 8mbit burst 32k latency 20ms || return
	start writer 1 gsock file put --progress "$name" "$1"
	reports 'received' 2 && wait_for 10 grep -q 'sent .* of 2.9 MiB' writer.out &&
		kill -STOP "${pid[writer]}" || status=1
	tc -n n1 qdisc del dev eth0 root
	return "$status"
}

check 'the cluster forms' nodes_up 3 || finish

basics() {
	share a 1 2 && start reader 2 file_reader "$name.2/copy" && reader_sees 'current 2 a' &&
		start watch 2 gsock file status -w -j "$name.2/copy" &&
		gives 0 '^version 3$' file 3 write 0 b && cmp b "$name.2/copy" && reader_sees 'current 3 b' &&
		file 3 put - <c && reader_sees 'current 4 c' && no grep mixed reader.out &&
		wait_for 5 grep '"current":true,"version":4,' watch.out && tail -n 1 watch.out | json_check &&
		file 1 put large && printf xyz | file 2 write 1M - &&
		{ head -c 1048576 large && printf xyz && tail -c +1048580 large; } >expected &&
		serve 3 && has expected 1 2 3 && no_incoming
}
try 'writes and replacements reach a mapping, a watcher and a joiner' basics

bad_input() {
	says 1 'no members' file 1 put a && echo mine >"$name.3/copy" &&
		says 5 'exists, and is no copy' file 3 serve "$name.3/copy" && grep -x mine "$name.3/copy" &&
		share a 1 2 && says 1 'exists already' file 1 init && says 1 'is current' file 1 force &&
		says 1 'beyond the file' file 1 write 1 b && says 2 offset file 1 write x b &&
		says 1 'No such file' file 1 put missing && says 2 name on 1 gsock file put x/y a &&
		says 1 'has a server already' file 1 serve "$name.1/copy" && has a 1 2 &&
		kill_bg s2 && says 5 'another name' on 2 timeout 60 gsock file serve other "$name.2/copy" &&
		cp b "$name.2/copy" && says 5 'changed by another program' file 2 serve "$name.2/copy"
}
try 'bad input is refused, and no foreign file is overwritten or served' bad_input

scribble() { printf x | dd of="$name.$1/copy" bs=1 seek=2900000 conv=notrunc status=none; }
tampering() {
	share large 1 2 && scribble 2 && ended_with 5 s2 && says 3 ^stale status 2
}
try 'a copy that another program changes does not stay current' tampering

tampered_donor() {
	local status=0
	share large 1 && tc -n n1 qdisc add dev eth0 root tbf rate 4mbit burst 32k latency 20ms || return
	serve 2 && reports 'fetching version 2' 2 && scribble 1 && ended_with 5 s1 &&
		reports '^stale: version 0.*no server has' 2 || status=1
	tc -n n1 qdisc del dev eth0 root
	return "$status"
}
try 'nor is it passed on to a joiner' tampered_donor

# rot NODE: change a byte as a disk does, which keeps the time. A running server must not see how.
rot() {
	local server=${pid[s$1]-}
	[ -z "$server" ] || kill -STOP "$server"
	touch -r "$name.$1/copy" stamp && scribble "$1" && touch -r stamp "$name.$1/copy" || return
	[ -z "$server" ] || kill -CONT "$server"
}
# leave NODE...: end these servers, and wait until that of node 1 has stored the view without them.
leave() { kill_bg "${@/#/s}" && says 1 'is current' file 1 force; }
never_damaged() { no grep damaged ./s?.out; }

rotten_start() {
	share large 1 3 && leave 3 && kill_bg s1 && rot 1 &&
		serve 1 && reports '^stale.*damaged in the 116417 bytes at offset 2883584; no server' 1 &&
		serve 2 && reports '^stale: version 0.*on n1 takes precedence' 2 &&
		says 1 'on n1 takes precedence' file 2 init &&
		serve 3 && has large 1 2 3 && says 0 '^current: version 2,' status 1
}
try 'the last copy to stop is damaged, and an earlier one of that version repairs it' rotten_start

# Node 1 must remember that node 3 may have gone on, or it would hand over to node 2 as well.
rotten_heirs() {
	share large 1 2 3 && kill_bg s3 && leave 2 && kill_bg s1 && rot 1 &&
		wrapper=(bash -c 'ulimit -f 1024 && exec "$@"' -) && serve 1 && wrapper=() &&
		serve 3 && ended_with 1 s1 && file 3 put b && kill_bg s3 &&
		serve 1 2 && reports 'damaged.*waiting for n3,' 1 && serve 3 && has b 1 2 3
}
try 'a damaged copy that has handed over waits for its heir' rotten_heirs

rotten_donor() {
	share large 1 2 && leave 2 && rot 1 && serve 3 && reports '^stale.*damaged' 1 &&
		reports '^stale: version 0' 3 && no grep 'on its way' s3.out && serve 2 && has large 1 2 3 &&
		kill_bg s3 && rm -r "$name.3"/* && rot 1 && serve 3 && has large 3
}
try 'a donor that finds damage passes none on, and makes way for a sound one' rotten_donor

rotten_write() {
	{ head -c 2900001 large && printf xyz && tail -c +2900005 large; } >expected &&
		share large 1 2 && rot 2 && printf xyz | file 1 write 2900001 - &&
		has expected 1 2 && grep damaged s2.out
}
try 'a write into a damaged chunk does not make the damage valid' rotten_write

all_rotten() {
	share large 1 2 && leave 2 && kill_bg s1 && rot 1 && rot 2 && cp "$name.1/copy" expected &&
		serve 1 2 && reports "damaged.*run 'gsock file force $name'" 1 &&
		reports '^stale.*damaged.*on n1 takes precedence' 2 &&
		file 1 force && has expected 1 2 && kill_bg s1 s2 && serve 1 2 && has expected 1 2 &&
		leave 2 && file 1 put large && kill_bg s1 && rot 1 && serve 1 2 &&
		reports 'on n1 takes precedence' 2 && file 2 force && has expected 2 && ended_with 5 s1
}
try 'without a sound copy, the servers wait for a force to the damaged or to an older one' all_rotten

rotten_hashes() {
	share a 1 2 && leave 2 && kill_bg s1 &&
		printf damage | dd of="$name.1/copy.gsock/hashes" bs=1 seek=30 conv=notrunc status=none &&
		serve 1 && reports '^stale.*hashes of this copy are damaged' 1 && serve 2 && has a 1 2 &&
		leave 2 && kill_bg s1 && serve 1 && has a 1
}
try 'a copy with damaged hashes is fetched again' rotten_hashes

# Release 0.10 makes no hashes, and leaves those of an earlier version as they are.
unhashed() {
	share a 1 2 && cp "$name.1/copy.gsock/hashes" former && file 1 put large && leave 2 && kill_bg s1 &&
		cp former "$name.1/copy.gsock/hashes" && rm "$name.2/copy.gsock/hashes" &&
		serve 1 2 && has large 1 2 && never_damaged &&
		kill_bg s2 && rot 2 && serve 2 && has large 2 && grep damaged s2.out
}
try 'a copy without hashes of its version gets new ones' unhashed

unhashed_damage() {
	share large 1 2 && leave 2 && kill_bg s1 && rm "$name".[12]/copy.gsock/hashes && rot 1 &&
		serve 1 && reports ^current 1 && serve 2 && ended_with 5 s2 && grep 'differs from' s2.out &&
		cmp large "$name.2/copy" && file 2 put "$name.2/copy" && serve 2 && has large 1 2
}
try 'damage from before the hashes does not overwrite a copy that differs' unhashed_damage

# Each sync takes 100 ms, and the kills are as far apart, so one hits each step of a change.
killed_at_each_sync() {
	local verb step
	head -c 300000 b >part && { head -c 1000 a && cat part && tail -c +301001 a; } >after &&
		wrapper=(slow_sync "$tmp/delay") && share a 1 || return
	for verb in 'write 1000 part' 'put after'; do
		for step in {2..10}; do
			file 1 put a && echo $((100 * scale)) >delay || return
			# shellcheck disable=SC2086
			start writer 1 gsock file "${verb%% *}" "$name" ${verb#* }
			usleep $((100000 * scale * step))
			kill_bg s1 writer
			rm delay && serve 1 && reports '^current|damaged' 1 && never_damaged &&
				{ cmp -s a "$name.1/copy" || cmp after "$name.1/copy"; } || return
		done
		cmp after "$name.1/copy" || return
	done
}
try 'a crash at any step of a change leaves a copy that matches its hashes' killed_at_each_sync

# refuses FILE HEX PATTERN [OPTION OF DD]: with these first bytes in FILE, the server changes nothing.
refuses() {
	local target=$name.1/copy.gsock/$1
	cp "$target" saved_file && xxd -r -p <<<"$2" | dd of="$target" "${@:4}" status=none &&
		md5sum "$name.1"/copy.gsock/* >sums && says 5 "$3" file 1 serve "$name.1/copy" &&
		md5sum -c sums && cp saved_file "$target"
}
later_formats() {
	local later='has the format of a later release'
	local record=cd01d1aaa89d3e9a0000000cffffffffffffffff00000002
	share a 1 && kill_bg s1 &&
		refuses record "$record" "record $later" conv=notrunc &&
		refuses hashes ac025de0a5aa0d3100000002 "hashes $later" &&
		mv "$name.1/copy" moved && refuses record "$record" "record $later" &&
		refuses record 0123 'record that is damaged, or of an unknown format' &&
		mv moved "$name.1/copy" && serve 1 && has a 1
}
try 'a record or hashes of a later release are refused, and left as they are' later_formats

from_failure() { false | file 1 "$@" -; }
empty_input() {
	share a 1 && says 1 'standard input is empty' from_failure put &&
		says 1 'is empty' from_failure write 0 && says 1 'is empty' file 1 put - </dev/null && has a 1 &&
		file 1 put /dev/null && has /dev/null 1 &&
		file 1 put a && : >empty && file 1 put empty && has empty 1
}
try 'an empty pipe is refused, but an empty file is not' empty_input

# The loop is that of the manual.
loaded() { wait_for 10 cmp "$1" loaded; }
reload_loop() {
	sed -n '/^# gsock file status \\-w/,/^  done$/p' /root/gsock-file.1 |
		sed "s/^# //; s/\\\\-/-/g; s,/var/lib/index,$name.2/copy," >loop &&
		printf '#!/bin/sh\ncp %s loaded\n' "$name.2/copy" >reload && chmod +x reload &&
		start loop 2 setsid bash loop && start watch 2 gsock file status -w "$name.2/copy" &&
		wait_for 10 grep '^stale.*no server has kept' watch.out && share large 1 2 && loaded large &&
		kill_bg s2 && rot 2 && cp "$name.2/copy" loaded && serve 2 && loaded large
	local status=$?
	kill -- "-${pid[loop]}"
	kill_bg loop
	return "$status"
}
try 'the reload loop waits for the first server, and reloads after a repair' reload_loop

# host_says STATUS PATTERN UNIT_STATE: gsock status on node 2, which has a unit for the file.
host_says() {
	printf '#!/bin/sh\nprintf "%%s\\n" Id=gsock-file@%s.service UnitFileState=enabled ActiveState=%s\n' \
		"$name" "$3" >"$name.3/systemctl" && chmod +x "$name.3/systemctl" &&
		PATH=$tmp/$name.3:$PATH wait_for 20 gives "$1" "file $name: $2" on 2 gsock status
}
host_status() {
	local status=0 state=/var/lib/gsock-file
	mkdir -p /var/lib && mount -t tmpfs tmpfs /var/lib && mkdir -p "$state/$name" || return
	serve 1 && host_says 2 'down.*copy on n1 is stale' active && file 1 init &&
		start s2 2 gsock file serve "$name" "$state/$name/data" &&
		host_says 0 'healthy: 2 of 2' active &&
		kill -STOP "${pid[s2]}" && host_says 1 'degraded.*server does not respond' active &&
		kill_bg s2 && host_says 1 'degraded.*service is failed.*server is not running' failed &&
		kill_bg s1 && host_says 2 'down.*no server runs' failed || status=1
	kill_bg "${!pid[@]}"
	umount /var/lib && return "$status"
}
try 'gsock status reports a server that is stale, stopped or dead' host_status

other_user() {
	local user=(/bin/nsenter -n/run/netns/n2 -S 1000 -G 1000)
	share a 1 2 && chown 1000 "$name.3" && says 1 denied "${user[@]}" cat "$name.2/copy" &&
		says 1 denied "${user[@]}" gsock file put "$name" b &&
		says 1 denied "${user[@]}" gsock file serve "$name" "$name.3/copy" &&
		says 5 'another user' file 3 serve "$name.3/copy" && kill_bg s2 &&
		start s2 2 gsock file serve --readers all "$name" "$name.2/copy" && has a 2 &&
		"${user[@]}" cmp a "$name.2/copy" && "${user[@]}" gsock file status "$name.2/copy" &&
		no "${user[@]}" cp b "$name.2/copy"
}
try 'another user can neither write nor join, and reads only with --readers' other_user

squatter() {
	local user=(/bin/nsenter -n/run/netns/n1 -S 1000 -G 1000) rule
	rule=$(sed -n "s/%i/$name/; s/user gsock/user 999/; s/^ExecStartPre=+gsockctl //p" \
		/root/packaging/gsock-file@.service)
	# shellcheck disable=SC2086
	chown 1000 "$name.3" && ctl 1 $rule &&
		says 1 denied timeout 10 "${user[@]}" gsock file serve "$name" "$name.3/copy" && share a 1
}
try 'the rule of the unit reserves the name before the group exists' squatter

crash() {
	share a 1 2 3 && start reader 3 file_reader "$name.3/copy" && reader_sees 'current 2 a' &&
		kill -STOP "${pid[s3]}" && reports 'does not respond' 3 && reader_sees 'stale 2 a' &&
		start writer 1 gsock file put "$name" b && wait_for 10 grep 'waiting for n3;' writer.out &&
		kill -CONT "${pid[s3]}" && ended_with 0 writer && reader_sees 'current 3 b' &&
		kill_bg s3 && says 3 '^stale: version 3.*not running' status 3 &&
		file 1 write 0 c && reader_sees 'stale 3 b' &&
		serve 3 && reader_sees 'current 4 c' && no grep mixed reader.out
}
try 'the copy of a stopped or killed server is stale, and catches up' crash

# Node 3 is busy with its disk when it is cut off, so its server reads no event.
partition() {
	local status=0
	share a 1 2 && wrapper=(slow_sync "$tmp/delay") && serve 3 && wrapper=() && has a 3 || return
	echo $((6000 * scale)) >delay
	start writer 1 gsock file write "$name" 0 b
	wait_for 10 grep 'waiting for n3;' writer.out && says 0 '^current: version 2' status 3 &&
		link_cut 3 && ended_with 0 writer && says 3 '^stale: version 2' status 3 || status=1
	rm delay
	reports 'no quorum' 3 && start lone 3 gsock file put "$name" d &&
		wait_for 10 grep 'waiting for a quorum' lone.out && kill_bg lone || status=1
	link_heal 3
	wait_for 40 all_in_view 3 1 2 3 && has b 1 2 3 && return "$status"
}
try 'a copy that is cut off is stale before a write succeeds without it' partition

# Servers are named in the order in which they joined, and share starts them together.
restart() {
	share a 1 2 3 && kill_bg s1 && file 2 put b && kill_bg s2 && file 3 write 0 c && kill_bg s3 &&
		serve 1 && reports '^stale.*waiting for (n2, n3|n3, n2),' 1 &&
		serve 2 && reports '^stale.*waiting for n3,' 2 && reports 'on n2 takes precedence' 1 &&
		says 1 'n2 takes precedence' file 1 force && cmp a "$name.1/copy" &&
		serve 3 && has c 1 2 3 &&
		kill_bg s1 s2 && file 3 put d && kill_bg s3 && serve 3 && has d 3
}
try 'after a restart of all servers, older copies wait for the last to fail' restart

# No server of the majority has the file, and the only current one is cut off.
cut_off_alone() {
	local status=0
	share a 1 3 && kill_bg s1 && file 3 put b && link_cut 3 && wait_for 20 all_in_view 2 1 2 &&
		serve 2 && reports 'no server has the file' 2 &&
		serve 1 && reports '^stale.*waiting for n3,' 1 || status=1
	link_heal 3
	wait_for 40 all_in_view 3 1 2 3 && has b 1 2 3 && return "$status"
}
try 'the majority waits for the only current copy, which is cut off' cut_off_alone

divergence() {
	share a 1 2 && kill_bg s1 && file 2 put b && kill_bg s2 &&
		serve 1 && reports 'waiting for n2,' 1 && says 0 'move each.* away' file 1 force &&
		file 1 put c && file 1 put d && serve 2 && ended_with 5 s2 && grep diverged s2.out &&
		cmp b "$name.2/copy" && says 3 ^stale status 2 &&
		mv "$name.2" saved && mkdir "$name.2" && serve 2 && has d 1 2
}
try 'a copy with a write that a forced restart has lost is not overwritten' divergence

# Node 3 has seen more views than node 1, and waits only for node 2, which has followed the force.
forced_is_newer() {
	share a 1 2 3 && kill_bg s1 || return
	for _ in 1 2; do kill_bg s2 && serve 2 && has a 2 || return; done
	kill -STOP "${pid[s3]}" && kill_bg s2 s3 &&
		serve 1 && reports 'waiting for n[23], n[23],' 1 && file 1 force && serve 2 && has a 2 &&
		kill_bg s2 && file 1 put b && kill_bg s1 &&
		serve 2 3 && reports 'on n2 takes precedence' 3 && reports '^stale.*waiting for n1,' 2 &&
		serve 1 && has b 1 2 3
}
try 'a copy that was given up for lost does not undo the changes after the force' forced_is_newer

# The limit on the size of its files ends the only server in the middle of the range.
torn_write() {
	cat a a >before && cat a b >after && share before 1 && kill_bg s1 &&
		wrapper=(bash -c 'ulimit -f 1536 && exec "$@"' -) && serve 1 && wrapper=() &&
		has before 1 && says 4 'may or may not' file 2 write 1M b && ended_with 1 s1 &&
		no cmp before "$name.1/copy" && no cmp after "$name.1/copy" && says 3 ^stale status 1 &&
		serve 1 2 && has after 1 2
}
try 'a half-written copy is stale, and is completed at the next start' torn_write

rotten_torn_write() {
	share large 1 && kill_bg s1 && wrapper=(bash -c 'ulimit -f 1536 && exec "$@"' -) && serve 1 &&
		wrapper=() && has large 1 && says 4 'may or may not' file 2 write 1M b && ended_with 1 s1 &&
		scribble 1 && serve 1 && reports '^stale: version 3.*damaged' 1
}
try 'completing it does not make damage valid' rotten_torn_write

torn_transfer() {
	local status=0
	share a 1 2 && kill_bg s2 && file 1 put large &&
		tc -n n1 qdisc add dev eth0 root tbf rate 8mbit burst 32k latency 20ms || return
	serve 2 && reports '^stale: version 2.*fetching version 3; received' 2 && kill_bg s1 &&
		reports 'waiting for n1,' 2 && cmp a "$name.2/copy" && no_incoming || status=1
	tc -n n1 qdisc del dev eth0 root
	serve 1 && has large 1 2 && return "$status"
}
try 'a transfer whose donor crashes leaves the former copy' torn_transfer

full_disk() {
	local status=0
	mount -t tmpfs -o size=3m tmpfs "$name.3" || return
	share a 1 2 3 && says 1 'n3: No space left on device; nothing has changed' file 1 put large &&
		has a 1 2 3 && wait_for 5 no_incoming && file 1 put b && has b 1 2 3 || status=1
	kill_bg s3
	umount "$name.3" && return "$status"
}
try 'a full disk on one host leaves the former version on all' full_disk

# With a hole in it, the status file needs new space, as it always does where writes are copied.
full_status_disk() {
	local status=0 path=$name.2/copy.gsock/status size
	mount -t tmpfs -o size=3m tmpfs "$name.2" || return
	share a 1 2 && size=$(stat -c %s "$path") && kill -STOP "${pid[s2]}" &&
		: >"$path" && truncate -s "$size" "$path" && no cp /dev/zero "$name.2/ballast" &&
		kill -CONT "${pid[s2]}" && wait_for 10 grep 'no room for the status file' s2.out &&
		reports 'its disk is full' 2 && says 1 'n2: No space left' file 1 put b &&
		rm "$name.2/ballast" && has a 2 && file 1 put b && has b 1 2 || status=1
	kill_bg s2
	umount "$name.2" && return "$status"
}
try 'a server that cannot rewrite its status file is stale until there is room' full_status_disk

too_large() {
	truncate -s $((2 ** 40 + 1)) "$name.1/huge" &&
		says 1 'larger than 1 TiB' file 1 put "$name.1/huge"
}
try 'a file beyond the limit is refused before a server is asked' too_large

killed_writer() {
	share a 1 2 && hold_put large && kill_bg writer && wait_for 10 no_incoming && has a 1 2 &&
		says 0 '^current: version 2, 1048576 bytes$' status 2
}
try 'so does a killed writer' killed_writer

concurrent() {
	share a 1 2 && hold_put large && file 2 put b && file 3 write 0 c && has c 1 2 &&
		serve 3 && has c 3 && kill -CONT "${pid[writer]}" && ended_with 0 writer &&
		grep 'starting again' writer.out && grep -x 'version 5' writer.out && has large 1 2 3
}
try 'a replacement, a write and a join overtake a replacement, which then succeeds' concurrent

# The join comes between the votes and the commit.
late_join() {
	share a 2 && wrapper=(slow_sync "$tmp/delay") && serve 1 && wrapper=() && has a 1 &&
		echo $((3000 * scale)) >delay && start writer 2 gsock file put "$name" b &&
		wait_for 10 grep 'waiting for n1;' writer.out && kill -STOP "${pid[writer]}" && rm delay &&
		serve 3 && has a 3 && kill -CONT "${pid[writer]}" && ended_with 0 writer &&
		cmp b "$name.3/copy" && grep -x 'version 3' writer.out && has b 1 2 3 &&
		[ "$(grep -c joining s3.out)" = 1 ]
}
try 'a join before the commit makes the writer start again' late_join

cd /
nodes_down
finish
