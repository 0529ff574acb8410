# SPDX-License-Identifier: LGPL-2.1-or-later
"""Shared registers on quorums; <gsock/register.h>."""
from __future__ import annotations

import contextlib
import ctypes
import errno
from ctypes import CFUNCTYPE, POINTER, c_char_p, c_double, c_int, c_size_t, c_uint, c_void_p
from typing import Any, Optional

from ._experimental import experimental
from ._loop import HANDLE, Object, asynchronous, encode, operation, timeout_ms
from ._native import Data
from ._wait import Steps


class RegisterOptions(ctypes.Structure):
    _fields_ = [("quorums", c_char_p), ("capacity", c_uint), ("refresh_ms", c_uint),
                ("miss", c_double), ("churn", c_double)]


class RegisterResult(ctypes.Structure):
    _fields_ = [("error", c_int), ("value", c_void_p), ("len", c_size_t)]


_DONE = CFUNCTYPE(c_int, c_void_p, POINTER(RegisterResult))
_CALL = (c_int, _DONE, c_void_p)  # timeout_ms, done, arg

_open = experimental("register_open", c_int, c_void_p, c_char_p, HANDLE)
_serve = experimental("register_serve", c_int, c_void_p, c_char_p, POINTER(RegisterOptions), HANDLE)
_start = experimental("register_start", c_int, c_void_p, c_char_p, c_char_p, c_size_t, *_CALL)
_start_init = experimental("register_start_init", c_int, c_void_p, c_uint, c_int, *_CALL)
_cancel = experimental("register_cancel", None, c_void_p, c_void_p)
_leave = experimental("register_leave", None, c_void_p)
_state = experimental("register_state", c_int, c_void_p)
_free = experimental("register_free", None, c_void_p)


class Registers(Object):
    """A client of a memory: registers that are read and written without a leader.

    Example::

        with gsock.Registers("routes") as routes:
            routes["web"] = b"10.0.0.7"
            print(routes["web"])

    Keys are strings of up to 40 bytes, and values have up to 900 bytes. Timeouts are in
    seconds. A write that raises TimeoutError may still take effect; after any other
    OSError it has not. gsock-register(3) lists the errors.
    """

    _library = experimental

    def __init__(self, name: str, **options: Any):
        super().__init__(name, **options)
        self._handle = self._loop.own(c_void_p(), _free)
        self._create(encode(name))

    def _create(self, name: Optional[bytes]) -> None:
        self._loop.call(_open, self._loop.handle, name, self._handle)

    def _call(self, start: Any, timeout: Optional[float], *args: Any) -> Steps:
        return self._loop.request(
            _DONE,
            lambda *done: self._loop.call(start, self._handle, *args, timeout_ms(timeout), *done),
            lambda arg: _cancel(self._handle, arg),
            lambda result: ctypes.string_at(result.value, result.len))

    @operation
    def get(self, key: str, default: Any = None, *, timeout: Optional[float] = 5) -> Steps[Any]:
        """Return the value of a register, or default if it has never been written."""
        try:
            return (yield from self._call(_start, timeout, encode(key), None, 0))
        except FileNotFoundError:
            return default

    aget = asynchronous(get)

    @operation
    def put(self, key: str, value: Data, *, timeout: Optional[float] = 5) -> Steps[None]:
        """Write a register."""
        value = memoryview(value).tobytes()
        yield from self._call(_start, timeout, encode(key), value, len(value))

    aput = asynchronous(put)

    @operation
    def init(self, replicas: int = 0, *, force: bool = False,
             timeout: Optional[float] = 5) -> Steps[None]:
        """Initialize the memory, or raise FileExistsError; see ``gsock register init``."""
        yield from self._call(_start_init, timeout, replicas, force)

    ainit = asynchronous(init)

    def __contains__(self, key: str) -> bool:
        return self.get(key) is not None

    def __getitem__(self, key: str) -> bytes:
        if (value := self.get(key)) is None:
            raise KeyError(key)
        return value

    def __setitem__(self, key: str, value: Data) -> None:
        self.put(key, value)


class RegisterServer(Registers):
    """A server of a memory, which can also read and write.

    settings are the fields of struct gsock_register_options, such as quorums="majority".
    With quorums="timed", a read returns an old value with a small probability.
    """

    def __init__(self, name: str, **settings: Any):
        given = {key: settings.pop(key) for key, *_ in RegisterOptions._fields_ if key in settings}
        self._options = RegisterOptions(**{key: encode(value) if isinstance(value, str) else value
                                           for key, value in given.items()})
        super().__init__(name, **settings)

    def _create(self, name: Optional[bytes]) -> None:
        self._loop.call(_serve, self._loop.handle, name, self._options, self._handle)

    @operation
    def leave(self, *, timeout: Optional[float] = None) -> Steps[None]:
        """Hand the registers over. The last server waits until another has started."""
        self._loop.call(_leave, self._handle)
        yield from self._loop.until(
            lambda: self._loop.call(_state, self._handle, allow=errno.ESHUTDOWN), timeout,
            lambda: "the registers were not handed over; see 'gsock register status'")

    aleave = asynchronous(leave)

    def close(self) -> None:
        """Try leave() for five seconds, and then free the object."""
        try:
            with contextlib.suppress(OSError):
                self.leave(timeout=5)
        finally:
            super().close()
