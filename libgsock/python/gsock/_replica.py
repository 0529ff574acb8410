# SPDX-License-Identifier: LGPL-2.1-or-later
"""A replicated object; <gsock/replica.h>. _client.py describes the requests."""
from __future__ import annotations

import ctypes
import errno
import inspect
import json
import logging
import pickle
from ctypes import CFUNCTYPE, POINTER, c_char_p, c_int, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, Callable, Optional, TypeVar

from . import _native as c
from ._loop import HANDLE, Loop, Object, decode, encode, toolkit
from ._wait import Steps

store = c.Library("libgsock-store.so.1", needs=toolkit)

REPLICA_WAIT_ALL, REPLICA_FORCE_REPLAY = 1, 2
# The deepest nesting in a request. Python's own limit may differ between replicas.
_DEPTH_MAX = 32
# Exceptions that depend on the machine, and so may not occur at the other replicas.
_LOCAL_ERRORS = (MemoryError, RecursionError, ImportError, SystemError)
# A fixed protocol of pickle, so that replicas with an older Python can load the state.
_PROTOCOL = 4

_Method = TypeVar("_Method", bound=Callable[..., Any])

_REQUEST = (c_void_p, c_size_t, POINTER(c_char_p), POINTER(c_size_t))  # data, len, the result


class ReplicaOps(c.Sized):
    _fields_ = [
        ("size", c_uint32),
        ("apply", CFUNCTYPE(c_int, c_void_p, c_uint64, *_REQUEST)),
        ("query", CFUNCTYPE(c_int, c_void_p, *_REQUEST)),
        ("save", CFUNCTYPE(c_int, c_void_p, c_void_p)),
        ("load", CFUNCTYPE(c_int, c_void_p, c_void_p)),
        ("durable", CFUNCTYPE(None, c_void_p, c_uint64)),
        ("changed", CFUNCTYPE(None, c_void_p, c_int)),
    ]


class ReplicaConfig(c.Sized):
    _fields_ = [("size", c_uint32), ("flags", c_uint32), ("store", c_char_p), ("dir", c_char_p),
                ("name", c_char_p), ("retain", c_uint64)]


_new = store("replica_new", c_int, c_void_p, POINTER(ReplicaConfig), POINTER(ReplicaOps),
             c_void_p, HANDLE)
_close = store("replica_close", None, c_void_p)
_errmsg = store("replica_errmsg", c_char_p, c_void_p)


def _mark(method: _Method, access: Callable) -> _Method:
    if inspect.iscoroutinefunction(method):
        raise TypeError("a replicated method cannot be a coroutine")
    setattr(method, "_gsock_access", access)
    return method


def writes(method: _Method) -> _Method:
    """Mark a method of a replicated object as available to Client.call()."""
    return _mark(method, writes)


def reads(method: _Method) -> _Method:
    """Like writes(), but also for Client.read(). The method must not change the object."""
    return _mark(method, reads)


def is_local_error(error: Exception) -> bool:
    """Tell whether an exception of a replicated method may strike one replica alone."""
    # An OSError without a number comes from the method, not from the system.
    if isinstance(error, OSError):
        return bool(error.errno)
    return isinstance(error, _LOCAL_ERRORS)


def _parse(data: bytes) -> list:
    """Decode the request of a client, which may be hostile."""
    try:
        request = json.loads(data.decode())
    except (ValueError, RecursionError):
        request = None
    level = [request]
    for _ in range(_DEPTH_MAX):
        level = [inner for outer in level if isinstance(outer, (list, dict))
                 for inner in (outer.values() if isinstance(outer, dict) else outer)]
    if level or not (isinstance(request, list) and request and isinstance(request[0], str)):
        raise ValueError(f"the request is not JSON for a call, or has over {_DEPTH_MAX} levels")
    return request


class _Machine:
    """The callbacks of a replica, which run in the thread of its loop."""

    def __init__(self, obj: Any, config: ReplicaConfig):
        self._obj, self._config = obj, config
        self._initial = pickle.dumps(obj, _PROTOCOL)
        self._names = list(getattr(obj, "__dict__", ()))
        self._handle = c_void_p()
        self._result = b""  # the library reads it after the callback
        self._logged: Optional[str] = None
        self.restored = False

    def start(self, loop: Loop) -> None:
        self._loop = loop
        prototypes: Any = ReplicaOps._fields_
        self._ops = ReplicaOps(**{name: prototype(loop.guard(getattr(self, "_" + name)))
                                  for name, prototype in prototypes
                                  if name not in ("size", "durable")})
        if ret := _new(loop.handle, self._config, self._ops, None, loop.own(self._handle, _close)):
            raise loop.error(ret)
        self.restored = True

    def _run(self, allowed: tuple, data: int, size: int, result: Any, result_len: Any) -> None:
        try:
            name, *args = _parse(ctypes.string_at(data, size))
            if getattr(getattr(type(self._obj), name, None), "_gsock_access", None) not in allowed:
                marks = " or ".join(f"@gsock.{mark.__name__}" for mark in allowed)
                raise AttributeError(f"no method {name!r} with {marks}")
            reply = json.dumps([None, getattr(self._obj, name)(*args)])
        except Exception as error:
            if is_local_error(error):
                raise
            reply = json.dumps([type(error).__name__, str(error)])
        result[0] = self._result = reply.encode()
        result_len[0] = len(self._result)

    def _apply(self, index: int, *request: Any) -> None:
        self._run((writes, reads), *request)

    def _query(self, *request: Any) -> None:
        self._run((reads,), *request)

    def _save(self, stream: int) -> None:
        data = pickle.dumps((self._names, self._obj), _PROTOCOL)
        if c.fwrite(data, 1, len(data), stream) != len(data):
            raise c.error(self._loop.name, ctypes.get_errno() or errno.EIO)

    def _load(self, stream: int) -> None:
        data, chunk = bytearray(), ctypes.create_string_buffer(1 << 16)
        while n := c.fread(chunk, 1, len(chunk), stream):
            data += chunk.raw[:n]
        known, self._obj = pickle.loads(data)
        # pickle does not run __init__(), which may have gained attributes since.
        for name, value in getattr(pickle.loads(self._initial), "__dict__", {}).items():
            if name not in known:
                vars(self._obj).setdefault(name, value)

    def _changed(self, error: int) -> None:
        if error:
            failure = self._loop.error(error)
            # In a with statement, no call of the program would raise it.
            logging.getLogger("gsock").error("%s: stopped: %s", self._loop.name, failure)
            raise failure
        if self._handle and (errmsg := decode(_errmsg(self._handle))) != self._logged:
            self._logged = errmsg
            # Also the end of a wait, or the last line would say that the replica waits.
            logging.getLogger("gsock").warning("%s: %s", self._loop.name,
                                               errmsg or "serving")


class Replica(Object):
    """One durable replica of an object, which Client calls; see gsock-replica(3).

    Example::

        class Bank:
            def __init__(self):
                self.accounts = {}

            @gsock.writes
            def deposit(self, name, amount):
                self.accounts[name] = self.accounts.get(name, 0) + amount

            @gsock.reads
            def balance(self, name):
                return self.accounts[name]

        gsock.Replica("bank", "/var/lib/bank", Bank()).serve()

    Run the same program on each host, and at every boot. Once, while they all run,
    create the store: ``gsock store create bank db1,db2,db3`` names the hosts. No
    acknowledged call is lost, and the object serves while a majority runs. The logger
    "gsock" tells what a replica waits for or why it has stopped. ``gsock store`` manages
    the replicas.
    replica_name: instead of the host name. retain: log entries to keep. wait_all: after
    an outage, wait for the disks of all voters.

    obj is the initial state, and must be the same everywhere. Do not use it afterwards:
    its methods run in a background thread, and a copy replaces it when the state is
    loaded. The state is saved by pickle, and is loaded only from the directory and from
    other replicas. Clients send JSON, and can call only methods with writes() or reads().

    Methods must be deterministic: no clock, random numbers, I/O or iteration over a set
    of strings. An exception goes to the client, and earlier changes of the method remain,
    at all replicas alike. But MemoryError, RecursionError, ImportError, SystemError,
    SystemExit and an OSError with an errno may strike one replica alone. They stop that
    replica before it logs the call, and serve() raises them.

    To change what a method does, stop the clients, and end all replicas with Ctrl-C or
    close(), which save the state; for systemd, set KillSignal=SIGINT. A replica that has
    ended otherwise runs the logged calls again at its next start, and raises OSError
    with EBADMSG if a result differs. force_replay accepts that, and can lose data. The
    class must keep its name and module. A new attribute gets its value from obj.
    """

    _library = store

    def __init__(self, name: str, directory: Any, obj: Any, *,
                 replica_name: Optional[str] = None, retain: int = 0,
                 wait_all: bool = False, force_replay: bool = False, **options: Any):
        # The class would become the store's state, which no later obj replaces.
        if isinstance(obj, type):
            raise TypeError(f"obj must be an instance, not a class: write {obj.__name__}()")
        flags = REPLICA_WAIT_ALL * bool(wait_all) | REPLICA_FORCE_REPLAY * bool(force_replay)
        config = ReplicaConfig(flags, encode(name), encode(directory), encode(replica_name), retain)
        self._machine = _Machine(obj, config)
        super().__init__(name, self._machine.start, **options)

    def _enter(self) -> Steps:
        return self._loop.until(lambda: self._machine.restored)

    def serve(self) -> None:
        """Run until an error or Ctrl-C, then close. ``with`` runs the replica during a block."""
        with self:
            self._loop.run(self._loop.until(bool, key=self), None)

    async def aserve(self) -> None:
        """Like serve(), but let other tasks run. Cancellation closes the replica."""
        async with self:
            await self._loop.arun(self._loop.until(bool, key=self), None)
