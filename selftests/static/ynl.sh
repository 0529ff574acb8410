#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Checks uapi/specs/gsock.yaml with the YNL tools of Linux 6.12, and the sources that
# must agree with it. Prints TAP. Needs `make build/ynl/stamp`.
#
#	ynl.sh regen	regenerates uapi/linux/group_netlink.h instead
set -u
cd "$(dirname "$0")/../.." || exit
linux=build/ynl
header=uapi/linux/group_netlink.h
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

# The generator expects a kernel tree: MAINTAINERS at its top, and the schemas in the
# parent directory of the specs. It validates the spec against the schema.
mkdir "$tmp/uapi"
touch "$tmp/MAINTAINERS"
cp -r uapi/specs "$linux"/Documentation/netlink/*.yaml "$tmp/uapi" || exit
generate() {
	/usr/bin/python3 -B "$linux/tools/net/ynl/ynl-gen-c.py" \
		--spec "$tmp/uapi/specs/gsock.yaml" "$@"
}

if [ "${1-}" = regen ]; then
	generate --mode uapi --header -o "$header"
	exit
fi

# codes PREFIX FILE: the reason codes and fault types that FILE declares, in order.
codes() { sed -nE "s/^\t$1_((NODE|PEER|FAULT)_REASON_\w+|FAULT_TYPE_\w+),.*/\1/p" "$2"; }

engine_codes() {
	codes GSOCK "$header" | grep -q . &&
		diff <(codes GSOCK "$header") <(codes GPE kmod/engine/gpe_fault.h)
}

# Each code has an entry in libgsock, whose name is that of the spec.
library_names() {
	diff <(codes GSOCK "$header" | while read -r code; do
		name=${code#*_*_}
		name=${name//_/-}
		echo "$code ${name,,}"
	done | sort) <(sed -nE 's/^\t\[GSOCK_(\w+)\] = \{ (\.name = )?"([^"]*)".*/\1 \3/p' \
		libgsock/core/netlink/reason.c | sort)
}

check 'the spec is valid against the schema' generate --mode uapi --header -o "$tmp/uapi.h"
check "$header is generated from the spec" diff -u "$header" "$tmp/uapi.h"
check 'a C client can be generated from the spec' generate --mode user --source -o "$tmp/user.c"
check 'the engine has the reason codes of the spec' engine_codes
check 'libgsock names the reason codes as the spec does' library_names
finish
