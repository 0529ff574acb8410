#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest side of `make play`: a three-node cluster, and a tmux pane with a shell on
# each node. Exits when the user detaches or the last shell exits.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4

# pane N: the shell on node N. "gsockctl cat chat" is pre-typed at the prompt.
cat >/root/pane <<'EOF'
#!/bin/bash
cat >"/tmp/rc$1" <<-END
	PS1='n$1# '
	. /usr/bin/gsockctl.bash
	. /root/completion.bash
END
case $1 in
1) echo "Press Enter in all three, then type: each node reads the same lines in the same order." ;;
2) echo "gsockctl status: cluster health.  gsock help: locks and a durable store." ;;
3) echo "ip link set eth0 down: this node is cut off, and the other two continue." ;;
esac
exec ip netns exec "n$1" /bin/unshare -u sh -c 'hostname "n$0"; exec bash --rcfile "/tmp/rc$0"' "$1"
EOF
chmod +x /root/pane
cat >/root/tmux.conf <<'EOF'
set -g mouse on
set -g escape-time 50
set -g pane-border-status top
set -g pane-border-format ' node #{pane_title} '
set -g status-left ''
set -g window-status-current-format ''
set -g status-right-length 100
set -g status-right 'another node: click it, or Ctrl-B and an arrow   end: Ctrl-B d '
EOF

if ! nodes_up 3; then
	echo "the nodes did not form a cluster"
	in_node 1 gsockctl status
	exit 1
fi
# Otherwise the status reminds the user that the key would not survive a reboot.
ctl 1 save >/etc/gsock.conf

tmux="env TERM=$PLAYTERM TERMINFO=/root/terminfo LOCPATH=/root LC_ALL=C.utf8
	SHELL=/bin/bash tmux -f /root/tmux.conf"
read -r rows cols <<<"$SIZE"
$tmux new-session -d -x "$cols" -y "$rows" '/root/pane 1'
$tmux split-window '/root/pane 2'
$tmux split-window '/root/pane 3'
$tmux select-layout even-vertical
for i in 0 1 2; do
	$tmux select-pane -t ":.$i" -T "n$((i + 1)), 10.0.0.$((i + 1))"
	$tmux send-keys -t ":.$i" 'gsockctl cat chat'
done
$tmux select-pane -t :.0

stty -F /dev/ttyS1 sane rows "$rows" cols "$cols"
# tmux writes to its standard input, too. The end of the session drops output that
# is not sent yet, so stty waits for it.
# shellcheck disable=SC2016
setsid -c bash -c '$0 attach; stty sane' "$tmux" <>/dev/ttyS1 >&0 2>&1
$tmux kill-server 2>/dev/null
exit 0
