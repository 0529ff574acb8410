# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# The tests of gsock-lab begin as a user does: with its variables, in a directory of their own.
top=$(cd "$(dirname "$0")/../.." && pwd -P)
# shellcheck source=selftests/lib/tap.sh
. "$top/selftests/lib/tap.sh"

mkdir "$tmp/my work" && cd "$tmp/my work" || exit
environment=$("$top/tools/lab/gsock-lab" env) || exit
eval "$environment"

# eventually COMMAND...: repeat COMMAND until it succeeds, for as long as a slow boot may take.
eventually() {
	local deadline=$((SECONDS + 300))
	until "$@"; do
		((SECONDS < deadline)) || return
		sleep 0.5
	done
}
