#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# make play: three nodes in one guest, and a prompt on each. See play_guest.sh.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=selftests/demo/prepare.sh
. selftests/demo/prepare.sh
if [ ! -t 0 ] || [ ! -t 1 ]; then
	echo "make play needs a terminal" >&2
	exit 1
fi

# The guest knows the terminals of ncurses-base only.
term=${TERM:-xterm}
terminfo=/lib/terminfo
[ -d $terminfo ] || terminfo=/usr/share/terminfo
[ -e "$terminfo/${term:0:1}/$term" ] || term=xterm
size=$(stty size)
[[ $size != '0 '* && $size != *' 0' ]] || size='24 80'
unset MAKEFLAGS MAKELEVEL
examples=(tools/examples/*.c)
examples=("${examples[@]##*/}")
prepare gsock gsockctl gsockctl.bash "${examples[@]%.c}"
echo "The guest boots. This takes some 10 s."
exec make -s vm VMIN=/dev/stdin VMTIMEOUT=86400 VMNAME=play \
	RUN="SIZE='$size' PLAYTERM=$term bash /root/play_guest.sh" \
	VMFILES="selftests/demo/play_guest.sh $(command -v tmux) $terminfo
		/usr/lib/locale/C.utf8 tools/gsock/completion.bash ${VMFILES-}"
