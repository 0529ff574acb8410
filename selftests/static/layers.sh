#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks that the folders of kmod, libgsock and tools are layers: a file uses and includes
# only its own folder and folders of a lower level, and the files of the glue form no cycle.
# Uses are read from the symbol tables, so that no macro can hide one.
#
#	layers.sh [BUILD [kmod|user]]
#
# BUILD (build) holds the engine's objects of the unit tests, the module for 6.12, the
# libraries and the commands.
set -u
shopt -s globstar
cd "$(dirname "$0")/../.." || exit
build=${1:-build} part=${2-}
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
bad=0

# One level a line, from the bottom up. Folders of one level do not use each other.
# A file can have a level of its own.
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
libgsock/include
libgsock/core
libgsock/core/netlink
tools/toolkit/lib/port
tools/toolkit/lib/client tools/toolkit/lib/lock
tools/toolkit/lib/shard tools/toolkit/lib/service
tools/toolkit/lib/kv
tools/toolkit/store/db
tools/toolkit/store/disk
tools/toolkit/store/state
tools/toolkit/store/service
tools/toolkit/store/consensus
tools/toolkit/store/replica tools/toolkit/store/commit tools/toolkit/store/backup
tools/toolkit/store/shard
tools/toolkit/store/kv
tools/toolkit/experimental/flow/lang tools/toolkit/experimental/gossip
tools/toolkit/experimental/flow/round tools/toolkit/experimental/register
tools/toolkit/experimental/channel tools/toolkit/experimental/vote
tools/common
tools/toolkit/gsock tools/gsockctl
tools/gsockctl/key
tools/gsockctl/config
tools/gsockctl/diagnose tools/gsockctl/perf
tools/toolkit/gsock/cmd tools/toolkit/experimental/cmd tools/gsockctl/cmd
tools/gsockctl/commands.h
tools/gsockctl/commands.c
tools/toolkit/gsock/main.c tools/gsockctl/main.c
END

# The only uses of a higher layer, as the beginnings of the user's and the provider's names.
cat >"$tmp/exceptions" <<-'END'
# The transport hands received packets to the node.
kmod/transport/udp_rx.c kmod/node/run.
# Shards are a part of the key-value store: they use its records and run its transactions.
tools/toolkit/lib/shard/ tools/toolkit/lib/kv/
tools/toolkit/store/shard/ tools/toolkit/store/kv/
END

# Reads the output of nm with a file's name before each line, and prints "USER PROVIDER SYMBOL"
# for each use of a symbol of another file.
resolve() {
	awk '$(NF - 1) == "U" { used[$1 " " $NF]; next }
	{ home[$NF] = $1 }
	END {
		for (use in used)
			if (split(use, f, " ") && f[2] in home)
				print f[1], home[f[2]], f[2]
	}' | sort
}

# Prints the uses in kmod, except for the engine's calls of the functions that gpe_env.h
# requires of its host.
uses() {
	local f dir
	for f in kmod/*.c kmod/*/*.c kmod/engine/*/*.c; do
		dir=$build/6.12
		[[ $f != kmod/engine/* ]] || dir=$build/unit/obj
		nm -g "$dir/${f%.c}.o" >"$tmp/nm" || return 1
		sed "s,^,$f ," "$tmp/nm"
	done >"$tmp/symbols"
	resolve <"$tmp/symbols" |
		grep -vE "^kmod/engine/.* ($(grep -oP 'gpe_\w+(?=\()' kmod/engine/gpe_env.h | paste -sd '|'))\$"
}

# Prints the same for each include of a header in a folder.
includes() {
	grep -ro --include='*.[ch]' '^#include "[a-z]*/[^"]*' kmod |
		sed -E 's,^(kmod/(engine/)?)(.*):#include "(.*),\1\3 \1\4 #include,'
}

# user_uses COMMAND: prints the uses in one command and the libraries. The two commands have
# symbols of the same name.
user_uses() {
	local f dir
	for f in libgsock/**/*.c tools/toolkit/{lib,store,experimental}/**/*.c \
		tools/{common,"$1"}/**/*.c; do
		case $f in
		libgsock/core/*) dir=lib ;;
		tools/toolkit/gsock/* | tools/toolkit/experimental/cmd/*) dir=gsock ;;
		tools/toolkit/*) dir=kit ;;
		*) dir=tools ;;
		esac
		nm -g "$build/obj/$dir/${f%.c}.o" >"$tmp/nm" || return 1
		sed "s,^,$f ," "$tmp/nm"
	done >"$tmp/symbols"
	resolve <"$tmp/symbols"
}

# Prints the includes in user space. A header is looked for as the compiler does.
user_includes() {
	local file header dir
	grep -ro --include='*.[ch]' '^#include "[^"]*' libgsock tools/{common,toolkit,gsockctl} |
		while IFS=':"' read -r file _ header; do
			for dir in "${file%/*}" libgsock{/include,} \
				tools/toolkit/{lib,store,experimental{,/flow}} \
				tools/common "$(grep -oE '^.*/gsock(ctl)?\b' <<<"${file%/*}")" \
				tools/toolkit/gsock missing; do
				[ ! -e "$dir/$header" ] || break
			done
			echo "$file $dir/$header #include"
		done
}

# check WHAT: reads such lines, and fails if one of them leads to a higher layer.
check() {
	awk -v what="$1" '
	function layer(file) {
		if (!(file in level))
			sub(/\/[^\/]*$/, "", file)
		if (!(file in level)) {
			print "layers: " file " is not in the list of levels"
			bad = 1
		}
		return file
	}
	function is_exception(user, provider, i) {
		for (i = 1; i <= exceptions; i++)
			if (index(user, users[i]) == 1 && index(provider, providers[i]) == 1)
				return 1
		return 0
	}
	FILENAME ~ /levels$/ {
		for (i = 1; i <= NF; i++)
			level[$i] = FNR
		next
	}
	FILENAME ~ /exceptions$/ {
		if (!/^#/) {
			users[++exceptions] = $1
			providers[exceptions] = $2
		}
		next
	}
	{
		from = layer($1)
		to = layer($2)
		n++
		if (from == to || level[to] < level[from])
			next
		if (is_exception($1, $2)) {
			excepted++
			next
		}
		print "layers: " $1 " must not use " $2 " (" $3 ")"
		bad = 1
	}
	END {
		print "layers: " n " " what " checked, " excepted + 0 " listed as exceptions"
		exit bad || !n
	}' "$tmp/levels" "$tmp/exceptions" -
}

if [ "$part" != user ]; then
	uses >"$tmp/uses" || exit 1
	check 'uses of symbols' <"$tmp/uses" || bad=1
	includes | check includes || bad=1
	grep -v ' kmod/engine/' "$tmp/uses" | cut -d ' ' -f 1,2 | tsort >/dev/null || bad=1
fi
if [ "$part" != kmod ]; then
	{ user_uses toolkit/gsock && user_uses gsockctl; } >"$tmp/uses" || exit 1
	sort -u "$tmp/uses" | check 'uses of symbols in user space' || bad=1
	user_includes | check 'includes in user space' || bad=1
fi
exit $bad
