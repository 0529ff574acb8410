# SPDX-License-Identifier: LGPL-2.1-or-later
"""libgsock-experimental, which has the flow language, channels, gossip and registers."""
import functools

from . import _loop  # noqa: F401 (it loads libgsock-toolkit, which this library needs)
from . import _native as c

experimental = functools.partial(c.declare, c.load("gsock-experimental", abi=0))
