# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# boot.sh NODE: sets up a node from within its new namespaces. Prints the id of a process that
# keeps these namespaces alive.
set -eu
# shellcheck source=tools/lab/guest/nodes.sh
. /run/gsock-lab/guest/nodes.sh
node=$1 id=${1#n}

echo "$node" >/proc/sys/kernel/hostname
cd "$workdir"
mount -n -t sysfs sysfs /sys
mount -n -t tmpfs -o mode=755 run /run/gsock
mount -n --bind "$lab/$node/gsock.conf" /etc/gsock.conf
mount -n --rbind "$lab/$node/disk" /var/lib
[[ $workdir != /var/lib/* ]] || mount -n --no-canonicalize --rbind . "$workdir"

# The hardware address survives a restart, because the other nodes have cached it.
printf -v address '02:00:00:00:00:%02x' "$id"
ip -batch - <<END
link add eth0 address $address type veth peer name $node netns 1
address add 10.0.0.$id/24 dev eth0
link set lo up
link set eth0 up
END

# These are the commands of gsock.service, by which the node stores the cluster record.
gsockctl node set epoch-limit 1 >&2
gsockctl restore >&2
gsockctl node track >/dev/null 2>&1 &

sleep infinity >/dev/null 2>&1 &
echo $!
