# SPDX-License-Identifier: LGPL-2.1-or-later
"""Locks, elections and services; <gsock/lock.h> and <gsock/service.h>."""
from __future__ import annotations

import abc
import ctypes
import errno
import logging
import re
import threading
import time
from ctypes import POINTER, c_char, c_char_p, c_int, c_uint, c_uint32, c_uint64, c_void_p
from signal import SIGTERM
from typing import Any, Dict, Iterable, List, Mapping, NamedTuple, Optional, Tuple, Union

from . import _native as c
from ._loop import HANDLE, Object, Receiver, asynchronous, decode, encode, operation
from ._loop import timeout_ms, toolkit
from ._wait import Steps, T

LOCK_SHARED = 4096
_LOCK_KILL = 1
SERVICE_ATTRS_MAX = 1023
# A watch that has no first list after so many seconds logs a warning.
_FIRST_LIST_SECONDS = 2.0
_NO_LIST = "the list is unknown, as on a node without a quorum; see 'gsockctl status'"


class LockSpec(c.Sized):
    _fields_ = [("size", c_uint32), ("count", c_uint32), ("name", c_char_p), ("value", c_char_p),
                ("tolerance_ms", c_uint32), ("stop_ms", c_uint32), ("flags", c_uint32),
                ("reserved", c_uint32)]


_PROCESS: List[Any] = [("node", c_uint32), ("pid", c_uint32), ("uid", c_uint32),
                       ("host", c_char * 68)]


class LockEntry(ctypes.Structure):
    _fields_ = [("holds", c_uint32), ("count", c_uint32), *_PROCESS, ("value", c_char * 32),
                ("next", c_uint64), ("reserved", c_uint64 * 3)]


class ServiceEntry(ctypes.Structure):
    _fields_ = [*_PROCESS, ("attrs", c_char * (SERVICE_ATTRS_MAX + 1)),
                ("reserved", c_uint64 * 4)]


_NEW = (c_void_p, c_void_p, HANDLE)  # changed, arg, the new object

_lock_request = toolkit("lock_request", c_int, c_void_p, POINTER(LockSpec), c_uint, c_int, *_NEW)
_lock_watch = toolkit("lock_watch", c_int, c_void_p, c_char_p, *_NEW)
_lock_state = toolkit("lock_state", c_int, c_void_p)
_lock_wait = toolkit("lock_wait", c_int, c_void_p, c_int)
_lock_token = toolkit("lock_token", c_char_p, c_void_p, c_uint)
_lock_deadline = toolkit("lock_deadline", c_uint64, c_void_p)
_lock_fd = toolkit("lock_fd", c_int, c_void_p, c_uint)
_lock_queue = toolkit("lock_queue", c_uint, c_void_p, POINTER(POINTER(LockEntry)))
_lock_free = toolkit("lock_free", None, c_void_p)
_lock_release = toolkit("lock_release", None, c_void_p)
_service_add = toolkit("service_add", c_int, c_void_p, c_char_p, c_char_p, c_uint32, *_NEW)
_service_renew = toolkit("service_renew", None, c_void_p)
_service_find = toolkit("service_find", c_int, c_void_p, c_char_p, c_char_p, *_NEW)
_service_state = toolkit("service_state", c_int, c_void_p)
_service_list = toolkit("service_list", c_uint, c_void_p, POINTER(POINTER(ServiceEntry)))
_service_free = toolkit("service_free", None, c_void_p)


class _Polled(Object):
    """A C object whose state is -EINPROGRESS until it is ready."""

    _state: Any  # the C function

    def _create(self, new: Any, free: Any, *args: Any) -> None:
        self._handle = self._loop.own(c_void_p(), free)
        self._loop.call(new, self._loop.handle, *args, None, None, self._handle)

    def _ready(self) -> bool:
        return not self._loop.call(self._state, self._handle, allow=errno.EINPROGRESS)


def _time_ms(seconds: Optional[float]) -> int:
    """Convert a tolerance or a stop time for the library, where 0 is the default."""
    return 0 if seconds is None else max(timeout_ms(seconds), 1)


class Lock(_Polled):
    """Locks that are held during one with statement; see lock().

    tokens maps the name of each lock to its fencing token, and token is that of the
    first lock. As a string, a token exceeds those of all earlier conflicting holders.
    """

    _state = _lock_state
    token = ""
    _default_signal: int = SIGTERM
    _cancelled = False

    def __init__(self, counts: Dict[str, int], value: Optional[str],
                 timeout: Optional[float], signal: Optional[int],
                 tolerance: Optional[float] = None, stop_time: Optional[float] = None,
                 **options: Any):
        flags = 0 if signal == 0 else _LOCK_KILL
        specs = [LockSpec(n, encode(name), encode(value), _time_ms(tolerance),
                          _time_ms(stop_time), flags) for name, n in counts.items()]
        self._request = (LockSpec * len(specs))(*specs), len(specs), timeout_ms(timeout)
        self._signal, self._entered = signal, threading.Lock()
        self.tokens = dict.fromkeys(counts, "")
        super().__init__(", ".join(counts), **options)

    def _enter(self) -> Steps:
        # Not in the generator, whose failure would release the locks of the first entry.
        if not self._entered.acquire(blocking=False):
            raise RuntimeError("a Lock can be entered once: call gsock.lock() again")
        return self._acquire()

    def _acquire(self) -> Steps:
        self._create(_lock_request, _lock_release, *self._request)
        yield from self._loop.until(self._ready)
        signal = self._default_signal if self._signal is None else self._signal
        for i, name in enumerate(self.tokens):
            self.tokens[name] = _lock_token(self._handle, i).decode()
            if signal:
                c.call(name, c.set_suspend_signal, _lock_fd(self._handle, i), signal)
        self.token = next(iter(self.tokens.values()))
        # No signal is sent for a loss that came before it was requested.
        self.check()

    def _held(self) -> c_void_p:
        if not self.token:
            raise RuntimeError("the lock was not acquired: use `with gsock.lock(...)`")
        return self._handle

    def check(self) -> None:
        """Raise OSError with ENOLCK if the locks are lost. This does not block."""
        try:
            self._loop.call(_lock_wait, self._held(), 0)
        finally:
            self._loop.notify()

    def remaining(self) -> float:
        """Return the seconds for which no conflicting holder can start, whatever happens."""
        deadline_ms: int = self._loop.call(_lock_deadline, self._held())
        return max(deadline_ms / 1000 - time.clock_gettime(time.CLOCK_BOOTTIME), 0.0)

    @operation
    def wait_lost(self, *, timeout: Optional[float] = None) -> Steps[OSError]:
        """Wait until the locks are lost, and return the error that check() then raises."""

        def loss() -> Optional[OSError]:
            state = _lock_state(self._held())
            return self._loop.error(state) if state else None

        return (yield from self._loop.until(loss, timeout, lambda: "the lock is still held"))

    await_lost = asynchronous(wait_lost)

    def __exit__(self, error: object, *_: object) -> None:
        try:
            if not error:
                self.check()
        finally:
            self.close()

    async def _cancel_at_loss(self, task: Any) -> None:
        try:
            await self.await_lost()
        except OSError:
            return  # The body has closed the lock.
        self._cancelled = task.cancel()

    async def __aenter__(self) -> Lock:
        import asyncio

        self._default_signal = 0
        await super().__aenter__()
        self._task: Any = asyncio.current_task()
        self._guard = asyncio.ensure_future(self._cancel_at_loss(self._task))
        return self

    async def __aexit__(self, error: object, *_: object) -> None:
        import asyncio

        self._guard.cancel()
        # As with asyncio.timeout(), a cancellation by somebody else takes precedence.
        if self._cancelled:
            others = self._task.uncancel() if hasattr(self._task, "uncancel") else 0
            if error is asyncio.CancelledError and not others:
                error = None
        try:
            if not error:
                self.check()
        finally:
            # The stop time is running, and the release of a lost lock does not block.
            if self._cancelled:
                self.close()
            await self.aclose()


def lock(names: Union[str, Iterable[str], Mapping[str, int]], *, shared: bool = False,
         count: int = 1, value: Optional[str] = None, timeout: Optional[float] = None,
         tolerance: Optional[float] = None, stop_time: Optional[float] = None,
         signal: Optional[int] = None, **options: Any) -> Lock:
    """Hold a cluster-wide lock during a ``with`` or ``async with`` statement.

    Example::

        with gsock.lock("backup") as held:
            write(data, token=held.token)

    names: one lock, or several, which are taken without deadlock. A mapping gives each
    its own count. count: how many may hold the lock together; shared=True means
    count=LOCK_SHARED. Requests with different counts exclude each other. value: what
    LockWatch shows, such as a leader's address; up to 26 characters without spaces.
    timeout: then raise BlockingIOError if the lock is taken, or TimeoutError if the
    cluster has no quorum or waits for a missing host. 0 does not wait for a holder.

    The lock is lost when this node is cut off for more than tolerance seconds (1), or by
    ``gsock lock break``. The program must then leave the statement within stop_time
    seconds (0.2), and the statement raises ENOLCK. The body of ``async with`` is
    cancelled. For ``with``, the kernel sends SIGTERM, which by default ends the process.
    signal names another signal, for either statement. If the program is still in the
    statement after the stop time, the kernel sends SIGKILL, whatever the program handles.

    With signal=0 neither signal is sent, and the program must stop in time by itself,
    using Lock.wait_lost() or Lock.check(). Child processes get no signal: run other
    programs with ``gsock lock``. If stop_time is given, the next holder also waits that
    long after the death of this process.

    A paused machine may still act late. Only a resource that checks Lock.token is safe
    against that; see gsock-lock(1).
    """
    if not isinstance(names, Mapping):
        names = [names] if isinstance(names, str) else names
        names = dict.fromkeys(names, LOCK_SHARED if shared else count)
    return Lock(dict(names), value, timeout, signal, tolerance, stop_time, **options)


class Contender(NamedTuple):
    """A process that holds a lock or waits for it, with the arguments of its lock().

    next is true, and holds is false, while the request is first in line in a new cluster
    that grants no lock yet.
    """

    holds: bool
    count: int  # type: ignore[assignment]  # hides tuple.count()
    value: str
    host: str
    node: int
    pid: int
    uid: int
    next: bool


class Instance(NamedTuple):
    """A process that offers a service."""

    attrs: Dict[str, str]
    host: str
    node: int
    pid: int
    uid: int


def _process(entry: Union[LockEntry, ServiceEntry]) -> Tuple[str, int, int, int]:
    return decode(entry.host), entry.node, entry.pid, entry.uid


class _Watch(_Polled, Receiver[List[T]], abc.ABC):
    _last: Optional[List[T]] = None
    _stale = False

    @abc.abstractmethod
    def _list(self) -> List[T]:
        """Return the current list."""

    def _without_claims(self, last: List[T]) -> List[T]:
        """Return what stands in for the last list while the current one is unknown."""
        return last

    def _has_changed(self) -> bool:
        if self._ready():
            return self._stale or self._list() != self._last
        return self._last is not None and not self._stale

    def _explain(self) -> str:
        return _NO_LIST if self._last is None or self._stale else ""

    def _await_change(self, timeout: Optional[float]) -> Steps[None]:
        # Without a first list, there is nothing to return as stale.
        if self._last is None and (timeout is None or timeout > _FIRST_LIST_SECONDS):
            try:
                yield from self._loop.until(self._has_changed, _FIRST_LIST_SECONDS)
            except TimeoutError:
                logging.getLogger("gsock").warning("%s: waiting: %s", self.name, _NO_LIST)
                if timeout is not None:
                    timeout -= _FIRST_LIST_SECONDS

        yield from self._loop.until(self._has_changed, timeout, self._explain)

    @property
    def stale(self) -> bool:
        """True if recv() has last returned an old list, because the current one is unknown."""
        return self._stale

    @operation
    def recv(self, *, timeout: Optional[float] = None) -> Steps[List[T]]:
        """Return the current list, once it differs from the last that was returned.

        When the list becomes unknown, as on a node that is cut off, this sets stale and
        returns the last list once more. If not even the first list is known after 2 s,
        the logger "gsock" gets a warning, and the wait goes on.
        """
        yield from self._await_change(timeout)
        self._stale = not self._ready()
        if self._stale:
            return self._without_claims(self._last or [])

        self._last = self._list()
        return self._list()

    arecv = asynchronous(recv)


class LockWatch(_Watch[Contender]):
    """Follows a lock: each list has the Contender objects in their order of arrival.

    Example::

        for queue in gsock.LockWatch("primary"):
            print("leader:", *(c.value for c in queue if c.holds))

    A stale list names no holder, because the lock may have passed to another process.
    """

    _state = _lock_state

    def __init__(self, name: str, **options: Any):
        super().__init__(name, **options)
        self._create(_lock_watch, _lock_free, encode(name))

    def _without_claims(self, last: List[Contender]) -> List[Contender]:
        return [contender._replace(holds=False, next=False) for contender in last]

    def _list(self) -> List[Contender]:
        entries = POINTER(LockEntry)()
        n = _lock_queue(self._handle, entries)
        return [Contender(bool(e.holds), e.count, decode(e.value), *_process(e), bool(e.next))
                for e in entries[:n]]


def _attributes(attrs: Optional[Mapping[str, Any]]) -> Optional[bytes]:
    lines = []
    for key, value in (attrs or {}).items():
        if "=" in key or "\n" in f"{key}{value}":
            raise ValueError(f"'=' in a key, or a newline in an attribute: {key!r}")
        lines.append(f"{key}={value}\n")
    return encode("".join(lines))


class Service(_Polled):
    """Lists this process as an instance of a service, until close() or its death.

    Example::

        with gsock.Service("web", {"port": 80, "zone": "a"}):
            serve()

    The values of attrs are converted to str. With ttl, the instance is listed only
    for that many seconds after each renew(). ``with`` waits until the instance has
    joined. See gsock-service(1).
    """

    _state = _service_state

    def __init__(self, name: str, attrs: Optional[Mapping[str, Any]] = None, *,
                 ttl: float = 0, **options: Any):
        super().__init__(name, **options)
        self._create(_service_add, _service_free, encode(name), _attributes(attrs), timeout_ms(ttl))

    def _enter(self) -> Steps:
        return self._loop.until(self._ready)

    def renew(self) -> None:
        """Start the time to live again. Call this at least twice per ttl."""
        self._ready()
        self._loop.call(_service_renew, self._handle)


class ServiceWatch(_Watch[Instance]):
    """Follows a service: each list has the Instance objects with the attributes of match.

    Example::

        with gsock.ServiceWatch("web", {"zone": "a"}) as web:
            print([(i.host, i.attrs["port"]) for i in web.recv(timeout=5)])
    """

    _state = _service_state

    def __init__(self, name: str, match: Optional[Mapping[str, Any]] = None, **options: Any):
        super().__init__(name, **options)
        self._create(_service_find, _service_free, encode(name), _attributes(match))

    def _list(self) -> List[Instance]:
        entries = POINTER(ServiceEntry)()
        n = _service_list(self._handle, entries)
        return [Instance(dict(re.findall("(.*?)=(.*)\n", decode(e.attrs))), *_process(e))
                for e in entries[:n]]
