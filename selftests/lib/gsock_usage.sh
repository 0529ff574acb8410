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

# says STATUS PATTERN ARGUMENT...: check the exit status, and a part of the output.
says() {
	local text
	text=$(gsock "${@:3}" 2>&1 </dev/null)
	matches "gsock ${*:3}" "$1 *$2*" "$? $text"
}

# refuses_txn PATTERN LINE...: check that a transaction is refused before it is sent.
refuses_txn() {
	local text
	text=$(printf '%s\n' "${@:2}" | gsock kv conf txn -t 1ms 2>&1)
	matches "txn ${*:2}" "2 *$1*" "$? $text"
}

# offers WORDS ARGUMENT...: check the completions of the last argument.
offers() {
	COMP_WORDS=(gsock "${@:2}") COMP_CWORD=$(($# - 1)) COMPREPLY=()
	_gsock gsock
	matches "gsock ${*:2}<tab>" "$1" "${COMPREPLY[*]}"
}

says 2 'Nouns:'
says 0 'Nouns:' --help
says 0 'gsock [0-9]' -V
says 0 'See gsock-kv(1)' kv --help
says 0 'See gsock-kv(1)' help kv
says 0 '--if-version' -j kv --mode 0660 conf put -h
says 2 "unknown noun 'put'" put /a 1
says 2 "unknown noun 'get'" get --prefix /a
says 2 "unknown verb 'conf'; write 'gsock kv STORE VERB" kv put conf /a 1
says 2 "unknown verb 'pt'" kv conf pt --ttl 5 /a 1
says 2 "unknown verb 'conf'; write 'gsock store VERB" store conf serve /d --name a
says 2 "an option precedes the verb; write 'gsock kv STORE VERB" kv get --prefix /a
says 2 "'/d' looks like a directory" store serve /d /dev/null/conf
[ -d /sys/module/gsock ] || says 1 'modprobe gsock' store serve conf /dev/null/conf
says 1 "first run 'gsock backup receive" backup restore Makefile conf
says 1 'the first argument must be a directory' backup restore conf /tmp
says 2 'expected KEY' kv conf get
says 2 'expected KEY' kv conf get a b c
says 2 'exclude each other' kv conf del --prefix a b
says 2 'exclude each other' kv conf get --prefix --from-key a
says 2 'END is empty' kv conf del a ''
says 2 'needs a single key' kv conf del --if-version 1 a b
says 2 'after a backslash' kv conf get --escapes 'a\n'
says 2 'exclude each other' kv conf put --ignore-value a b
says 2 'exclude each other' kv conf watch --list --rev 5
says 2 'at least 1' kv conf compact 0
says 2 'must not be 0' kv conf lease grant 5s 0
says 2 "lease: 'soon' is not a time" kv conf lease grant soon
says 2 'standard input is empty' kv conf put -t 1ms a
says 2 'use --from-key' kv conf del -t 1ms --escapes a '\x00'
says 0 'Example:*else' kv conf txn --help
refuses_txn "line 2: '--prefix' follows the key" 'put b 1' 'del a --prefix'
refuses_txn "'--prefix' follows the key" 'if a --prefix version = 0'
refuses_txn "'--lease=5' follows the key" 'put a one two --lease=5'
refuses_txn 'takes no value' 'del --prefix=false a'
refuses_txn 'expected a key' 'del --prefix'
refuses_txn 'not quoted' 'put a "one two"'
refuses_txn 'not quoted' "del --prefix 'a'"
refuses_txn 'not quoted' 'if a value != "x"'
refuses_txn 'line 5: an empty line' 'if a version = 0' '' 'put b 1' '' 'del c'
refuses_txn 'line 4: an empty line' 'if a version = 0' '' '' 'del c'
refuses_txn 'carriage return' $'put a 1\r'
refuses_txn 'line 2: --rev' 'put a 1' 'get --rev x a'
refuses_txn "line 2: 'x' is not" 'put a 1' 'add b x'
says 2 "unrecognized option '--ttl'" kv conf get --ttl 5 a
says 2 "a dash must follow '--'" kv conf add a -5
says 2 'expected NAME... -- COMMAND' lock a true
says 2 'expected NAME... -- COMMAND' lock a --
says 2 "the command must follow '--'" lock a ls -l
says 2 "unknown noun 'lokc'; did you mean 'lock'" lokc a -- true
says 2 "unknown noun 'lokc'" help lokc
says 2 "unknown verb 'craete'; did you mean 'create'" store craete conf a
says 2 "unknown verb 'lsit'; did you mean 'list'" kv conf lsit
says 2 "unknown verb 'lost'; write 'gsock kv STORE VERB" kv get lost
says 2 "did you mean '--stand-by'?"$'\n'"gsock lock: see" lock --standby a -- true
says 2 "option '-z'"$'\n'"gsock lock: see" lock -z a -- true
says 2 "'5x' is not a time" lock -w 5x a -- true
says 2 "'rw' is not an octal mode" --mode rw lock show a
says 2 "no user 'no one'" lock show a --owner 'no one'

offers 'lock' lo
offers 'kv' --mode 0660 k
offers 'kv' --mode = 0660 k
offers '' kv ''
offers 'list lease' kv conf l
offers '' kv conf get l
offers '--if-version' kv conf put --if-v
offers '--json' store status conf --j
offers 'show' lock s
offers '' lock backup s
offers '--stand-by' lock backup --sta
offers '*mkdir*' lock backup -- mkdi
offers '' lock backup -- ls --j
finish
