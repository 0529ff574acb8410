# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# For tests on the virtual machines of machines.sh. Source it from the top directory.
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

machines=selftests/packaging/machines.sh
# The deadline of eventually, and the time between its attempts, in seconds.
deadline=300 interval=2

# on N COMMAND...: run COMMAND in a shell of machine N.
on() { $machines run "$@" </dev/null; }
# all COMMAND...: run it on the machines 1 to 3.
all() { on 1 "$@" && on 2 "$@" && on 3 "$@"; }

# eventually COMMAND...: only the output of the last attempt is printed.
eventually() {
	local end=$((SECONDS + deadline))
	until "$@" >"$tmp/attempt" 2>&1; do
		[ "$SECONDS" -lt "$end" ] || { cat "$tmp/attempt" && return 1; }
		sleep "$interval"
	done
}

# The store "conf" has three voters that serve.
serving() { on 1 gsock store status conf | tee /dev/stderr | grep -c 'voter.*serving' | grep -x 3; }
