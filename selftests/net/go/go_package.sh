#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# go_package.sh PROGRAM: runs the tests of the Go package, *_test.go, on three nodes.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs files that only its guest has'

check 'three nodes form a cluster' nodes_up 3 || finish
check 'a fourth is not configured' ip netns add n4

# Several threads also interleave on the guest's one processor.
run() { GOMAXPROCS=4 "/root/$1" -test.v >"$tmp/log" 2>&1; }
explain() { grep -v '^=== ' "$tmp/log" | head -n 200; }
check 'the tests end without a failure or a data race' run "$1"

explain() { :; }
for name in $("/root/$1" -test.list .); do
	check "$name" grep -q "^--- PASS: $name " "$tmp/log"
done
finish
