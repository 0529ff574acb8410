#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks the boundaries between the parts of the tree: what each may include and use.
set -u
cd "${1:-$(dirname "$0")/../..}" || exit
bad=0

# forbid RULE PATTERN FILES...: report each line of FILES that matches PATTERN.
forbid() {
	local what=$1 pattern=$2 hits
	shift 2
	[ $# -gt 0 ] || return 0
	hits=$(grep -nE "$pattern" "$@" /dev/null)
	if [ -n "$hits" ]; then
		echo "$hits" | sed "s/^/$what: /"
		bad=1
	fi
}
shopt -s nullglob
parts='base|wire|stream|detect|group|directory|cluster'
engine=(kmod/engine/*.[ch] kmod/engine/*/*.[ch])
engine_inner=()
not_set=()
for f in "${engine[@]}"; do
	case $f in */set.h) ;; *) not_set+=("$f") ;; esac
	case $f in */gpe_env.h) ;; *) engine_inner+=("$f") ;; esac
done
glue=(kmod/*.[ch])
for f in kmod/*/*.[ch]; do
	case $f in kmod/engine/* | kmod/compat/*) ;; *) glue+=("$f") ;; esac
done
not_run=()
not_udp=()
for f in "${glue[@]}"; do
	case $f in kmod/node/run.c) ;; *) not_run+=("$f") ;; esac
	case $f in kmod/transport/udp_*) ;; *) not_udp+=("$f") ;; esac
done
commands=(tools/{common,toolkit/{gsock,experimental/cmd},gsockctl}/{,*/}*.[ch])
outside=(uapi/linux/*.h libgsock/*/{,*/}*.[ch]
	tools/toolkit/{include,lib,store,experimental{,/flow}}/*/*.[ch] "${commands[@]}")

hits=$(grep -nE '^#include' "${engine_inner[@]}" |
	grep -vE "\"(gpe[a-z_]*|($parts)/[a-z_]*)\.h\"")
if [ -n "$hits" ]; then
	echo "engine includes only its own headers: $hits"
	bad=1
fi
forbid 'engine names a kernel object' \
	'struct sk_buff|struct sock[^a-z_]|struct net[^a-z_]|jiffies|spin_lock|printk|pr_(err|warn|info)|GFP_|ktime_|kmalloc|kfree' \
	"${engine[@]}"
# Bit operations on node sets are recognized by the name of their argument.
forbid 'only set.h knows how a set of nodes is stored' \
	'(\.|->)bits\>|struct gpe_set\)|1U?LL <<|(hweight64|ffs64|fls64|BIT_ULL)\(([^()]*(\.|->))?(rank|ranks|view_rank|self|origin|mask|region|set)\)' \
	"${not_set[@]}"
data_path=(kmod/engine/wire/*.[ch] kmod/engine/stream/*.[ch] kmod/engine/group/*.[ch])
forbid 'packets, streams and groups know struct gpe_ctx, and no node' \
	'struct gpe_node[^s]|"detect/' "${data_path[@]}"
forbid 'the glue includes only gpe.h of the engine' \
	"#include \"gpe_env\.h\"|#include \"(engine|$parts)/" \
	"${glue[@]}"
forbid 'only run.c calls the engine' 'gpe_step\(' "${not_run[@]}"
forbid 'only udp_* uses UDP' \
	'<net/udp|<linux/udp|udp_tunnel|udp_sk\(' "${not_udp[@]}"
forbid 'only the compat folder names kernel versions' \
	'LINUX_VERSION_CODE|KERNEL_VERSION|linux/version\.h' \
	"${glue[@]}" "${engine[@]}"
for f in uapi/linux/*.h; do
	hits=$(grep -n '#include' "$f" |
		grep -vE '<linux/(types|socket|group|group_netlink)\.h>')
	if [ -n "$hits" ]; then
		echo "uapi includes only the basic headers: $f:$hits"
		bad=1
	fi
done
forbid 'user space includes nothing of kmod' \
	'#include .*(kmod|engine|gpe)' "${outside[@]}"
# address.c uses rtnetlink, for which the library has nothing.
mapfile -t others < <(printf '%s\n' "${commands[@]}" | grep -vx tools/toolkit/gsock/address.c)
forbid 'the tools use netlink only through the library' \
	'#include <netlink/' "${others[@]}"
forbid 'the production commands have no experiments' \
	'#include (<gsock/(channel|flow|gossip|register|vote)\.h|"(channel|cmd|gossip|lang|register|round|vote)/)' \
	tools/toolkit/gsock/{,*/}*.[ch]
forbid 'nothing includes the selftests' '#include .*selftests' \
	"${glue[@]}" "${outside[@]}"
[ $bad = 0 ] && echo 'includes: ok'
exit $bad
