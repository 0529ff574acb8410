# SPDX-License-Identifier: LGPL-2.1-or-later
"""State transfer: the event, and the files through which the snapshot passes."""
from __future__ import annotations

import contextlib
import ctypes
import io
from select import POLLIN, POLLOUT
from typing import Any, AsyncIterator, BinaryIO, Callable, Iterator, Optional

from . import _native as c
from ._records import StateKind
from ._wait import Steps, Wait, Waiters, deadline_of

_CHUNK = 65536


class _Channel(io.RawIOBase):
    """One end of a transfer. Each call is subject to the same deadline.

    close() leaves the descriptor open, since a wrapper of the file may call it.
    """

    def __init__(self, waiters: Waiters, donor: bool, deadline: Optional[float]):
        self.waiters = waiters
        self.donor = donor
        self.deadline = deadline

    def _call(self, function: Any, *args: Any) -> int:
        return c.call(self.waiters.name, function, self.waiters.fd, *args)

    def _io(self, function: Any, buffer: Any, events: int) -> Steps:
        while True:
            try:
                flags = c.MSG_DONTWAIT | c.MSG_NOSIGNAL
                return self._call(function, buffer, len(buffer), flags)
            except BlockingIOError:
                pass
            yield Wait(events)

    def read_steps(self, size: int) -> Steps:
        """Read size bytes, or fewer at the end of the snapshot; all if size < 0."""
        data = bytearray()
        while size < 0 or len(data) < size:
            n = _CHUNK if size < 0 else min(_CHUNK, size - len(data))
            chunk = ctypes.create_string_buffer(n)
            n = yield from self._io(c.sys_recv, chunk, POLLIN)
            if not n:
                break
            data += chunk[:n]
        return bytes(data)

    def write_steps(self, data: bytes) -> Steps:
        at = 0
        while at < len(data):
            at += yield from self._io(c.sys_send, data[at:at + _CHUNK], POLLOUT)
        return at

    def finish_steps(self) -> Steps:
        """Declare the snapshot complete, or confirm that it is installed."""
        # Only end of file proves that the snapshot is complete.
        while not self.donor and (yield from self.read_steps(_CHUNK)):
            pass
        self._call(c.sys_shutdown, c.SHUT_WR if self.donor else c.SHUT_RD)

    def run(self, steps: Steps) -> Any:
        return self.waiters.run(steps, self.deadline)

    async def arun(self, steps: Steps) -> Any:
        return await self.waiters.arun(steps, self.deadline)

    def fileno(self) -> int:
        return self.waiters.fd

    def readable(self) -> bool:
        return not self.donor

    def writable(self) -> bool:
        return self.donor

    def readinto(self, buffer: Any) -> int:
        array = (ctypes.c_char * len(buffer)).from_buffer(buffer)
        return self.run(self._io(c.sys_recv, array, POLLIN))

    def write(self, data: Any) -> int:
        return self.run(self.write_steps(c.to_bytes(data)))


class Stream:
    """The snapshot of a state transfer, for asyncio; see State.aopen()."""

    def __init__(self, channel: _Channel):
        self._channel = channel

    async def read(self, size: int = -1) -> bytes:
        """Read size bytes, or by default all. Fewer mean that the snapshot has ended."""
        return await self._channel.arun(self._channel.read_steps(size))

    async def write(self, data: c.Data) -> None:
        """Write all of data."""
        await self._channel.arun(self._channel.write_steps(c.to_bytes(data)))


class State:
    """A state transfer event. Its attribute kind is a StateKind.

    Only members that joined with state= receive this. With a table as the state:

        try:
            if record.kind == gsock.StateKind.RECIPIENT:
                with record.open() as file:
                    snapshot = json.load(file)
                table = snapshot
            elif record.kind == gsock.StateKind.DONOR:
                with record.open() as file:
                    file.write(json.dumps(table).encode())
        except OSError:
            pass  # the peer has failed: keep reading

    On StateKind.NONE and StateKind.KEEP, keep the table: it is the only replica.
    """

    def __init__(self, kind: StateKind, group: Waiters, installed: Callable[[], None]):
        self.kind = kind
        self._group = group
        self._installed = installed if kind == StateKind.RECIPIENT else lambda: None

    def __repr__(self) -> str:
        return f"State(kind={self.kind})"

    def _accept(self, deadline: Optional[float]) -> _Channel:
        if self.kind not in (StateKind.RECIPIENT, StateKind.DONOR):
            raise ValueError("this member is neither donor nor recipient")
        name = self._group.name
        fd = c.call(name, c.sys_accept, self._group.fd, None, None, c.SOCK_CLOEXEC)
        return _Channel(Waiters(name, fd), self.kind == StateKind.DONOR, deadline)

    @contextlib.contextmanager
    def open(self, timeout: Optional[float] = None) -> Iterator[BinaryIO]:
        """Open a file to read or write the snapshot, for use in a with statement.

        The snapshot is complete only if the statement finishes without an error. If
        the donor fails first, or leaves its statement by an exception, the recipient
        gets an OSError. The recipient must then discard the partial snapshot and keep
        reading from the group; another State follows. Call this method within ten
        seconds of the event. timeout: for the whole transfer.
        """
        channel = self._accept(deadline_of(timeout))
        with contextlib.closing(channel.waiters), channel:
            file = (io.BufferedWriter if channel.donor else io.BufferedReader)(channel)
            yield file
            if channel.donor and not file.closed:
                file.flush()
            channel.run(channel.finish_steps())
        self._installed()

    @contextlib.asynccontextmanager
    async def aopen(self, timeout: Optional[float] = None) -> AsyncIterator[Stream]:
        """Like open(), for an async with statement, which gets a Stream."""
        channel = self._accept(deadline_of(timeout))
        with contextlib.closing(channel.waiters):
            yield Stream(channel)
            await channel.arun(channel.finish_steps())
        self._installed()
