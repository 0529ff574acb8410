#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# behave.sh etcd|dev ARGUMENT...: run Patroni's own tests, in its sources and under testbed.sh.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
build=$(realpath "$here/../../../build")
root=$build/etcd-clients/patroni-root

# The tests start `etcd --enable-v2=true --data-dir DIR`, and stop that process for an outage.
if [ "$1" = etcd ]; then
	server="$build/etcd/usr/bin/etcd \"\$@\""
else
	server="$build/bin/gsock-etcd --dev \"\$3\""
fi
mkdir "$HOME/bin"
printf '#!/bin/sh\nunset LD_LIBRARY_PATH\nexec %s\n' "$server" >"$HOME/bin/etcd"
chmod +x "$HOME/bin/etcd"
cp "$here/coverage.py" "$HOME/bin"

# PostgreSQL refuses to run as root. The variable BUILD_NUMBER lengthens the timeouts.
exec unshare --user --map-user=nobody --map-group=nogroup \
	env -u PYTHONDONTWRITEBYTECODE PYTHONPATH="$HOME/bin" DCS=etcd3 BUILD_NUMBER=1 \
	PATH="$HOME/bin:$root/bin:$root/lib/postgresql/15/bin:$PATH" LD_LIBRARY_PATH="$root/lib" \
	python3 -m behave "${@:2}"
