#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# newest_sqlite.sh DIR: runs test_kit_damage.sh with the newest SQLite, in a guest. DIR has
# that library, the C library that it needs, and a dynamically linked gsock.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it needs files that only its guest has'
libraries=$1

mkdir -p /opt/newest
cat >/opt/newest/gsock <<END
#!/bin/sh
exec $libraries/ld-linux-x86-64.so.2 --library-path $libraries $libraries/gsock "\$@"
END
chmod +x /opt/newest/gsock
export PATH=/opt/newest:$PATH

# The test would prove nothing if the loader took the guest's own library.
if ! LD_DEBUG=libs gsock --version 2>&1 | grep -q "calling init: $libraries/libsqlite3"; then
	echo "Bail out! gsock does not load the SQLite of $libraries"
	exit 1
fi
echo "# SQLite $(cat "$libraries/version")"
bash "$(dirname "$0")/test_kit_damage.sh"
