#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests the argument parser and the bash completion of gsock(1), and the grammar that it
# shares with gsockctl(8). They need no module. Prints TAP.
cd "$(dirname "$0")/../.." || exit
PATH=${BIN:-$PWD/build/bin}:$PATH
export LD_LIBRARY_PATH=$PWD/build/lib LC_ALL=C
# shellcheck source=tools/toolkit/gsock/completion.bash
. tools/toolkit/gsock/completion.bash
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# check_command STATUS PATTERN ARGUMENT...: check the exit status, and a part of the output.
check_command() { check "gsock ${*:3}" gives_glob "$1" "*$2*" gsock "${@:3}" </dev/null; }

# check_bad_txn PATTERN LINE...: check that a transaction is refused before it is sent.
check_bad_txn() { check "txn ${*:2}" gives_glob 2 "*$1*" send_txn "${@:2}"; }
send_txn() { printf '%s\n' "$@" | gsock kv txn conf -t 1ms; }

# check_completion WORDS ARGUMENT...: check the completions of the last argument.
check_completion() { check "gsock ${*:2}<tab>" gives_glob 0 "$1" completions "${@:2}"; }
completions() {
	COMP_WORDS=(gsock "$@") COMP_CWORD=$# COMPREPLY=()
	_gsock gsock 2>/dev/null
	echo "${COMPREPLY[*]}"
}

check_command 2 'Nouns:'
check_command 0 'Nouns:' --help
check_command 0 'gsock [0-9]' -V
check_command 0 'See gsock-kv(1)' kv --help
check_command 0 'See gsock-kv(1)' help kv
check_command 0 '--if-version' -j kv --mode 0660 put conf -h
check_command 2 "'put' needs a noun before it: kv" put /a 1
check_command 2 "'get' needs a noun before it: kv" get --prefix /a
check_command 2 "unknown verb 'conf'; write 'gsock kv put conf ...'" kv conf put /a 1
check_command 2 "unknown verb 'pt'" kv pt conf --ttl 5 /a 1
check_command 2 "unknown verb 'conf'; write 'gsock store serve conf" store conf serve /d --name a
check_command 2 'a verb is missing' kv --prefix
check_command 2 "'/d' looks like a directory" store serve /d /dev/null/conf
[ -d /sys/module/gsock ] || check_command 1 'modprobe gsock' store serve conf /dev/null/conf
check_command 1 "first run 'gsock backup receive" backup restore Makefile conf
check_command 1 'the first argument must be a directory' backup restore conf /tmp
check_command 2 'expected STORE KEY' kv get conf
check_command 2 "too many arguments: 'c'" kv get conf a b c
check_command 2 'exclude each other' kv del conf --prefix a b
check_command 2 'exclude each other' kv get conf --prefix --from-key a
check_command 2 'END is empty' kv del conf a ''
check_command 2 'needs a single key' kv del conf --if-version 1 a b
check_command 2 'after a backslash' kv get conf --escapes 'a\n'
check_command 2 'exclude each other' kv put conf --ignore-value a b
check_command 2 'exclude each other' kv watch conf --list --rev 5
check_command 2 'at least 1' kv compact conf 0
check_command 2 'must not be 0' lease grant conf 5s 0
check_command 2 "lease grant: 'soon' is not a time" lease grant conf soon
check_command 2 'standard input is empty' kv put conf -t 1ms a
check_command 2 'use --from-key' kv del conf -t 1ms --escapes a '\x00'
check_command 0 'Example:*else' kv txn conf --help
check_bad_txn "line 2: '--prefix' follows the key" 'put b 1' 'del a --prefix'
check_bad_txn "'--prefix' follows the key" 'if a --prefix version = 0'
check_bad_txn "'--lease=5' follows the key" 'put a one two --lease=5'
check_bad_txn 'takes no value' 'del --prefix=false a'
check_bad_txn 'expected a key' 'del --prefix'
check_bad_txn 'not quoted' 'put a "one two"'
check_bad_txn 'not quoted' "del --prefix 'a'"
check_bad_txn 'not quoted' 'if a value != "x"'
check_bad_txn 'line 5: an empty line' 'if a version = 0' '' 'put b 1' '' 'del c'
check_bad_txn 'line 4: an empty line' 'if a version = 0' '' '' 'del c'
check_bad_txn 'carriage return' $'put a 1\r\r'
check_bad_txn 'no comment after the key' 'del /a ;stale'
check_bad_txn 'does not end before it begins' 'del /a //stale'
check_bad_txn 'without a line feed' $'# a comment\rput a 1'
for line in 'del a #stale' 'get a b # c' 'put a 7 # first' $'put a 7\t#first' 'put a # none' \
	'add a 1 # c' 'if a value = x # c' 'if a version = 0 # c' 'else # c'; do
	check_bad_txn 'may begin a comment' "$line"
done
for line in 'put a 1 ' $'put a 1\t' 'put a   1' 'if a value = x '; do
	check_bad_txn 'begins or ends with a blank' "$line"
done
for line in $'put\xc2\xa0a 1' $'put a\xc2\xa01' $'put a 1\xc2\xa0' $'del a\xc2\xa0'; do
	check_bad_txn 'no-break space' "$line"
done
wide_txn() { iconv -t "$1" <<<'put a 1' | gsock kv txn conf -t 1ms; }
for encoding in UTF-16 UTF-16LE UTF-16BE; do
	check "a transaction in $encoding" gives 2 'is in UTF-16: save' wide_txn $encoding
done
check_bad_txn 'line 2: --rev' 'put a 1' 'get --rev x a'
check_bad_txn "line 2: 'x' is not" 'put a 1' 'add b x'
check_command 2 'takes no option --ttl' kv get conf --ttl 5 a
check_command 2 "a dash must follow '--'" kv put conf a -z
check_command 2 'expected NAME... -- COMMAND' lock a true
check_command 2 'expected NAME... -- COMMAND' lock a --
check_command 2 "the command must follow '--'" lock a ls -l
check_command 2 "unknown noun 'lokc'; did you mean 'lock'" lokc a -- true
check_command 2 "unknown noun 'lokc'" help lokc
check_command 2 "unknown verb 'inti'; did you mean 'init'" store inti conf a
check_command 2 "unknown verb 'lsit'; did you mean 'list'" kv lsit conf
check_command 2 'expected STORE' kv list
check_command 2 "did you mean '--stand-by'?" lock --standby a -- true
check_command 2 "unknown option '-z'; see 'gsock lock --help'" lock -z a -- true
check_command 2 "'5x' is not a time" lock -w 5x a -- true
check_command 2 "'rw' is not an octal mode" --mode rw lock show a
check_command 2 "no user 'no one'" lock show a --owner 'no one'

# ---- the grammar of both commands ----

# None of these commands can change the host's node: each asks for help, or is invalid.
check_ctl() { check "gsockctl ${*:3}" gives_glob "$1" "*$2*" gsockctl "${@:3}" </dev/null; }

# only_in_full PROGRAM [NOUN] WORD: WORD selects its command, and no prefix of it does.
only_in_full() {
	local word=${*: -1}

	gives_glob 0 "*$**cannot be abbreviated*" "$@" --help || return
	while word=${word%?} && [ -n "$word" ]; do
		"${@:1:$#-1}" "$word" --help 2>&1 | no grep "^$*" || return
	done
}
for command in 'gsockctl '{{bearer,peer,key,access,group}' del','node forget',restore} \
	'gsockctl '{'member evict','container detach','cluster standalone'} \
	'gsock '{'kv '{del,compact},'store '{del,force,renumber,split},'lease revoke'} \
	'gsock '{'backup restore','commit resolve','register init'}; do
	# shellcheck disable=SC2086 # These are several words.
	check "$command cannot be abbreviated" only_in_full $command
done
check_ctl 2 'exists while it has members*access add' group add chat
check_ctl 2 '--first needs --query' cat chat --client --first 1
check_ctl 2 '--timeout needs' cat chat --timeout 1s
check_ctl 2 'are for a member' cat chat --query --reply yes
check_ctl 2 "--first: '0'" cat chat --query --first 0
check_ctl 2 "'forget' cannot be abbreviated" n f surplus
check_ctl 2 "'restore' cannot be abbreviated" r /dev/null/file
check_command 2 "'del' cannot be abbreviated" kv d
check_command 2 'gsock lock: expected NAME... -- COMMAND' lock b a

check_ctl 0 'gsockctl peer show' p s help
check_command 2 'gsock kv get: expected' k g
check_ctl 0 'gsockctl peer show' peer ls help
check_command 2 'gsock lease show: expected' lease ls
check_command 2 'gsock lock show: --watch needs' lock list -w
check_command 2 'gsock store del: expected' store delete
check_ctl 2 "did you mean 'del'" peer remove
check_command 2 "did you mean 'del'" store remove conf a
check_command 2 "did you mean 'init'" store create conf a
check_command 2 "did you mean 'put'" kv set conf a 1
check_command 0 'gsock kv put*STORE KEY' kv put help

# An error about the time shows that the other words have been taken as intended.
check_command 2 "kv get: --timeout: 'x'" kv -t x get conf a
check_command 2 "kv add: --timeout: 'x'" kv add conf a -5 -t x
check_command 2 "kv put: --timeout: 'x'" kv put -t x conf a help
for name in s ls list help; do check_command 2 "lock: --wait: 'x'" lock $name -w x -- true; done
check_command 2 "lock: --wait: 'x'" lock -w x show -- true

check_ctl 2 "'5x' is not a time" ping -i 5x 1
check_ctl 2 "'61m' is out of range: 2ms to 1h" perf client -s 64K -i 500ms -W 61m
check_ctl 2 "'2M' is out of range" perf client -s 2M
check_ctl 2 "'50ms' is out of range: 100ms to 24h" top -d 50ms
check_ctl 2 "detect: '2m' is out of range: 30ms to 1m" node set heartbeat 0.2s detect 2m
check_ctl 2 "detect: '50' needs a unit" node set detect 50 dscp 99
check_command 2 "'2X' is not a quota" store quota conf 2X

# A monitoring script must not take a mistake for "down", which is 2.
for program in gsock gsockctl; do
	for words in 'status --jsno' 'status extra' '--jsno status' stauts 'status --json=1' \
		'--timout 5 status'; do
		# shellcheck disable=SC2086 # These are several words.
		check "$program $words is unknown" gives_glob 3 "$program*" $program $words
	done
done
check_command 3 "'x' is not a time" status -t x
check_command 3 'at least 1 s' status -t 1ms
check_command 3 'not an octal mode' status --mode x
check_command 3 "unknown option '--timout'" --timout 5 status
check_command 3 'a noun is missing' --mode status
check_ctl 2 '-b' -b

# Before the noun, a letter has the meaning that this noun gives it.
check_ctl 0 'gsockctl ping' -c 1 ping -h
check_ctl 0 'gsockctl perf client' -s 100 perf client -h
check_ctl 0 'gsockctl access del' -s p access del -h

# Users' text stays text.
check_command 2 "unknown noun '\\\\x1bc'" $'\ec'
check_ctl 2 "unknown noun '\\\\x1bc'" $'\ec'

# ---- the experiments, which another program runs ----

experimental_nouns() { gsock help | awk '/\(experimental\)$/ { print $1 }' | sort | xargs; }
check 'help marks the experimental nouns' \
	gives_glob 0 'channel file flow gossip register' experimental_nouns
check_command 0 'Experimental: ' flow run --help
check_command 0 'See gsock-file(1)' help file
check_command 0 'See gsock-channel(1)' c help
check_command 0 'See gsock-file(1)' f help
check_command 0 'gsock file serve' --readers all file serve -h
check_command 0 'gsock file status' --watch file status -h
check_command 0 'gsock flow simulate' -n 2 flow simulate -h
check_command 0 'gsock flow run' -o lock flow run -h
check_command 0 'gsock flow check' --object lock flow check -h
check_command 0 'gsock gossip run' --offer store gossip run -h
check_command 2 "gsock lock: unknown option '--jsno'" lock --jsno file -- true
check_command 2 "gsock kv put: unknown option '--jsno'" --jsno kv put file a 1
check_command 2 "gsock kv get: --timeout: 'x'" kv get file flow -t x

# The watch prints a line at once, and then goes on.
name_of_experiment() {
	coproc exec gsock file status --watch "$tmp/none"
	read -r <&"${COPROC[0]}" && cat "/proc/$COPROC_PID/comm"
	kill "$COPROC_PID"
}
check 'the process keeps the name gsock' gives_glob 0 gsock name_of_experiment

mkdir "$tmp/alone" && cp "$(type -P gsock)" "$tmp/alone"
alone() { PATH=/nonexistent "$tmp/alone/gsock" "$@"; }
check 'without that program, gsock names its package' \
	gives_glob 69 'gsock flow: *install the package gsock-experimental' alone flow check a.flow
check '  and still lists its nouns' gives_glob 0 '*flow *(experimental)*' alone help
check 'gsock finds the program in PATH' "$tmp/alone/gsock" flow help
check '  and beside itself' env PATH=/nonexistent "$(type -P gsock)" flow help

# ---- completion ----

check_completion 'lock' lo
check_completion 'kv' --mode 0660 k
check_completion 'kv' --mode = 0660 k
check_completion 'get put *' kv ''
check_completion 'flow' fl
check_completion 'simulate' flow si
check_completion 'renew revoke' lease r
check_completion '' kv get conf l
check_completion '--if-version' kv put conf --if-v
check_completion '--json' store status conf --j
check_completion 'show' lock s
check_completion '' lock backup s
check_completion '--stand-by' lock backup --sta
check_completion '*mkdir*' lock backup -- mkdi
check_completion '' lock backup -- ls --j
finish
