#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The guest side of clone.py. It starts a cluster with a key, and waits to be copied. Each
# copy then reads one letter from its console, and sends messages that end in that letter.
set -u
# shellcheck source=selftests/net/lib.sh
. /selftests/net/lib.sh
# shellcheck source=selftests/net/lib/outsider.sh
. /selftests/net/lib/outsider.sh
messages=300
key=$(gsockctl key generate)

network_up && cluster_up && outsider_start 0 capture "$dir/sealed.pcap" || exit
echo 'ready for the snapshot'
read -rn 1 letter </dev/ttyS1

say 1 "$(printf "%01000d$letter\n" $(seq $messages))"
wait_for 60 has_lines $messages 3.log "[0-9]$letter\$" || exit
stop 1 2 3
outsider_stop

cp "$key_dir/$key.key" "$dir/cluster.key"
(cd "$dir" && tar c sealed.pcap cluster.key) >/dev/ttyS3
