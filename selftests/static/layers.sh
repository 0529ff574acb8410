#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that the folders of kmod are layers: a file uses and includes only its own
# folder and folders of a lower level, and the files of the glue form no cycle. Uses
# are read from the symbol tables, so that no macro can hide one.
#
#	layers.sh [BUILD]
#
# BUILD (build) holds the engine's objects of the unit tests and the module for 6.12.
set -u
cd "$(dirname "$0")/../.." || exit
build=${1:-build}
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
bad=0

# One level a line, from the bottom up. Folders of one level do not use each other.
cat >"$tmp/levels" <<-'END'
kmod/compat
kmod/engine/base
kmod/engine/wire
kmod/engine/stream kmod/engine/detect
kmod/engine/group
kmod/engine/directory
kmod/engine/cluster
kmod/engine
kmod/core
kmod/member kmod/transport
kmod/node
kmod/xfer
kmod/socket kmod/admin
kmod
END
# The only use of a higher layer: the transport hands received packets to the node.
handover='kmod/transport/udp_rx.c kmod/node/run'

# Prints "USER PROVIDER SYMBOL" for each use of a symbol of another file, except for
# the engine's calls of the functions that gpe_env.h requires of its host.
uses() {
	local f dir
	for f in kmod/*.c kmod/*/*.c kmod/engine/*/*.c; do
		dir=$build/6.12
		[[ $f != kmod/engine/* ]] || dir=$build/unit/obj
		nm -g "$dir/${f%.c}.o" >"$tmp/nm" || return 1
		sed "s,^,$f ," "$tmp/nm"
	done >"$tmp/symbols"
	awk '$(NF - 1) == "U" { used[$1 " " $NF]; next }
	{ home[$NF] = $1 }
	END {
		for (use in used)
			if (split(use, f, " ") && f[2] in home)
				print f[1], home[f[2]], f[2]
	}' "$tmp/symbols" | sort |
		grep -vE "^kmod/engine/.* ($(grep -oP 'gpe_\w+(?=\()' kmod/engine/gpe_env.h | paste -sd '|'))\$"
}

# Prints the same for each include of a header in a folder.
includes() {
	grep -ro --include='*.[ch]' '^#include "[a-z]*/[^"]*' kmod |
		sed -E 's,^(kmod/(engine/)?)(.*):#include "(.*),\1\3 \1\4 #include,'
}

# check WHAT: reads such lines, and fails if one of them leads to a higher layer.
check() {
	awk -v what="$1" -v handover="$handover" '
	function folder(file) {
		sub(/\/[^\/]*$/, "", file)
		if (!(file in level)) {
			print "layers: " file " is not in the list of levels"
			bad = 1
		}
		return file
	}
	NR == FNR {
		for (i = 1; i <= NF; i++)
			level[$i] = NR
		next
	}
	{
		from = folder($1)
		to = folder($2)
		n++
		if (from == to || level[to] < level[from] || index($0, handover ".") == 1)
			next
		print "layers: " $1 " must not use " $2 " (" $3 ")"
		bad = 1
	}
	END {
		print "layers: " n " " what " checked"
		exit bad || !n
	}' "$tmp/levels" -
}

# reach FUNCTION MAX: fail if FUNCTION can reach more than MAX functions of the engine.
# gcc names each instance of an inline function differently; these count once.
# Operations on node sets do not count, since they replace plain bit operators.
reach() {
	local f
	for f in kmod/engine/*.c kmod/engine/*/*.c; do
		# ccache does not keep the call graph.
		CCACHE_DISABLE=1 gcc -O0 -w -std=gnu11 -Iselftests/shim -Ikmod/engine -Iuapi \
			-fcallgraph-info -c "$f" -o "$tmp/$(basename "$f" .c).o" ||
			return 1
	done
	cat "$tmp"/*.ci | awk -F'"' -v from="$1" -v max="$2" '
	function name_of(title) {
		return title in plain ? plain[title] : title
	}
	/^node:/ && $4 ~ /\.h:/ {
		plain[$2] = $4
		sub(/\\n.*/, "", plain[$2])
		if ($4 ~ /base\/set\.h:/)
			plain[$2] = "set"
	}
	/^edge:/ { edge[++edges] = $2 " " $4 }
	END {
		for (i = 1; i <= edges; i++) {
			split(edge[i], use, " ")
			calls[name_of(use[1])] = calls[name_of(use[1])] " " \
				name_of(use[2])
		}
		queue[n = 1] = from
		seen[from] = 1
		for (i = 1; i <= n; i++) {
			m = split(calls[queue[i]], to, " ")
			for (j = 1; j <= m; j++)
				if (to[j] ~ /gpe_/ && !seen[to[j]]++)
					queue[++n] = to[j]
		}
		printf "layers: %d functions can be reached from %s(), the limit is %d\n",
			n - 1, from, max
		exit n == 1 || n - 1 > max
	}'
}

uses >"$tmp/uses" || exit 1
check 'uses of symbols' <"$tmp/uses" || bad=1
includes | check includes || bad=1
grep -v ' kmod/engine/' "$tmp/uses" | cut -d ' ' -f 1,2 | tsort >/dev/null || bad=1
reach gpe_detect_rx "${REACH_MAX:-69}" || bad=1
exit $bad
