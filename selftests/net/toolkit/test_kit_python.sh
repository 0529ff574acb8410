#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Run the tests of the toolkit's Python classes on one node of three.
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
command -v python3 >/dev/null || skip_all 'needs Python'

nodes_up 3 || exit
mkdir /tmp/kit_python
on_host 3 gsock store serve conf /tmp/kit_python/conf >/dev/null &
on_host 3 gsock store init conf n3 >/dev/null || exit
subtest 'the Python classes' on_host 2 python3 "$(dirname "$0")/../api/kit_python.py"
nodes_down 2>/dev/null
rm -r /tmp/kit_python
finish
