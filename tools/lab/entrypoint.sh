#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# entrypoint.sh [COMMAND...]: the first process in a container of Containerfile. Runs the command,
# or a shell, as the owner of the working directory, so that new files belong to that user.
set -eu

readonly NOBODY=65534

if [ $# = 0 ]; then
	if [ ! -t 0 ]; then
		echo 'gsock-lab: a shell needs a terminal: run the image with -it, or name a command' >&2
		exit 125
	fi
	echo 'Try "gsock-lab", "man gsock-lab" or "man group-tutorial".'
	echo 'The examples and the programs of the tutorial are in /opt/gsock/tools/examples.'
	set -- env PS1='container:\w$ ' bash --norc
fi

# With --user, the caller has chosen already. In a rootless container, root is the caller, and
# the files of the host's other users appear as those of nobody.
read -r owner group < <(stat -c '%u %g' .)
if [[ $UID != 0 || $owner = 0 || $owner = "$NOBODY" ]]; then
	exec "$@"
fi
HOME=/tmp exec setpriv --reuid "$owner" --regid "$group" --clear-groups -- "$@"
