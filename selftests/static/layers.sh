#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks which part of the module uses which: a file may use the symbols of its
# own layer and of the layers below it. The uses are read from the symbol tables
# of objects, so neither a macro nor a comment can hide one.
#
#	static/layers.sh [BUILD]
#
# BUILD (build) holds the engine's objects of the unit tests and the module for
# 6.1. ENGINE_KNOWN: uses that run up in the engine and are tolerated.
# REACH_MOST: how many functions a heartbeat may reach.
set -u
cd "$(dirname "$0")/../.." || exit
build=${1:-build}
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
bad=0

# From the ground up. Parts with the same whole number do not use each other.
# The engine: level and folder; the files beside the folders are the roof.
engine_layers() {
	cat <<-'END'
	1 base
	2 wire
	3 stream
	3.1 detect
	4 group
	5 directory
	6 cluster
	7 engine
	END
}

# The list at the head of gsk.h. Each file is a part of its own, so files of one
# layer do not use each other.
glue_layers() {
	sed -nE 's/^ \* +([0-9]+)  (([a-z_]+ )+) .*/\1 \2/p' kmod/core/net.h | awk '{
		for (i = 2; i <= NF; i++)
			printf "%d.%02d %s\n", $1, ++n, $i
	}'
}

# objects DIRECTORY SOURCE...: the object of each source, which must be there
objects() {
	local dir=$1 f
	shift
	for f; do
		if [ ! -e "$dir/${f%.c}.o" ]; then
			echo "layers: $dir/${f%.c}.o is not built" >&2
			return 1
		fi
		echo "$dir/${f%.c}.o"
	done
}

# check NAME KNOWN LAYERS OBJECT...
check() {
	local name=$1 known=$2 layers=$3
	shift 3
	nm -A -g "$@" | awk -v name="$name" -v known="$known" '
	NR == FNR {
		for (i = 2; i <= NF; i++) {
			level[$i] = int($1)
			part[$i] = $1
		}
		next
	}
	{
		n = split($1, path, "/")
		file = path[n]
		sub(/\.o:.*/, "", file)
		if (name == "engine")
			file = path[n - 1] "/" file
		where = name == "engine" ? path[n - 1] : file
		if (!(where in part))
			unknown[file] = 1
		level[file] = level[where]
		part[file] = part[where]
		if ($(NF - 1) == "U")
			used[file, $NF] = 1
		else
			home[$NF] = file
	}
	END {
		for (file in unknown) {
			print "layers: " file " is in no layer"
			bad++
		}
		for (use in used) {
			split(use, f, SUBSEP)
			to = home[f[2]]
			if (to == "" || part[to] == part[f[1]] ||
			    level[to] < level[f[1]])
				continue
			print "layers: " f[1] " (" part[f[1]] ") uses " f[2] \
				" of " to " (" part[to] ")" | "sort"
			up++
		}
		close("sort")
		printf "layers: %s: %d uses run up, %d are known\n",
			name, up, known
		exit bad || up > known
	}' "$layers" - || bad=1
}

# Includes in the same order: a file of the engine includes its own folder and
# those below it.
includes() {
	grep -n '^#include "[a-z]*/' kmod/engine/*/*.[ch] | awk -v known="$1" '
	NR == FNR { level[$2] = $1; next }
	{
		split($1, path, "/")
		match($0, /"[a-z]*/)
		to = substr($0, RSTART + 1, RLENGTH - 1)
		if (to == path[3] || int(level[to]) < int(level[path[3]]))
			next
		print "layers: " $0
		up++
	}
	END {
		printf "layers: engine: %d includes run up, %d are known\n",
			up, known
		exit up > known
	}' "$tmp/engine" - || bad=1
}

# reach FUNCTION MOST: how many functions of the engine it can call, directly or
# not; fails above MOST. gcc gives an inline function of a header a new name in
# each file that includes it, so these names are made plain: it counts once. The
# operations on sets of nodes do not count, as little as an & or a | does.
reach() {
	local f
	for f in kmod/engine/*.c kmod/engine/*/*.c; do
		# ccache does not keep the call graph.
		CCACHE_DISABLE=1 gcc -O0 -w -std=gnu11 -Iselftests/shim -Ikmod/engine -Iuapi \
			-fcallgraph-info -c "$f" -o "$tmp/$(basename "$f" .c).o" ||
			return 1
	done
	cat "$tmp"/*.ci | awk -F'"' -v from="$1" -v most="$2" '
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
		printf "layers: %d functions can be reached from %s(), at most %d may\n",
			n - 1, from, most
		exit n == 1 || n - 1 > most
	}'
}

engine_layers >"$tmp/engine"
glue_layers >"$tmp/glue"
mapfile -t engine < <(objects "$build/unit/obj" kmod/engine/*.c \
	kmod/engine/*/*.c)
mapfile -t glue < <(objects "$build/6.1" kmod/*.c)
[ "${#engine[@]}" -gt 0 ] && [ "${#glue[@]}" -gt 0 ] || exit 1
check engine "${ENGINE_KNOWN:-0}" "$tmp/engine" "${engine[@]}"
check glue 0 "$tmp/glue" "${glue[@]}"
includes "${INCLUDES_KNOWN:-0}"
reach gpe_detect_rx "${REACH_MOST:-59}" || bad=1
exit $bad
