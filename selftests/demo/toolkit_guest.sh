#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The first part of `make demo`, which README shows: a lock and a store on three nodes
# survive the death of the node that holds the lock.
. /selftests/net/lib.sh || exit 4
# shellcheck source=selftests/demo/show.sh
. "$(dirname "$0")/show.sh"
cd /tmp || exit

queued() { [ "$(in_node 1 gsock lock show primary | grep -c ' pid ')" = "$1" ]; }
now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }

cat >serve <<'END'
#!/bin/bash
echo "$((${EPOCHREALTIME/./} / 1000))" >"/tmp/serving.$HOSTNAME"
exec sleep 1000
END
chmod +x serve

KEYED=1 nodes_up 3 || fail 'three nodes do not form a cluster'
for n in 1 2 3; do set_detect_time $n 1200; done

echo 'all$ gsock store serve conf /var/lib/conf &'
echo 'all$ gsock lock --stand-by primary -- ./serve &'
for n in 1 2 3; do
	# The nodes share one file system.
	start $n gsock store serve conf /tmp/conf$n
	start $n gsock lock --stand-by primary -- ./serve
	wait_for 20 queued $n || fail "n$n does not queue for the lock"
done
show 1 gsock store create conf n1,n2,n3
show 1 gsock kv conf put /app/mode fast
show 1 gsock lock show primary
[[ -e serving.n1 && ! -e serving.n2 ]] || fail 'n1 is not the only primary'

died=$(now_ms)
{ dies 1 && wait_for 20 test -s serving.n2; } 2>/dev/null ||
	fail 'n2 does not take over'
show 2 gsock lock show primary
show 2 gsock kv conf get /app/mode
[ "$(cat output)" = fast ] || fail 'the value is lost'
show 3 gsock kv conf put /app/mode safe
show 3 gsock store status conf
[ ! -e serving.n3 ] || fail 'there are two primaries'
echo
echo "demo: n2 took over $(($(cat serving.n2) - died)) ms after n1 died; no write was lost"
