# SPDX-License-Identifier: LGPL-2.1-or-later
"""The toolkit's event loop, and the base classes of the objects that use it.

Each object has a loop of its own, which a background thread steps. So the object
works while the program is busy. And no C callback runs in the main thread, where a
KeyboardInterrupt could end the callback and would be discarded by ctypes.
"""
from __future__ import annotations

import errno
import functools
import inspect
import logging
import os
import select
import threading
import time
import weakref
from ctypes import POINTER, c_char_p, c_int, c_uint32, c_void_p
from typing import Any, Callable, Coroutine, Dict, Generic, List, Optional, ParamSpec, TypeVar

from . import _native as c
from ._wait import Steps, T, Wait, Waiters, deadline_of, milliseconds, new_eventfd, signal_eventfd

toolkit = c.Library("libgsock-toolkit.so.1", needs=c.core)
HANDLE = POINTER(c_void_p)

P = ParamSpec("P")
Self = TypeVar("Self", bound="Object")

# The key of Wait that is notified after each step of the loop.
_STEP = "step"
# GSOCK_LOOP_*
_SECURE, _CLOFORK = 1, 2


class LoopOptions(c.Sized):
    _fields_ = [("size", c_uint32), ("mode", c_uint32), ("owner", c_uint32), ("flags", c_uint32)]


_new = toolkit("loop_new", c_int, HANDLE, POINTER(LoopOptions))
_free = toolkit("loop_free", None, c_void_p)
_fd = toolkit("loop_fd", c_int, c_void_p)
_step = toolkit("loop_step", c_int, c_void_p, c_int)
_error = toolkit("loop_error", c_char_p, c_void_p)


def encode(text: Any) -> Optional[bytes]:
    """Convert a str, bytes, a path or None to a C string."""
    text = None if text is None else os.fspath(text)
    data = text.encode(errors="surrogateescape") if isinstance(text, str) else text
    if data and b"\0" in data:
        raise ValueError(f"embedded null character: {text!r}")
    return data


def encode_list(names: Any) -> Optional[bytes]:
    """Like encode(), but join a collection of names with commas."""
    return encode(names if names is None or isinstance(names, str) else ",".join(names))


def decode(data: bytes) -> str:
    return data.decode(errors="surrogateescape")


def timeout_ms(timeout: Optional[float]) -> int:
    """Convert a timeout in seconds for the library, where -1 means no limit."""
    deadline_of(timeout)  # raises ValueError for an invalid timeout
    return -1 if timeout is None else milliseconds(timeout)


class Loop(Waiters):
    """A gsock_loop and its thread. The descriptor is an eventfd that stops the thread.

    setup runs first, in the thread. The other arguments are struct gsock_loop_options.
    """

    def __init__(self, name: str, setup: Callable[[Loop], None] = lambda loop: None, /,
                 *, mode: int = 0, owner: int = 0, secure: bool = False):
        super().__init__(name, new_eventfd())
        self.handle = c_void_p()
        self.after_step: Optional[Callable[[], None]] = None  # runs in the thread
        self._failure: Optional[BaseException] = None
        self._owned: Dict[int, Any] = {}  # by id(), in order of creation
        self._warned = False  # that the node is not configured
        flags = _CLOFORK | (_SECURE if secure else 0)
        c.call(name, _new, self.handle, LoopOptions(mode, owner, flags))
        self._thread = threading.Thread(None, self._serve, f"gsock {name}", (setup,), daemon=True)
        self._thread.start()

    def _serve(self, setup: Callable[[Loop], None]) -> None:
        try:
            poll = select.poll()
            for fd in (self.fd, _fd(self.handle)):
                poll.register(fd, select.POLLIN)
            setup(self)
            self.notify()
            while self.fd not in dict(poll.poll()):
                with self._lock:
                    _step(self.handle, 0)
                    self._warn_if_unconfigured()
                    if self.after_step:
                        self.after_step()
                    self.notify()
        except BaseException as error:
            self.fail(error)
        with self._lock:
            for key in reversed(list(self._owned)):
                self.disown(key)
            _free(self.handle)
            self.close()

    def _warn_if_unconfigured(self) -> None:
        """The objects wait for such a node, perhaps without a timeout, so say why once."""
        if not self._warned and decode(_error(self.handle)) == c.NOT_CONFIGURED:
            self._warned = True
            logging.getLogger("gsock").warning("%s: waiting: %s", self.name, c.NOT_CONFIGURED)

    def stop(self, wait: bool) -> None:
        """Have the thread free the loop and its objects. A child process has no such thread."""
        with self._lock:
            if self.fd >= 0:
                signal_eventfd(self.fd)
        if wait and self._thread is not threading.current_thread():
            self._thread.join()

    def notify(self, key: Any = _STEP, everybody: bool = True) -> None:
        super().notify(key, everybody)

    def fail(self, error: BaseException) -> None:
        """Make all current and later operations raise error, or an earlier failure."""
        self._failure = self._failure or error
        self.notify(self)

    def own(self, value: Any, free: Optional[Callable[[Any], None]] = None) -> Any:
        """Keep value alive and return it; call free(value) before the loop is freed."""
        self._owned[id(value)] = value, free
        return value

    def disown(self, key: int) -> None:
        """Free and forget the value of own() whose id() is key."""
        with self._lock:
            value, free = self._owned.get(key, (None, None))
            # Wherever Ctrl-C strikes, nothing is freed twice, and a callback stays alive.
            self._owned[key] = value, None
            if free:
                free(value)
            del self._owned[key]

    def _unlocked(self, function: Any, *args: Any) -> None:
        # The thread often has the lock. Like threading.Condition, get it back even if a
        # signal handler raises an exception meanwhile.
        lock: Any = self._lock
        state = lock._release_save()
        try:
            function(*args)
        finally:
            lock._acquire_restore(state)

    def error(self, code: int) -> OSError:
        """Return the exception for a -errno that the library has just reported."""
        return c.error(self.name, -code, decode(_error(self.handle)))

    def _check(self) -> None:
        if self._failure:
            raise self._failure
        if self.fd < 0:
            raise c.error(self.name, errno.EBADF, "closed, or inherited from the parent process")

    def call(self, function: Any, *args: Any, allow: int = 0) -> Any:
        """Call a C function between two steps. Raise OSError for any -errno but allow."""
        with self._lock:
            self._check()
            ret = function(*args)
            if function.restype is c_int and ret < 0 and ret != -allow:
                raise self.error(ret)
            return ret

    def guard(self, function: Callable[..., None]) -> Callable[..., int]:
        """Wrap a C callback: drop its first argument, and pass an exception to fail()."""

        def callback(_: Any, *args: Any) -> int:
            try:
                function(*args)
                return 0
            except BaseException as error:
                self.fail(error)
                return -errno.ECANCELED

        return callback

    def until(self, test: Callable[[], Any], timeout: Optional[float] = None,
              explain: Callable[[], str] = str, key: Any = _STEP) -> Steps:
        """Wait until test() has a true value, and return it. explain() describes a timeout."""
        deadline = deadline_of(timeout)
        while True:
            self._check()
            if value := test():
                return value
            left = None if deadline is None else deadline - time.monotonic()
            if left is not None and left <= 0:
                raise c.error(self.name, errno.ETIMEDOUT, explain())
            yield Wait(keys=(key,), seconds=left)

    def request(self, prototype: Any, start: Any, end: Any, convert: Any,
                timeout: Optional[float] = None, explain: Callable[[], str] = str) -> Steps:
        """Return convert(result) for the first result of a callback where that is not None.

        start(callback, arg) starts the request, and end(arg) ends it, also after a
        cancellation. timeout and explain are as for until().
        """
        results: List[Any] = []

        def receive(pointer: Any) -> None:
            if results:
                return
            result = pointer.contents
            value = self.error(result.error) if result.error else convert(result)
            if value is not None:
                results.append(value)
                self.notify(key)

        callback = prototype(self.guard(receive))
        key = id(self.own(callback, lambda _: end(key)))
        try:
            start(callback, key)
            yield from self.until(lambda: results, timeout, explain, key)
        finally:
            self.disown(key)
        if isinstance(results[0], OSError):
            raise results[0]
        return results[0]


def operation(steps: Callable[P, Steps[T]]) -> Callable[P, T]:
    """Turn a method that returns steps into a blocking method. Its object has a _loop."""

    @functools.wraps(steps)
    def blocking(*args: Any, **options: Any) -> Any:
        return args[0]._loop.run(steps(*args, **options), None)

    # help() and the manual show the result that the caller gets.
    result = steps.__annotations__["return"].removeprefix("Steps[").removesuffix("]")
    steps.__annotations__["return"] = result
    return blocking


def asynchronous(method: Callable[P, T]) -> Callable[P, Coroutine[Any, Any, T]]:
    """Return the coroutine aNAME for the method NAME, which operation() has made."""
    steps = inspect.unwrap(method)

    @functools.wraps(steps)
    async def coroutine(*args: Any, **options: Any) -> Any:
        return await args[0]._loop.arun(steps(*args, **options), None)

    coroutine.__name__ = "a" + method.__name__
    coroutine.__doc__ = f"Like {method.__name__}(), but let other tasks run while waiting."
    return coroutine


class Object:
    """Owns a Loop, and is a context manager for ``with`` and ``async with``."""

    _library = toolkit  # the C library that has the object

    def __init__(self, name: str, *setup: Any, **options: Any):
        # Report a missing library before there is anything to free.
        self._library.load()
        self.name = name
        self._loop = Loop(name, *setup, **options)
        weakref.finalize(self, self._loop.stop, False).atexit = False

    def __repr__(self) -> str:
        return f"<gsock.{type(self).__name__} {self.name!r}>"

    def _enter(self) -> Steps:
        """Wait until the body of the with statement may run."""
        yield from ()

    def close(self) -> None:
        """Free the object. Waiting and later calls fail with EBADF."""
        self._loop.stop(True)

    async def aclose(self) -> None:
        """Like close(), but let other tasks run. Cancellation does not keep it open."""
        import asyncio

        await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, self.close))

    def __enter__(self: Self) -> Self:
        steps = self._enter()
        try:
            self._loop.run(steps, None)
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self.close()

    async def __aenter__(self: Self) -> Self:
        steps = self._enter()
        try:
            await self._loop.arun(steps, None)
        except BaseException:
            await self.aclose()
            raise
        return self

    async def __aexit__(self, error: object, *_: object) -> None:
        await self.aclose()


class Receiver(Generic[T]):
    """Makes a class with recv() and arecv() an endless iterator for ``for`` and ``async for``."""

    # Otherwise "x in receiver" would discard all that is received, for ever.
    __contains__ = None

    def __iter__(self) -> Receiver[T]:
        return self

    def __aiter__(self) -> Receiver[T]:
        return self

    def __next__(self: Any) -> T:
        return self.recv()

    async def __anext__(self: Any) -> T:
        return await self.arecv()
