#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# certify.sh DIR CLIENT NAME...: create NAME.crt and NAME.key in DIR for an authority (ca), for
# a client with the common name CLIENT, and for a server (host). A NAME is one of the server's,
# in the form of OpenSSL: DNS:db1 or IP:127.0.0.1.
set -euo pipefail
mkdir -p "$1"
cd "$1"
client=$2
names=$(IFS=, && echo "${*:3}")

# certify NAME OPTION...
certify() {
	local output
	output=$(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 \
		-config /dev/null -subj "/CN=$1" -out "$1.crt" -keyout "$1.key" "${@:2}" 2>&1) ||
		{ echo "$output" >&2 && return 1; }
}

certify ca -addext basicConstraints=critical,CA:TRUE -addext keyUsage=keyCertSign
certify "$client" -CA ca.crt -CAkey ca.key
certify host -CA ca.crt -CAkey ca.key -addext "subjectAltName=$names"
