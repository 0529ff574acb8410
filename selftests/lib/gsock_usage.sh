#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Tests the argument parser and the bash completion of gsock(1), which need no module.
# Prints TAP.
cd "$(dirname "$0")/../.." || exit
PATH=${BIN:-$PWD/build/bin}:$PATH
export LD_LIBRARY_PATH=$PWD/build/lib LC_ALL=C
# shellcheck source=tools/gsock/completion.bash
. tools/gsock/completion.bash
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# check_command STATUS PATTERN ARGUMENT...: check the exit status, and a part of the output.
check_command() { check "gsock ${*:3}" gives_glob "$1" "*$2*" gsock "${@:3}" </dev/null; }

# check_bad_txn PATTERN LINE...: check that a transaction is refused before it is sent.
check_bad_txn() { check "txn ${*:2}" gives_glob 2 "*$1*" send_txn "${@:2}"; }
send_txn() { printf '%s\n' "$@" | gsock kv conf txn -t 1ms; }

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
check_command 0 '--if-version' -j kv --mode 0660 conf put -h
check_command 2 "unknown noun 'put'" put /a 1
check_command 2 "unknown noun 'get'" get --prefix /a
check_command 2 "unknown verb 'conf'; write 'gsock kv STORE VERB" kv put conf /a 1
check_command 2 "unknown verb 'pt'" kv conf pt --ttl 5 /a 1
check_command 2 "unknown verb 'conf'; write 'gsock store VERB" store conf serve /d --name a
check_command 2 "an option precedes the verb; write 'gsock kv STORE VERB" kv get --prefix /a
check_command 2 "'/d' looks like a directory" store serve /d /dev/null/conf
[ -d /sys/module/gsock ] || check_command 1 'modprobe gsock' store serve conf /dev/null/conf
check_command 1 "first run 'gsock backup receive" backup restore Makefile conf
check_command 1 'the first argument must be a directory' backup restore conf /tmp
check_command 2 'expected KEY' kv conf get
check_command 2 'expected KEY' kv conf get a b c
check_command 2 'exclude each other' kv conf del --prefix a b
check_command 2 'exclude each other' kv conf get --prefix --from-key a
check_command 2 'END is empty' kv conf del a ''
check_command 2 'needs a single key' kv conf del --if-version 1 a b
check_command 2 'after a backslash' kv conf get --escapes 'a\n'
check_command 2 'exclude each other' kv conf put --ignore-value a b
check_command 2 'exclude each other' kv conf watch --list --rev 5
check_command 2 'at least 1' kv conf compact 0
check_command 2 'must not be 0' kv conf lease grant 5s 0
check_command 2 "lease: 'soon' is not a time" kv conf lease grant soon
check_command 2 'standard input is empty' kv conf put -t 1ms a
check_command 2 'use --from-key' kv conf del -t 1ms --escapes a '\x00'
check_command 0 'Example:*else' kv conf txn --help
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
check_bad_txn 'carriage return' $'put a 1\r'
check_bad_txn 'line 2: --rev' 'put a 1' 'get --rev x a'
check_bad_txn "line 2: 'x' is not" 'put a 1' 'add b x'
check_command 2 "unrecognized option '--ttl'" kv conf get --ttl 5 a
check_command 2 "a dash must follow '--'" kv conf add a -5
check_command 2 'expected NAME... -- COMMAND' lock a true
check_command 2 'expected NAME... -- COMMAND' lock a --
check_command 2 "the command must follow '--'" lock a ls -l
check_command 2 "unknown noun 'lokc'; did you mean 'lock'" lokc a -- true
check_command 2 "unknown noun 'lokc'" help lokc
check_command 2 "unknown verb 'craete'; did you mean 'create'" store craete conf a
check_command 2 "unknown verb 'lsit'; did you mean 'list'" kv conf lsit
check_command 2 "unknown verb 'lost'; write 'gsock kv STORE VERB" kv get lost
check_command 2 "did you mean '--stand-by'?"$'\n'"gsock lock: see" lock --standby a -- true
check_command 2 "option '-z'"$'\n'"gsock lock: see" lock -z a -- true
check_command 2 "'5x' is not a time" lock -w 5x a -- true
check_command 2 "'rw' is not an octal mode" --mode rw lock show a
check_command 2 "no user 'no one'" lock show a --owner 'no one'

check_completion 'lock' lo
check_completion 'kv' --mode 0660 k
check_completion 'kv' --mode = 0660 k
check_completion '' kv ''
check_completion 'list lease' kv conf l
check_completion '' kv conf get l
check_completion '--if-version' kv conf put --if-v
check_completion '--json' store status conf --j
check_completion 'show' lock s
check_completion '' lock backup s
check_completion '--stand-by' lock backup --sta
check_completion '*mkdir*' lock backup -- mkdi
check_completion '' lock backup -- ls --j
finish
