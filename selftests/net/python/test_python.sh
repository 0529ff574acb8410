#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Run the tests of the Python binding if the guest has Python (VMPYTHON=1).
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
command -v python3 >/dev/null || skip_all 'needs Python'

subtest 'the Python binding' python3 "$(dirname "$0")/../api/python.py"
finish
