# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# prompts.sh: shows a pane of tmux for each node, and one for the lab, until the user detaches.
# prompts.sh NAME: the process in one of those panes.
set -u
tmux=$(command -v tmux) || { echo 'gsock-lab: the prompts need tmux; install it' && exit 1; }
# shellcheck source=tools/lab/guest/nodes.sh
. /run/gsock-lab/guest/nodes.sh

shell=(/bin/bash --rcfile "$lab/guest/bashrc")

tmux() { PATH=$user_path SHELL=/bin/bash "$tmux" -f $lab/guest/tmux.conf "$@"; }

# The pane outlives its shell, which dies in a crash. Each new shell takes over the terminal.
node_pane() {
	trap : INT
	while :; do
		(
			echo $BASHPID >"$lab/$1/prompt"
			exec_on "$1" /usr/bin/setsid -c "${shell[@]}" 2>&1
		)
		stty sane
		is_up "$1" || printf '\n%s\n' "$1 is down; \"gsock-lab restart $1\" boots it."
		until is_up "$1"; do pause 0.2; done
	done 2>/dev/null
}

lab_pane() {
	ln -sf "$(tty)" $lab/console
	echo 'Try "gsockctl cat chat" on each node, and type.'
	echo 'Here: gsock-lab cut n3, heal, crash n3, restart n3, help.'
	[ -z "$seed" ] || gsock-lab faults "$seed"
	PATH=$user_path "${shell[@]}"
	tmux detach-client
}

show_panes() {
	local rows columns name layout=tiled pane=(/bin/bash "$0")

	read -r rows columns <<<"$terminal"
	((columns >= 120 || rows < 5 * (size + 1))) || layout='even-vertical'
	tput clear >/dev/null 2>&1 || export TERM=xterm

	tmux new-session -d -x "$columns" -y "$rows" "${pane[@]}" n1 \; select-pane -T n1 || return
	for name in "${all_nodes[@]:1}" lab; do
		tmux split-window "${pane[@]}" "$name" \; select-pane -T "$name" \; \
			select-layout $layout || return
	done
	tmux select-pane -t :.0

	stty -F /dev/ttyS1 sane rows "$rows" cols "$columns"
	# tmux writes to its standard input, too. The end of the session drops output that is not
	# sent yet, so stty waits for it.
	# shellcheck disable=SC2016
	setsid -c bash -c '"$0" attach; stty sane' "$tmux" <>/dev/ttyS1 >&0 2>&1
}

case ${1-} in
'') show_panes ;;
lab) lab_pane ;;
*) node_pane "$1" ;;
esac
