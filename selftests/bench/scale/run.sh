#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Runs the large clusters of figures.txt, and fails if a figure is more than 5 % worse
# than recorded there.
#
#	run.sh DIR [NODES ARGUMENT...]		DIR holds the program, see main.c
#
# With arguments, makes that one run and compares nothing. ONLY=REGEX selects runs by
# their line in figures.txt, and KEEP=1 records their figures.
#
# In figures.txt, "= NAME NODES ARGUMENT..." starts a run, and its output follows. Less is
# better, except for "rate". What follows "#" is not compared.
#
# The argument trace=N adds the figure instrN: the instructions of node N's engine. They
# are counted by callgrind, in a second run of that node alone. For a profile of phase 3:
#	callgrind_annotate --threshold=100 --auto=no DIR/out.N.3
set -euo pipefail
kept=$(dirname "$(realpath "$0")")/figures.txt
dir=$(realpath "$1")
shift
# Concurrent runs would share their files.
exec 9>"$dir/lock"
flock 9
cd "$dir"

# Adds the instructions of node $1 to the lines in "log".
add_instructions() {
	valgrind -q --tool=callgrind --toggle-collect=counted_step \
		--callgrind-out-file="out.$1" "$prog" replay "trace.$1"
	awk -v node="$1" '{
		file = "out." node "." NR
		while ((getline line <file) > 0) {
			split(line, word)
			if (line ~ /^desc: Trigger/)
				per = word[5]
			if (line ~ /^totals:/)
				sub(/ #/, sprintf(" instr%d=%.0f #", node, word[2] / per))
		}
		print
	}' log >log.new
	mv log.new log
	rm "trace.$1"
}

run() {
	local arg prog=./scale

	[ "$1" -le 256 ] || prog=./scale-1024
	rm -f out.*
	"$prog" "$@" >log || { cat log >&2; return 1; }
	for arg; do
		[[ $arg != trace=* ]] || add_instructions "${arg#*=}"
	done
	cat log
}

if (($#)); then
	run "$@"
	exit
fi

if ! grep '^=' "$kept" | grep -E -e "${ONLY:-.}" >/dev/null; then
	echo "scale: ONLY matches no run; the runs are:" >&2
	grep '^=' "$kept" >&2
	exit 2
fi
: >figures
while read -ra word; do
	if [ "${word[0]}" != = ]; then
		[ -n "$selected" ] || echo "${word[*]}" >>figures
		continue
	fi
	selected=
	echo "${word[*]}" >>figures
	[[ ${word[*]} =~ ${ONLY:-.} ]] || continue
	selected=1
	echo "${word[*]}"
	run "${word[@]:2}" | tee -a figures
done <"$kept"

[ -z "${KEEP:-}" ] || exec cp figures "$kept"
awk '
	$1 == "=" { name = $2; row = 0; next }
	{
		row++
		for (i = 2; i <= NF && $i != "#"; i++) {
			split($i, f, "=")
			key = name ", phase " row " (" $1 ") " f[1]
			if (NR == FNR) {
				was[key] = f[2]
				continue
			}
			if (!(key in was)) {
				print "scale: not recorded: " key
				bad = 1
				continue
			}
			# The constant keeps figures near 0 from deciding.
			worse = f[2] > was[key] * 1.05 + 0.005
			better = f[2] < was[key] * 0.95 - 0.005
			if (f[1] == "rate" ? better : worse) {
				print "scale: worse: " key "=" f[2] ", was " was[key]
				bad = 1
			} else {
				improved += worse || better
			}
		}
	}
	END {
		if (improved)
			print "scale: " improved " figures are more than 5 % better;" \
				" make scale KEEP=1 records them"
		exit bad
	}' "$kept" figures
