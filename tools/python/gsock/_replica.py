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

REPLICA_WAIT_ALL, REPLICA_FORCE_REPLAY, REPLICA_KEEP_VERSION = 1, 2, 4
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
        ("version", c_uint32),
        ("min_version", c_uint32),
        ("migrate", CFUNCTYPE(c_int, c_void_p, c_uint32)),
        ("oldest_client", CFUNCTYPE(c_uint32, c_void_p, c_uint32)),
        ("state_size", CFUNCTYPE(c_uint64, c_void_p)),
        ("growth", CFUNCTYPE(c_uint64, c_void_p, c_void_p, c_size_t)),
    ]


class ReplicaConfig(c.Sized):
    _fields_ = [("size", c_uint32), ("flags", c_uint32), ("store", c_char_p), ("dir", c_char_p),
                ("name", c_char_p), ("retain", c_uint64)]


_new = store("replica_new", c_int, c_void_p, POINTER(ReplicaConfig), POINTER(ReplicaOps),
             c_void_p, HANDLE)
_close = store("replica_close", None, c_void_p)
_errmsg = store("replica_errmsg", c_char_p, c_void_p)
_version = store("replica_version", c_uint32, c_void_p)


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


def frees(method: _Method) -> _Method:
    """Like writes(), for a method that adds no data, and so works in a full store."""
    setattr(method, "_gsock_frees", True)
    return _mark(method, writes)


def since(version: int) -> Callable[[_Method], _Method]:
    """Hide a new method from clients until all replicas have it; see Replica."""

    def mark(method: _Method) -> _Method:
        setattr(method, "_gsock_since", version)
        return method

    return mark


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

    def __init__(self, obj: Any, config: ReplicaConfig, versions: dict, hooks: dict):
        self._obj, self._config = obj, config
        self._versions, self._hooks = versions, hooks
        self._initial = pickle.dumps(obj, _PROTOCOL)
        self._names = list(getattr(obj, "__dict__", ()))
        self._handle = c_void_p()
        self._result = b""  # the library reads it after the callback
        self._logged: Optional[str] = None
        self._failure: Optional[BaseException] = None
        self.restored = False

    def start(self, loop: Loop) -> None:
        self._loop = loop
        callbacks = {name: loop.guard(getattr(self, "_" + name))
                     for name in ("apply", "query", "save", "load", "changed", "migrate")}
        for name in ("growth", "state_size", "oldest_client"):
            if name == "growth" or self._hooks[name]:
                callbacks[name] = self._guard_number(getattr(self, "_" + name))
        prototypes: Any = dict(ReplicaOps._fields_)  # type: ignore[arg-type]
        self._ops = ReplicaOps(**self._versions,
                               **{name: prototypes[name](fn) for name, fn in callbacks.items()})
        if ret := _new(loop.handle, self._config, self._ops, None, loop.own(self._handle, _close)):
            raise loop.error(ret)
        self.restored = True

    def _guard_number(self, function: Callable[..., int]) -> Callable[..., int]:
        """Wrap a callback that has no way to fail. The next command then stops the replica."""

        def callback(_: Any, *args: Any) -> int:
            try:
                return int(function(*args))
            except BaseException as error:
                self._failure = error
                self._loop.fail(error)
                return 0

        return callback

    def _method(self, name: str) -> Any:
        """Return the method with this name if the store's version has it, or None."""
        method = getattr(type(self._obj), name, None)
        return method if getattr(method, "_gsock_since", 1) <= _version(self._handle) else None

    def _growth(self, data: int, size: int) -> int:
        try:
            method = self._method(_parse(ctypes.string_at(data, size))[0])
        except ValueError:
            return 0
        is_write = getattr(method, "_gsock_access", None) is writes
        return size if is_write and not hasattr(method, "_gsock_frees") else 0

    def _state_size(self) -> int:
        return self._hooks["state_size"](self._obj)

    def _oldest_client(self, version: int) -> int:
        return self._hooks["oldest_client"](version)

    def _migrate(self, version: int) -> None:
        if self._hooks["migrate"]:
            self._hooks["migrate"](self._obj, version)

    def _run(self, allowed: tuple, data: int, size: int, result: Any, result_len: Any) -> None:
        if self._failure:
            raise self._failure
        try:
            name, *args = _parse(ctypes.string_at(data, size))
            if getattr(self._method(name), "_gsock_access", None) not in allowed:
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
        if self.restored and (errmsg := decode(_errmsg(self._handle))) != self._logged:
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
    create the store: ``gsock store init bank db1,db2,db3`` names the hosts. No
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

    To upgrade one replica at a time, give the new program a higher version, and mark its
    new methods with ``@gsock.since(version)``. Once all replicas run it, each calls
    migrate(obj, version) for each step, and the new methods appear. obj is the initial
    state of min_version. oldest_client(version) may refuse a Client of a lower version.
    keep_version on any replica holds the store at its version, so that it can be rolled back.

    While the store is full, a method with writes() raises OSError with ENOSPC, and one
    with frees() still runs. The quota of the store counts state_size(obj), which must
    return about the size of the state in bytes, quickly and deterministically.

    To change what a method does, stop the clients, and end all replicas with Ctrl-C or
    close(), which save the state; for systemd, set KillSignal=SIGINT. A replica that has
    ended otherwise runs the logged calls again at its next start, and raises OSError
    with EBADMSG if a result differs. force_replay accepts that, and can lose data. The
    class must keep its name and module. A new attribute gets its value from obj.
    """

    _library = store

    def __init__(self, name: str, directory: Any, obj: Any, *,
                 replica_name: Optional[str] = None, retain: int = 0,
                 wait_all: bool = False, force_replay: bool = False,
                 version: int = 1, min_version: int = 1, keep_version: bool = False,
                 migrate: Optional[Callable[[Any, int], None]] = None,
                 oldest_client: Optional[Callable[[int], int]] = None,
                 state_size: Optional[Callable[[Any], int]] = None, **options: Any):
        # The class would become the store's state, which no later obj replaces.
        if isinstance(obj, type):
            raise TypeError(f"obj must be an instance, not a class: write {obj.__name__}()")
        flags = REPLICA_WAIT_ALL * bool(wait_all) | REPLICA_FORCE_REPLAY * bool(force_replay)
        flags |= REPLICA_KEEP_VERSION * bool(keep_version)
        config = ReplicaConfig(flags, encode(name), encode(directory), encode(replica_name), retain)
        self._machine = _Machine(
            obj, config, {"version": version, "min_version": min_version},
            {"migrate": migrate, "oldest_client": oldest_client, "state_size": state_size})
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
