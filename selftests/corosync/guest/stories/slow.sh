# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Two nodes send as fast as they can, and the third has a link of 256 kbit/s. What is queued for
# it takes much longer than any timeout, but no node may be removed.
timeouts='token: 3000'
expect cluster_up 3
for i in 1 2 3; do expect client $i; done
expect tc qdisc add dev v3 root netem rate 256kbit delay 50ms limit 100

for i in 1 2; do spawn sender$i $i cs_probe bulk 100 100000; done
pause 60
expect tc qdisc del dev v3 root

for i in 1 2; do
	signal TERM sender$i
	expect wait_for 120 logged sender$i 'end: 0 lost, 0 out of order'
done
echo "removals: $(cat "$tmp"/probe? | grep -c nodedown)"
states 1 2 3
