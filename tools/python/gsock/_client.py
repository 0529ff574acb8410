# SPDX-License-Identifier: LGPL-2.1-or-later
"""The client of a replicated object; <gsock/client.h>.

A request is the JSON array [method, argument...]. A result is [null, value], or
[exception class, message].
"""
from __future__ import annotations

import ctypes
import errno
import json
from ctypes import POINTER, c_char_p, c_int, c_size_t, c_uint, c_uint32, c_uint64, c_void_p
from typing import Any, Optional

from ._loop import HANDLE, Object, asynchronous, encode, operation, timeout_ms, toolkit
from ._wait import Steps

CALL_READ, CALL_STALE = 1, 2


class Result(ctypes.Structure):
    _fields_ = [("error", c_int), ("index", c_uint64), ("data", c_void_p), ("len", c_size_t),
                ("store", c_uint64)]


_FN = ctypes.CFUNCTYPE(None, c_void_p, POINTER(Result))

_new = toolkit("client_new", c_int, c_void_p, c_char_p, HANDLE)
_free = toolkit("client_free", None, c_void_p)
_set_version = toolkit("client_set_version", c_int, c_void_p, c_uint32)
_start = toolkit("call_start", c_int, c_void_p, c_void_p, c_size_t, c_uint, c_int, _FN, c_void_p)
_cancel = toolkit("call_cancel", None, c_void_p, c_void_p)


class RemoteError(OSError):
    """A replicated method or a handler has raised an exception, whose class is in kind."""

    kind: str


class Client(Object):
    """Calls the methods of the object that a Replica serves.

    Example::

        bank = gsock.Client("bank")
        bank.call("deposit", "alice", 5)
        print(bank.read("balance", "alice"))

    Arguments and results are converted to JSON, of up to about 1 MB. Each call is
    linearizable, and takes effect once. timeout and its errors are as for KV. EBADMSG
    means that the replicas have returned different results. version is that of the
    replicated program which the calls need; EPROTONOSUPPORT means that the store has
    another.
    """

    def __init__(self, name: str, *, timeout: Optional[float] = 10, version: int = 1,
                 **options: Any):
        super().__init__(name, **options)
        self.timeout = timeout
        self._client = self._loop.own(c_void_p(), _free)
        self._loop.call(_new, self._loop.handle, encode(name), self._client)
        self._loop.call(_set_version, self._client, version)

    def _call(self, flags: int, *request: Any) -> Steps:
        data = json.dumps(request).encode()
        args = self._client, data, len(data), flags, timeout_ms(self.timeout)
        reply = yield from self._loop.request(
            _FN, lambda *fn: self._loop.call(_start, *args, *fn),
            lambda arg: _cancel(self._client, arg), lambda r: ctypes.string_at(r.data, r.len))
        try:
            kind, value = json.loads(reply)
        except (ValueError, TypeError):
            raise OSError(errno.EPROTO, "not served by a gsock.Replica", self.name) from None
        if kind is None:
            return value
        error = RemoteError(errno.EREMOTEIO, f"{kind}: {value}", self.name)
        error.kind = kind
        raise error

    @operation
    def call(self, method: str, *args: Any) -> Steps[Any]:
        """Log and run a method, and return its result or raise RemoteError."""
        return self._call(0, method, *args)

    acall = asynchronous(call)

    @operation
    def read(self, method: str, *args: Any, stale: bool = False) -> Steps[Any]:
        """Like call() for a method with @gsock.reads, but without writing to disk.

        stale: ask any one replica, even without a majority.
        """
        return self._call(CALL_STALE if stale else CALL_READ, method, *args)

    aread = asynchronous(read)
