#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that `gsock NOUN --help` agrees with its manual page: the synopsis of the page has
# each verb, the page has each option, and the noun has each option that the page defines.
set -u
cd "$(dirname "$0")/../.." || exit
gsock=${1:-build/bin/gsock}

# compare PAGE HELP: print the differences.
compare() {
	local page word
	page=$(groff -man -Tascii -P-cbou -rLL=300n -rHY=0 tools/toolkit/*/man/"$1.1") ||
		echo "there is no $1(1)"
	sed -nE 's/^gsock [a-z]+ ([a-z]+).*/\1/p' <<<"$2" | while read -r word; do
		sed -n '/^SYNOPSIS/,/^$/p' <<<"$page" | grep -qw -- "$word" ||
			echo "the synopsis of $1(1) lacks the verb $word"
	done
	grep -oP '^ {4}(-\w, | {4})--[a-z-]+' <<<"$2" | grep -oP -- '-[\w-]+' | sort -u |
		while read -r word; do
			grep -qP -- "(?<![\\w-])$word(?![\\w-])" <<<"$page" ||
				echo "$1(1) lacks the option $word"
		done
	# The option of a tagged paragraph.
	grep -A1 '^\.TP' tools/toolkit/*/man/"$1.1" | tr -d '\134' | grep -oP -- '--[a-z-]+' |
		while read -r word; do
			grep -qP -- " $word " <<<"$2" ||
				echo "$1(1) defines $word, which the help text lacks"
		done
}

problems() {
	local noun nouns page text
	local -A texts

	nouns=$("$gsock" --complete | grep -v '^-') || echo "$gsock lists no nouns"
	compare gsock "$("$gsock" --help)"

	# Several nouns may share a page.
	for noun in $nouns; do
		text=$("$gsock" "$noun" --help)
		page=$(sed -n 's/^See \(.*\)(1)\.$/\1/p' <<<"$text")
		texts[$page]+=$(sed '/^Options of all/,$d' <<<"$text")$'\n'
	done
	for page in "${!texts[@]}"; do compare "$page" "${texts[$page]}"; done
}
! problems | sed 's/^/help: /' | grep .
