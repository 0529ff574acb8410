#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# In a guest without RDRAND: the first node waits for the random number generator.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh || exit 4

seeded() { dmesg | grep -q 'crng init done'; }
unseeded() { ! seeded; }

check 'the generator is not seeded at first' unseeded
check 'a node is created' gsockctl node set id 1
check 'the generator has been seeded for it' seeded
finish
