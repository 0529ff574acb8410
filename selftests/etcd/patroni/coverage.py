# SPDX-License-Identifier: GPL-2.0
"""Takes the place of the module coverage, which would slow Patroni down for nothing.

Patroni's tests start it with `python3 -m coverage run --source=patroni -p SCRIPT ARGUMENT...`.
"""
import os
import sys

if sys.argv[1] == 'run':
    os.execv(sys.executable, [sys.executable, *sys.argv[sys.argv.index('-p') + 1:]])
