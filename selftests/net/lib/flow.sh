# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# What the tests of "gsock flow run" share. They run in the new directory $dir.
dir=$(mktemp -d)
cd "$dir" || exit
explain() { tail -n 8 ./*.out; }

flow() { /bin/nsenter "-n/run/netns/n$1" gsock flow run "${@:2}"; }
# start NAME NODE ARGUMENT...: run a member that reads NAME.in and writes NAME.out.
start() {
	[ -p "$1.in" ] || mkfifo "$1.in"
	: >"$1.out"
	/bin/nsenter "-n/run/netns/n$2" gsock flow run "${@:3}" <>"$1.in" >"$1.out" 2>&1 &
	# shellcheck disable=SC2034 # kill_bg and exited use it.
	pid[$1]=$!
}
set_inputs() { printf '%s\n' "${@:2}" >"$1.in"; }
# has NAME OUTPUT=VALUE...: succeed if these are the last values that NAME has printed.
has() {
	local line want
	local -A last=()
	while read -r line; do
		[[ $line != ?*=* ]] || last[${line%%=*}]=$line
	done <"$1.out"
	for want in "${@:2}"; do
		[ "${last[${want%%=*}]-}" = "$want" ] || return
	done
}
said() { grep -q -- "$2" "$1.out"; }
