# SPDX-License-Identifier: LGPL-2.1-or-later
"""libgsock-experimental, which has the flow language, channels, gossip and registers."""
from ._loop import toolkit
from ._native import Library

experimental = Library("libgsock-experimental.so.0", needs=toolkit)
