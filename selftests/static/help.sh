#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that `gsockctl help` agrees with gsockctl(8): both have the same synopsis, and
# each keyword and number in a help text occurs in the manual page.
set -u
cd "$(dirname "$0")/../.." || exit
ctl=${1:-build/bin/gsockctl}
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
bad=0

groff -man -Tascii -P-c -P-b -P-o -P-u -rLL=300n tools/gsockctl/gsockctl.8 >"$tmp/page"
tr -s ' \n' ' ' <"$tmp/page" >"$tmp/text"

# Join the continuation lines of each command.
commands() {
	awk '/^ *gsockctl/ { if (all) print all; all = "" }
		{ all = all " " $0 }
		END { print all }' | tr -s ' ' | sed 's/^ //; s/ $//' | sort
}
sed -n '/^SYNOPSIS/,/^DESCRIPTION/{/^ /p}' "$tmp/page" | commands >"$tmp/man"
"$ctl" help | sed -n '/^  gsockctl/,/^$/p' | commands >"$tmp/help"
if ! diff "$tmp/man" "$tmp/help"; then
	echo 'help: the synopsis of gsockctl(8) (<) and gsockctl help (>) differ'
	bad=1
fi

# In the manual page each option begins a paragraph of its own.
while read -r option; do
	grep -qE -- "^ {7}$option(,| |\$)" "$tmp/page" && continue
	echo "help: no paragraph of gsockctl(8) begins with $option"
	bad=1
done < <("$ctl" help | sed -nE 's/^ +(-[a-zA-Z]), --.*/\1/p')

# Print the keywords that a help text defines at the start of a line, and its numbers.
explained() {
	sed '/^Example/,$d; /gsockctl/d' | tee "$tmp/one" |
		sed -n 's/^ \{4,6\}\([^ ][^ ]*\( [^ ]\{1,\}\)*\)  .*/\1/p'
	grep -oE '[0-9]{2,}' "$tmp/one"
}
while read -r _ noun verb _; do
	[ "$noun" != help ] || continue
	case $verb in [a-z]*) ;; *) verb= ;; esac
	# shellcheck disable=SC2086
	"$ctl" "$noun" $verb help | explained | while read -r word; do
		grep -qF -- "$word" "$tmp/text" ||
			echo "help: $noun $verb explains '$word', gsockctl(8) does not"
	done
done <"$tmp/help" >"$tmp/missing"
cat "$tmp/missing"
[ ! -s "$tmp/missing" ] || bad=1
exit $bad
