#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the examples of a manual page in the current directory, and fails unless they
# print what the page shows. Commands that match the regular expression SKIP are left out.
#
#	tutorial.sh PAGE SKIP
set -u

# The examples, without the escapes of groff.
sed -n '/^\.EX/,/^\.EE/{/^\.E[XE]/d; s/\\-/-/g; s/\\(ha/^/g; s/\\(aq/'\''/g; p}' "$1" |
	awk -v skip="$2" '/^\$ / { keep = $0 !~ skip } keep' >shown
# A script that prints each command with its here-document, and then runs it.
awk '/^\$ / { more = 1; here = /<<END$/ }
	more { text = text $0 "\n"; more = here && $0 != "END" }
	text && !more { printf "cat <<\\SHOWN\n%sSHOWN\n%s", text, substr(text, 3); text = "" }' \
	shown >script
timeout 100 bash script >seen 2>&1 </dev/null
grep -q '^gsock' script && diff -u shown seen
