#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Run the tests of the Python binding if the guest has Python (VMPYTHON=1).
if ! command -v python3 >/dev/null; then
	echo 'ok 1 - the Python binding # SKIP this guest has no Python'
	echo 1..1
	exit
fi
exec python3 /selftests/net/api/python.py
