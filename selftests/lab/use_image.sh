# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# use_image.sh BASE: the part of test_image.sh that runs as a user of rootless Podman, at the top
# of a copy of the sources, which it deletes. BASE is the archive of the base image. The commands
# are those of README and of gsock-lab(1). Prints TAP.
set -u
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

readonly IMAGE_MAX_MB=600
# The time that one step at a prompt may take, on a busy host.
readonly STEP_SECONDS=600
# A container sees this number as the owner of a user's directory if its engine runs as root.
readonly OTHER_ID=1234

build_command=$(grep -o 'podman build .*' README.md)
run_command=$(grep -o 'podman run [^#]*' README.md)
mapfile -t tutorial_commands < <(sed -n 's/\\-/-/g; s/^container\$ //p' tools/lab/man/gsock-lab.1)
mkdir "$tmp/work"
# shellcheck disable=SC2016 # These backquotes are Markdown.
sed -n '/^```c$/,/^```$/{/```/!p}' README.md >"$tmp/work/hello.c"

# run COMMAND...: run a command in the image, on the current directory.
run() { podman run --rm -v .:/work:z gsock-lab "$@" </dev/null; }

# ---- the build ----

context_is_clean() {
	podman build -q -t stage --target build -f tools/lab/Containerfile . &&
		podman run --rm stage sh -c 'test -e Makefile && test ! -e .git && test ! -e build/stale'
}

mkdir -p .git build && touch .git/HEAD build/stale
check 'there is a base image' podman import "$1" debian:13 || finish
check "README's command builds the image" sh -c "$build_command" || finish
check 'the build has got neither .git nor build' context_is_clean
megabytes=$(($(podman image inspect -f '{{.Size}}' gsock-lab) / 1000000))
check "the image has $megabytes MB" test "$megabytes" -le $IMAGE_MAX_MB

sources=$PWD
cd "$tmp/work" && rm -rf "$sources" || exit

# ---- single commands ----

check 'a shell without a terminal is refused' says 125 'needs a terminal' run
check 'the image has the manual pages' \
	says 0 'GROUP-TUTORIAL' run man gsock-lab group-tutorial gsockctl gsock.3 group.7
# shellcheck disable=SC2016 # The container's shell expands this.
check 'a program of the toolkit compiles with pkg-config' run sh -c \
	'cc /opt/gsock/tools/examples/tickets.c -o tickets $(pkg-config --cflags --libs gsock-store)'
# shellcheck disable=SC2016
check 'one of the experimental library also starts' says 2 usage: run sh -c \
	'cc /opt/gsock/tools/examples/tally.c -o tally \
		$(pkg-config --cflags --libs gsock-experimental) && ./tally'
check "in a directory of another user, commands run as the caller" \
	gives 0 '^0$' podman run --rm -v /var/tmp:/work gsock-lab id -u

# ---- the prompts ----

screen() { tmux capture-pane -p; }
enter() { tmux send-keys "$1" Enter; }
explain() { screen; }

# screen_has COUNT PATTERN: wait until exactly COUNT lines of the screen match.
screen_has() {
	local deadline=$((SECONDS + STEP_SECONDS))
	until [ "$(screen | grep -cE -- "$2")" = "$1" ]; do
		((SECONDS < deadline)) && ! screen | grep -E '^(ended with|gsock-lab: the guest)' || return
		sleep 0.5
	done
}

tmux new-session -d -x 110 -y 80 "$run_command; echo \"ended with \$?\"; sleep infinity"
check "README's command gives a shell" screen_has 1 '^container:/work\$$' || finish
enter 'cc hello.c -o hello -lgsock'
for command in "${tutorial_commands[@]}"; do enter "$command"; done
check 'each node has a prompt' screen_has 4 '^(n[123]|lab)#' || finish
enter ../hello
check "README's program runs on a node" screen_has 1 '^message: hello' || finish
tmux send-keys C-b o 'touch from-node && ./auction5' Enter
check "so does the tutorial's" screen_has 1 'I am the auctioneer' || finish
tmux send-keys C-b d
check 'the end of the lab returns to the shell' screen_has 1 '^container:/work/auction\$$' || finish
enter exit
check 'the container ends' screen_has 1 '^ended with 0'
check 'new files belong to the user' test -O hello -a -G hello -a -O auction/from-node
tmux kill-server
explain() { :; }

# ---- a script, on a directory that does not belong to the container's root ----

has_other_owner() { gives 0 "^$OTHER_ID:$OTHER_ID\$" podman unshare stat -c %u:%g "$1"; }

cd auction || exit
podman unshare chown -R $OTHER_ID:$OTHER_ID .
check "the tutorial's tests pass in Python, and the lab returns their status" \
	says 7 ' passed' run gsock-lab --diagram run.svg run sh -c \
	'./partition.sh ./auction5.py && gsock-lab stop all && pytest-3 -q test_auction.py && exit 7'
check "the diagram belongs to the directory's owner" has_other_owner run.svg
check 'with --user, the lab needs no capability and no network' says 0 'healthy: 3 of 3' \
	podman run --rm -v .:/work:z --user $OTHER_ID:$OTHER_ID --cap-drop all --network none \
	--security-opt no-new-privileges gsock-lab gsock-lab run gsock-lab on n1 gsockctl status
podman unshare chown -R 0:0 .
finish
