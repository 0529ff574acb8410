# SPDX-License-Identifier: LGPL-2.1-or-later
"""Typed channels; <gsock/channel.h>."""
from __future__ import annotations

import ctypes
import errno
from ctypes import POINTER, c_char_p, c_int, c_size_t, c_uint, c_uint32, c_uint64, c_void_p
from typing import Any, NamedTuple, Optional

from ._flow import _aggregation, compile_program
from ._experimental import experimental
from ._loop import HANDLE, Object, Receiver, asynchronous, decode, encode, operation, timeout_ms
from ._wait import Steps

CHANNEL_MSG_MAX = 1000
_KINDS = "deliver", "vote", "abort", "gap"


class ChannelOptions(ctypes.Structure):
    _fields_ = [("aggregation", c_uint32), ("ack_ms", c_uint32)]


class _ChannelEvent(ctypes.Structure):
    _fields_ = [("id", c_uint64), ("kind", c_uint32), ("own", c_uint32), ("node", c_uint32),
                ("port", c_uint32), ("len", c_uint32), ("data", ctypes.c_uint8 * CHANNEL_MSG_MAX)]


_open = experimental("channel_open", c_int, c_void_p, c_char_p, c_void_p, POINTER(ChannelOptions),
                     HANDLE)
_members = experimental("channel_members", c_int, c_void_p)
_send = experimental("channel_send", c_int, c_void_p, c_char_p, c_size_t)
_pending = experimental("channel_pending", c_uint, c_void_p)
_recv = experimental("channel_recv", c_int, c_void_p, POINTER(_ChannelEvent))
_vote = experimental("channel_vote", c_int, c_void_p, c_uint64, c_int)
_errmsg = experimental("channel_errmsg", c_char_p, c_void_p)
_free = experimental("channel_free", None, c_void_p)


class ChannelEvent(NamedTuple):
    """What Channel.recv() returns.

    kind is "deliver"; "vote", which needs Channel.vote(); "abort", for a message that is
    not delivered; or "gap", without a message, after the others have continued without
    this member. own tells whether this member has sent data; node and port name the sender.
    """

    kind: str
    data: bytes
    own: bool
    node: int
    port: int
    id: int


class Channel(Object, Receiver[ChannelEvent]):
    """Multicasts messages with the guarantees of a type; see gsock-channel(3).

    Example::

        with gsock.Channel("limits", "transactional") as channel:
            channel.send(b"500")
            for event in channel:
                if event.kind == "vote":
                    channel.vote(event, event.data.isdigit())
                elif event.kind == "deliver":
                    print("the limit is", int(event.data))
                elif event.kind == "gap":
                    raise SystemExit("limits were missed")

    type is "best_effort", "reliable" (the default), "atomic" or "transactional". With
    source, it is an object of that text, by default the last. aggregation is "tree",
    "ring" or "sequenced". A member with another type or aggregation than the channel gets
    OSError with EPROTOTYPE. ack_delay delays acknowledgements by up to that many seconds.

    ``with`` waits until the member has joined. A member that only sends must receive too,
    or the channel stops. close() does not wait for pending messages; flush() does.
    """

    _library = experimental

    def __init__(self, name: str, type: Optional[str] = None, *, source: str = "",
                 aggregation: str = "tree", ack_delay: float = 0, **options: Any):
        settings = ChannelOptions(_aggregation(encode(aggregation)), timeout_ms(ack_delay))
        super().__init__(name, **options)
        try:
            program = compile_program(self._loop, source, type or (None if source else "reliable"))
            self._handle = self._loop.own(c_void_p(), _free)
            self._loop.call(_open, self._loop.handle, encode(name), program, settings, self._handle)
        except BaseException:
            self.close()
            raise

    def _until(self, test: Any, timeout: Optional[float] = None) -> Steps:
        return self._loop.until(test, timeout, lambda: self.errmsg)

    def _done(self, function: Any, *args: Any) -> bool:
        return not self._loop.call(function, self._handle, *args, allow=errno.EAGAIN)

    def _enter(self) -> Steps:
        return self._until(lambda: self.members)

    @property
    def members(self) -> int:
        """The number of members to which a message is addressed; 0 while joining."""
        return self._loop.call(_members, self._handle)

    @property
    def errmsg(self) -> str:
        """What has kept the channel waiting for a second or more, or ""."""
        return decode(self._loop.call(_errmsg, self._handle))

    @operation
    def send(self, data: bytes, *, members: int = 1,
             timeout: Optional[float] = None) -> Steps[None]:
        """Send up to 1,000 bytes, once the channel has room and at least that many members."""
        data = memoryview(data).tobytes()
        yield from self._until(
            lambda: self.members >= members and self._done(_send, data, len(data)), timeout)

    asend = asynchronous(send)

    @operation
    def flush(self, *, timeout: Optional[float] = None) -> Steps[None]:
        """Wait until no own message is pending. recv() has their outcomes, or a gap."""
        yield from self._until(lambda: self.members and not _pending(self._handle), timeout)

    aflush = asynchronous(flush)

    @operation
    def recv(self, *, timeout: Optional[float] = None) -> Steps[ChannelEvent]:
        """Return the next event."""
        e = _ChannelEvent()
        yield from self._until(lambda: self._done(_recv, e), timeout)
        return ChannelEvent(_KINDS[e.kind], bytes(e.data)[:e.len], bool(e.own), e.node, e.port,
                            e.id)

    arecv = asynchronous(recv)

    def vote(self, event: ChannelEvent, yes: bool) -> None:
        """Vote on the message of an event of the kind "vote"."""
        self._loop.call(_vote, self._handle, event.id, bool(yes))
