#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# After a boot with fips=1 the module accepts no key, so no command creates or advises one.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs a boot option'

check 'the kernel is in FIPS mode' grep -x 1 /proc/sys/crypto/fips_enabled
KEYED=0 check 'two nodes form a cluster without a key' nodes_up 2
check 'status advises IPsec' prints 'FIPS.*IPsec' 1 status
link_up 3
check 'cluster init refuses' gives 1 'FIPS.*key use none' ctl 3 cluster init 10.0.0.{1,2,3}
check 'so does key generate' gives 1 FIPS ctl 1 key generate
check 'neither has left a file' test ! -e /etc/gsock.conf -a ! -e /etc/gsock/keys
check 'all nodes can be removed' nodes_down
finish
