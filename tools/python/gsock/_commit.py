# SPDX-License-Identifier: LGPL-2.1-or-later
"""Atomic commit; <gsock/commit.h>."""
from __future__ import annotations

import contextlib
import ctypes
import inspect
from ctypes import POINTER, c_char_p, c_int, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, Iterable, Iterator, List, Optional, Union

from . import _native as c
from ._loop import HANDLE, Loop, Object, encode, encode_list, timeout_ms
from ._native import Data
from ._replica import store
from ._wait import Steps

COMMIT_PREPARING, COMMIT_COMMITTING, COMMIT_ABORTING = 1, 4, 6
COMMIT_RUN, COMMIT_RUN_TWO_PHASE = 1, 2

_HOOK = ctypes.CFUNCTYPE(None, c_void_p, c_int, c_uint64, c_void_p, c_size_t)


class CommitConfig(c.Sized):
    _fields_ = [("size", c_uint32), ("timeout_ms", c_int), ("group", c_char_p), ("dir", c_char_p),
                ("name", c_char_p), ("participants", c_char_p), ("hook", _HOOK),
                ("cancel", c_void_p), ("arg", c_void_p)]


class CommitResult(ctypes.Structure):
    """Only the first fields."""

    _fields_ = [("id", c_uint64), ("error", c_int)]


_serve = store("commit_serve", c_int, HANDLE, c_void_p, POINTER(CommitConfig))
_done = store("commit_done", None, c_void_p, c_char_p)
_error = store("commit_error", c_int, c_void_p)
_free = store("commit_free", None, c_void_p)
_start = store("commit_start", c_int, HANDLE, c_void_p, c_char_p, c_int, c_uint64, c_void_p,
               c_size_t, c_int)
_result = store("commit_result", POINTER(CommitResult), c_void_p)
_request_free = store("commit_request_free", None, c_void_p)


class Participant(Object):
    """Takes part in each commit() of a group; see gsock-commit(1).

    obj has the methods prepare, commit and abort. Each gets the transaction's id and
    data, runs in the thread or task that serves, and with aserve() may be a coroutine.
    A method fails by raising an exception; for prepare, that is a vote against. abort
    follows any prepare that is not committed. commit and abort are repeated until they
    succeed, also after a restart, so they must be idempotent.

    directory holds the participant's records. name: instead of the host name.
    participants: the names of all, including this one. timeout: for the votes.
    """

    _library = store

    def __init__(self, group: str, directory: Any, obj: Any, *, name: Optional[str] = None,
                 participants: Union[str, Iterable[str]], timeout: float = 30,
                 **options: Any):
        self._hooks = hooks = {COMMIT_PREPARING: obj.prepare, COMMIT_COMMITTING: obj.commit,
                               COMMIT_ABORTING: obj.abort}
        work: List[Any] = []
        self._work = work
        super().__init__(group, **options)

        def hook(state: int, txn: int, data: int, size: int) -> None:
            work.append((hooks[state], txn, ctypes.string_at(data, size)))

        loop = self._loop
        config = CommitConfig(timeout_ms(timeout), encode(group), encode(directory), encode(name),
                              encode_list(participants), _HOOK(loop.guard(hook)))
        loop.own(config)
        self._handle = loop.own(c_void_p(), _free)
        loop.call(_serve, self._handle, loop.handle, config)

    def _next(self) -> Steps:
        yield from self._loop.until(lambda: self._loop.call(_error, self._handle) or self._work)
        return self._work.pop()

    @contextlib.contextmanager
    def _reporting(self) -> Iterator[None]:
        """Report the end of a hook. An interruption is not reported, and is like a crash."""
        cause = None
        try:
            yield
        except Exception as error:
            cause = f"{type(error).__name__}: {error}".encode(errors="replace")
        self._loop.call(_done, self._handle, cause)

    def serve(self) -> None:
        """Run until an error of the disk or the group, or Ctrl-C, then close."""
        with self:
            if any(map(inspect.iscoroutinefunction, self._hooks.values())):
                raise TypeError("a method is a coroutine: use aserve()")
            while True:
                method, *args = self._loop.run(self._next(), None)
                with self._reporting():
                    method(*args)

    async def aserve(self) -> None:
        """Like serve(), but let other tasks run. Cancellation closes the participant."""
        async with self:
            while True:
                method, *args = await self._loop.arun(self._next(), None)
                with self._reporting():
                    if inspect.isawaitable(result := method(*args)):
                        await result


class _Requester(Object):
    """Owns the loop of one commit()."""

    _library = store


def _run(loop: Loop, data: Data, two_phase: bool, timeout: Optional[float]) -> Steps:
    data, request = c.to_bytes(data), loop.own(c_void_p(), _request_free)
    loop.call(_start, request, loop.handle, encode(loop.name),
              COMMIT_RUN_TWO_PHASE if two_phase else COMMIT_RUN, 0, data, len(data),
              timeout_ms(timeout))
    result = (yield from loop.until(lambda: _result(request))).contents
    if result.error:
        raise loop.error(result.error)
    return result.id


def commit(group: str, data: Data, *, two_phase: bool = False, timeout: Optional[float] = None,
           **options: Any) -> int:
    """Have each Participant of the group commit data, or none; return the transaction's id.

    OSError with ECANCELED: the transaction has aborted. EINPROGRESS: its outcome is
    unknown, as it is after an interruption; see ``gsock commit show``. After any other
    error it had no effect. The call waits for a transaction that is in progress.
    two_phase: use two phases, which can block, instead of three.
    """
    with _Requester(group, **options) as obj:
        return obj._loop.run(_run(obj._loop, data, two_phase, timeout), None)


async def acommit(group: str, data: Data, *, two_phase: bool = False,
                  timeout: Optional[float] = None, **options: Any) -> int:
    """Like commit(), but let other tasks run while waiting."""
    async with _Requester(group, **options) as obj:
        return await obj._loop.arun(_run(obj._loop, data, two_phase, timeout), None)
