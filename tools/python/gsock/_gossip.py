# SPDX-License-Identifier: LGPL-2.1-or-later
"""Aggregation, overlays and lookup by gossip; <gsock/gossip.h>."""
from __future__ import annotations

import ctypes
import errno
import math
from ctypes import POINTER, c_char, c_char_p, c_double, c_int, c_size_t, c_uint, c_uint32, c_void_p
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from ._experimental import experimental
from ._loop import HANDLE, Object, asynchronous, decode, encode, operation, timeout_ms
from ._wait import Steps

GOSSIP_VALUES_MAX = 16
GOSSIP_PEERS_MAX = 32
_RELATIONS = ("self", "sample", "successors", "predecessors", "parent", "children")


class Aggregate(NamedTuple):
    """Of the values that count members have set for one key."""

    count: float  # type: ignore[assignment]  # hides tuple.count()
    average: float
    sum: float
    min: float
    max: float


class Peer(NamedTuple):
    """A member of a gossip group; port is the number of its socket on its node."""

    host: str
    node: int
    port: int
    pid: int


class GossipValue(ctypes.Structure):
    _fields_ = [("key", c_char * 24), *((name, c_double) for name in Aggregate._fields)]


class GossipResult(ctypes.Structure):
    _fields_ = [("serial", c_uint32), ("members", c_uint32), ("keys", c_uint32),
                ("values", GossipValue * GOSSIP_VALUES_MAX)]


class GossipPeer(ctypes.Structure):
    _fields_ = [("node", c_uint32), ("port", c_uint32), ("pid", c_uint32), ("host", c_char * 68)]

    def convert(self) -> Peer:
        return Peer(decode(self.host), self.node, self.port, self.pid)


class GossipItem(ctypes.Structure):
    _fields_ = [("error", c_int), ("hops", c_uint32), ("owner", GossipPeer),
                ("data", c_void_p), ("len", c_size_t)]


_DONE = ctypes.CFUNCTYPE(c_int, c_void_p, POINTER(GossipItem))

_join = experimental("gossip_join", c_int, c_void_p, c_char_p, c_uint32, HANDLE)
_connect = experimental("gossip_connect", c_int, c_void_p, c_char_p, HANDLE)
_state = experimental("gossip_state", c_int, c_void_p)
_set = experimental("gossip_set", c_int, c_void_p, c_char_p, c_double)
_get = experimental("gossip_get", c_int, c_void_p, POINTER(GossipResult))
_peers = experimental("gossip_peers", c_uint, c_void_p, c_uint, POINTER(GossipPeer))
_offer = experimental("gossip_offer", c_int, c_void_p, c_char_p, c_char_p, c_size_t)
_find = experimental("gossip_find", c_int, c_void_p, c_char_p, c_uint32, _DONE, c_void_p)
_cancel = experimental("gossip_cancel", None, c_void_p, c_void_p)
_free = experimental("gossip_free", None, c_void_p)


class Gossip(Object):
    """A member of a gossip group, which keeps working on each side of a partition.

    Example::

        with gsock.Gossip("fleet") as fleet:
            fleet.set("load", os.getloadavg()[0])
            members, values = fleet.get()
            print(members, values["load"].average)

    round: the seconds of a round, the same for all members. With reader=True the
    object only uses get() and find(), and is not counted. ``with`` waits until it has
    joined, which needs a quorum. See gsock-gossip(3).
    """

    _library = experimental

    def __init__(self, name: str, *, round: float = 1, reader: bool = False, **options: Any):
        super().__init__(name, **options)
        new, *args = (_connect,) if reader else (_join, timeout_ms(round) or 1)
        self._handle = self._loop.own(c_void_p(), _free)
        self._loop.call(new, self._loop.handle, encode(name), *args, self._handle)

    def _wait(self, function: Any, *args: Any, timeout: Optional[float] = None) -> Steps:
        return self._loop.until(
            lambda: not self._loop.call(function, self._handle, *args, allow=errno.EINPROGRESS),
            timeout, lambda: "there is no result yet")

    def _enter(self) -> Steps:
        return self._wait(_state)

    def set(self, key: str, value: Optional[float]) -> None:
        """Set this member's value for key from the next epoch on. None withdraws it."""
        self._loop.call(_set, self._handle, encode(key), math.nan if value is None else value)

    @operation
    def get(self, *, timeout: Optional[float] = None) -> Steps[Tuple[int, Dict[str, Aggregate]]]:
        """Return the number of members and the aggregates by key, of the last epoch."""
        result = GossipResult()
        yield from self._wait(_get, result, timeout=timeout)
        return result.members, {
            decode(v.key): Aggregate(*(getattr(v, name) for name in Aggregate._fields))
            for v in result.values[:result.keys]}

    aget = asynchronous(get)

    def peers(self, relation: str = "sample") -> List[Peer]:
        """Return the "sample", "successors", "predecessors", "parent", "children" or "self"."""
        if relation not in _RELATIONS:
            raise ValueError(f"{relation!r} is not one of {_RELATIONS}")
        peers = (GossipPeer * GOSSIP_PEERS_MAX)()
        n = self._loop.call(_peers, self._handle, _RELATIONS.index(relation), peers)
        return [peer.convert() for peer in peers[:n]]

    def offer(self, name: str, data: Optional[bytes] = b"") -> None:
        """Let others find name, with up to 768 bytes of data. None withdraws the offer."""
        data = None if data is None else memoryview(data).tobytes()
        self._loop.call(_offer, self._handle, encode(name), data, len(data or b""))

    @operation
    def find(self, name: str, *, timeout: float = 3) -> Steps[Tuple[Peer, bytes]]:
        """Return a member that offers name, and its data, or raise FileNotFoundError."""
        return (yield from self._loop.request(
            _DONE,
            lambda *done: self._loop.call(_find, self._handle, encode(name),
                                          timeout_ms(timeout), *done),
            lambda arg: _cancel(self._handle, arg),
            lambda item: (item.owner.convert(), ctypes.string_at(item.data, item.len))))

    afind = asynchronous(find)
