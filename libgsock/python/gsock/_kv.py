# SPDX-License-Identifier: LGPL-2.1-or-later
"""The client of a key-value store; <gsock/kv.h>."""
from __future__ import annotations

import abc
import contextlib
import ctypes
import errno
import threading
from collections.abc import ItemsView, Mapping, MutableMapping, ValuesView
from ctypes import POINTER, c_char_p, c_double, c_int, c_int32, c_size_t, c_uint, c_void_p
from ctypes import c_uint16, c_uint32, c_uint64
from typing import Any, Dict, Iterable, Iterator, List, NamedTuple, Optional, Union, overload

from . import _native as c
from ._loop import HANDLE, Object, Receiver, asynchronous, decode, encode, operation
from ._loop import timeout_ms, toolkit
from ._native import Data
from ._wait import Steps, T

KV_IF_VERSION, KV_IF_VALUE, KV_GET, KV_PUT, KV_DEL, KV_ADD = range(1, 7)
KV_GRANT, KV_RENEW, KV_REVOKE = range(7, 10)
KV_PREFIX, KV_NOT, KV_ELSE, KV_DELETED, KV_STALE = 1, 2, 4, 8, 16
KV_NOW = 2**64 - 1


class KvOp(ctypes.Structure):
    _fields_ = [("type", c_uint32), ("flags", c_uint32), ("key", c_char_p), ("value", c_char_p),
                ("len", c_size_t), ("num", c_uint64), ("lease", c_uint64),
                ("reserved", c_uint64)]


class KvItem(ctypes.Structure):
    _fields_ = [("op", c_uint32), ("flags", c_uint32), ("key", c_char_p), ("value", c_void_p),
                ("len", c_size_t), ("version", c_uint64), ("lease", c_uint64),
                ("reserved", c_uint64)]


class KvResult(ctypes.Structure):
    _fields_ = [("error", c_int32), ("failed", c_uint16), ("more", c_uint16),
                ("index", c_uint64), ("count", c_size_t), ("items", POINTER(KvItem)),
                ("store", c_uint64)]


class KvBounds(c.Sized):
    _fields_ = [("size", c_uint32), ("delay_ms", c_uint32), ("period_ms", c_uint32),
                ("versions", c_uint32), ("any", c_uint32), ("diff", c_double)]


_FN = ctypes.CFUNCTYPE(None, c_void_p, POINTER(KvResult))

_new = toolkit("kv_new", c_int, c_void_p, c_char_p, HANDLE)
_free = toolkit("kv_free", None, c_void_p)
_errmsg = toolkit("kv_errmsg", c_char_p, c_void_p)
_start = toolkit("kv_start", c_int, c_void_p, POINTER(KvOp), c_size_t, c_uint, c_int, _FN, c_void_p)
_cancel = toolkit("kv_cancel", None, c_void_p, c_void_p)
_watch_new = toolkit("kv_watch_new", c_int, c_void_p, c_char_p, c_uint, c_uint64, _FN, c_void_p,
                     HANDLE)
_watch_free = toolkit("kv_watch_free", None, c_void_p)
_mirror_new = toolkit("kv_mirror_new", c_int, c_void_p, c_char_p, POINTER(KvBounds), _FN,
                      c_void_p, HANDLE)
_mirror_get = toolkit("kv_mirror_get", c_int, c_void_p, c_char_p, POINTER(POINTER(KvResult)))
_mirror_free = toolkit("kv_mirror_free", None, c_void_p)


class Item(NamedTuple):
    """A key. value is None in a deletion; version is the index of the write or deletion."""

    key: str
    value: Optional[bytes]
    version: int
    lease: int


class Result(NamedTuple):
    """The result of KV.txn(). It is true if all comparisons were.

    index is the version of the keys that were written. items has the keys that
    Op.get(), Op.delete() and Op.add() have returned, in the order of the operations.
    """

    succeeded: bool
    index: int  # type: ignore[assignment]  # hides tuple.index()
    items: List[Item]

    def __bool__(self) -> bool:
        return self.succeeded


def _result(result: KvResult) -> Result:
    items = [Item(decode(i.key), None if i.flags & KV_DELETED else ctypes.string_at(i.value, i.len),
                  i.version, i.lease) for i in result.items[:result.count]]
    return Result(not result.failed, result.index, items)


class Op:
    """A comparison or an operation for KV.txn(), made by a static method. ~op negates."""

    def __init__(self, kind: int, key: Optional[str] = None, value: Optional[bytes] = None,
                 num: int = 0, lease: int = 0, flags: int = 0):
        if not -2**63 <= num < 2**63:
            raise OverflowError(f"not a signed 64-bit number: {num}")
        self._args, self._flags = (kind, key, value, num, lease), flags

    def __invert__(self) -> Op:
        return Op(*self._args, self._flags ^ KV_NOT)

    def _entry(self, flags: int) -> KvOp:
        kind, key, value, num, lease = self._args
        return KvOp(kind, self._flags | flags, encode(key), value, len(value or b""), num, lease)

    @staticmethod
    def if_version(key: str, version: int) -> Op:
        """True if the key has this version; 0 means that it is absent."""
        return Op(KV_IF_VERSION, key, num=version)

    @staticmethod
    def if_value(key: str, value: Data) -> Op:
        """True if the key exists and has this value."""
        return Op(KV_IF_VALUE, key, c.to_bytes(value))

    @staticmethod
    def get(key: str, *, prefix: bool = False) -> Op:
        """Return the key if it exists, or with prefix all keys that begin with it."""
        return Op(KV_GET, key, flags=KV_PREFIX if prefix else 0)

    @staticmethod
    def put(key: str, value: Data, *, ttl: Optional[float] = None,
            lease: Optional[Lease] = None) -> Op:
        """Set the key. It is deleted after ttl seconds, or at the end of lease."""
        ms = 0 if ttl is None else timeout_ms(ttl) or 1
        return Op(KV_PUT, key, c.to_bytes(value), ms, lease.id if lease else 0)

    @staticmethod
    def delete(key: str, *, prefix: bool = False) -> Op:
        """Like get(), but also delete the keys."""
        return Op(KV_DEL, key, flags=KV_PREFIX if prefix else 0)

    @staticmethod
    def add(key: str, number: int) -> Op:
        """Add to the decimal value of the key, or to 0 if it is absent; return the key."""
        return Op(KV_ADD, key, num=number)


class _Keys(Object, Mapping[str, bytes]):
    """A mapping over a client."""

    def __init__(self, store: str, timeout: Optional[float], **options: Any):
        super().__init__(store, **options)
        self.timeout, self._options = timeout, options
        self._kv = self._loop.own(c_void_p(), _free)
        self._loop.call(_new, self._loop.handle, encode(store), self._kv)

    def _errmsg(self) -> str:
        return decode(_errmsg(self._kv))

    @abc.abstractmethod
    def _snapshot(self) -> Dict[str, bytes]:
        """Return all keys, as they were at one index."""

    def __iter__(self) -> Iterator[str]:
        return iter(self._snapshot())

    def __len__(self) -> int:
        return len(self._snapshot())

    def items(self) -> ItemsView[str, bytes]:
        """Return the keys and values as they were at one index."""
        return self._snapshot().items()

    def values(self) -> ValuesView[bytes]:
        """Return the values as they were at one index."""
        return self._snapshot().values()


class KV(_Keys, MutableMapping[str, bytes]):
    """A client of ``gsock store``, as a mapping from str to bytes; see gsock-kv(1).

    Example::

        conf = gsock.KV("conf")
        conf["/app/mode"] = b"fast"
        conf.txn(gsock.Op.if_value("/app/mode", b"fast"), gsock.Op.add("/app/runs", 1))

    Each call is linearizable, and a write takes effect once. The inherited methods that
    write, such as pop() and update(), are not atomic: use txn(). A call is repeated for
    timeout seconds (None: no limit). It then raises ConnectionRefusedError if it had no
    effect, or TimeoutError if it may have one. So may a call that is interrupted.

    len(), iteration and == read the whole store. ``if conf:`` reads at most one key.
    """

    def __init__(self, store: str, *, timeout: Optional[float] = 10, **options: Any):
        super().__init__(store, timeout, **options)

    def _txn(self, *ops: Op, otherwise: Iterable[Op] = (), stale: bool = False) -> Steps:
        entries = [op._entry(0) for op in ops] + [op._entry(KV_ELSE) for op in otherwise]
        args = ((KvOp * len(entries))(*entries), len(entries), KV_STALE if stale else 0,
                timeout_ms(self.timeout))
        return self._loop.request(_FN, lambda *fn: self._loop.call(_start, self._kv, *args, *fn),
                                  lambda arg: _cancel(self._kv, arg), _result)

    def _follow(self, new: Any, free: Any, args: tuple, convert: Any,
                timeout: Optional[float]) -> Steps:
        """Run a watch or mirror until its first result; see Loop.request()."""
        handle = c_void_p()
        return self._loop.request(
            _FN, lambda *fn: self._loop.call(new, self._kv, *args, *fn, handle),
            lambda _: free(handle), convert, timeout, self._errmsg)

    @operation
    def txn(self, *ops: Op, otherwise: Iterable[Op] = (), stale: bool = False) -> Steps[Result]:
        """Run ops atomically if all comparisons among them are true, and else otherwise.

        stale: read from any one replica, even without a majority.
        """
        return self._txn(*ops, otherwise=otherwise, stale=stale)

    atxn = asynchronous(txn)

    def _write(self, op: Op, key: str, if_version: Optional[int]) -> Steps[Result]:
        """Run an operation on a key, unless the key has another version than if_version."""
        if if_version is None:
            return (yield from self._txn(op))

        result = yield from self._txn(Op.if_version(key, if_version), op, otherwise=[Op.get(key)])
        if not result.succeeded:
            version = result.items[0].version if result.items else 0
            text = f"{key!r} has version {version}, not {if_version}"
            raise c.error(self.name, errno.ECANCELED, text)
        return result

    def _get(self, key: str, default: Any = None) -> Steps[Any]:
        items = (yield from self._txn(Op.get(key))).items
        return items[0].value if items else default

    @overload
    def get(self, key: str, default: None = None) -> Optional[bytes]: ...

    @overload
    def get(self, key: str, default: Union[bytes, T]) -> Union[bytes, T]: ...

    def get(self, key: str, default: Any = None) -> Any:
        """Return the value of the key, or default if it is absent."""
        return self._loop.run(self._get(key, default), None)

    @overload
    async def aget(self, key: str, default: None = None) -> Optional[bytes]: ...

    @overload
    async def aget(self, key: str, default: Union[bytes, T]) -> Union[bytes, T]: ...

    async def aget(self, key: str, default: Any = None) -> Any:
        """Like get(), but let other tasks run while waiting."""
        return await self._loop.arun(self._get(key, default), None)

    @operation
    def put(self, key: str, value: Data, *, if_version: Optional[int] = None,
            ttl: Optional[float] = None, lease: Optional[Lease] = None) -> Steps[int]:
        """Set the key as Op.put() does, and return its new version.

        if_version: only if the key has this version; 0 means that it is absent.
        Otherwise nothing changes, and OSError with ECANCELED is raised.
        """
        op = Op.put(key, value, ttl=ttl, lease=lease)
        return (yield from self._write(op, key, if_version)).index

    aput = asynchronous(put)

    @operation
    def delete(self, key: str, *, prefix: bool = False,
               if_version: Optional[int] = None) -> Steps[List[Item]]:
        """Delete the key, or all keys that begin with it, and return those that existed.

        if_version: as for put().
        """
        if prefix and if_version is not None:
            raise ValueError("if_version needs a single key, not a prefix")
        return (yield from self._write(Op.delete(key, prefix=prefix), key, if_version)).items

    adelete = asynchronous(delete)

    @operation
    def list(self, prefix: str = "") -> Steps[Result]:
        """Return any number of keys in byte order, as they were at Result.index."""
        args = encode(prefix), KvBounds(delay_ms=2**32 - 1)
        return self._follow(_mirror_new, _mirror_free, args, _result, self.timeout)

    alist = asynchronous(list)

    @operation
    def watch(self, key: str, *, prefix: bool = False, after: Optional[int] = None) -> Steps[Watch]:
        """Follow the changes of a key or prefix after the index after, or from now on."""
        args = encode(key), KV_PREFIX if prefix else 0
        start = yield from self._follow(
            _watch_new, _watch_free, (*args, KV_NOW if after is None else after),
            lambda result: (result.index, result.store), self.timeout)
        return Watch(self, args, *start)

    awatch = asynchronous(watch)

    @operation
    def lease(self, ttl: float) -> Steps[Lease]:
        """Create a Lease that ends ttl seconds after its last renewal, or later."""
        items = (yield from self._txn(Op(KV_GRANT, num=timeout_ms(ttl)))).items
        return Lease(self, items[0].lease, ttl)

    alease = asynchronous(lease)

    def mirror(self, prefix: str = "", *, delay: float = 10, every: float = 0, versions: int = 0,
               diff: float = 0, any_bound: bool = False) -> Mirror:
        """Keep a local copy of the keys with this prefix, for ``with`` or ``async with``.

        The copy met its bounds at some instant of the last delay seconds. every: it was
        exact at most that many seconds before. versions: it lacked at most that many
        transactions. diff: only numbers differed, by at most that much. 0 omits a bound,
        and without bounds the copy was exact. any_bound: one bound suffices.
        """
        bounds = KvBounds(timeout_ms(delay), timeout_ms(every), versions, bool(any_bound), diff)
        return Mirror(self, prefix, bounds)

    def _snapshot(self) -> Dict[str, bytes]:
        return {item.key: item.value or b"" for item in self.list().items}

    def __bool__(self) -> bool:
        """Tell whether the store has a key. Unlike len(), this reads at most one."""
        return bool(self.txn(Op(KV_GET, "", num=1, flags=KV_PREFIX)).items)

    def __getitem__(self, key: str) -> bytes:
        if (value := self.get(key)) is None:
            raise KeyError(key)
        return value

    def __setitem__(self, key: str, value: Data) -> None:
        self.put(key, value)

    def __delitem__(self, key: str) -> None:
        if not self.delete(key):
            raise KeyError(key)


class Watch(Receiver[List[Item]]):
    """Yields each durable change once and in order, as lists of Item; see KV.watch().

    The store keeps the changes that were not yet received, so a Watch needs no closing.
    All changes up to the attribute index have been received.
    """

    def __init__(self, kv: KV, args: tuple, index: int, store: int):
        self._kv, self._loop, self._args, self._store = kv, kv._loop, args, store
        self.index = index

    @operation
    def recv(self, *, timeout: Optional[float] = None) -> Steps[List[Item]]:
        """Return the next changes, which are whole transactions.

        ERANGE: the store no longer has them. Call KV.list(), and watch after its index.
        """

        def changes(result: KvResult) -> Any:
            if result.store != self._store:
                return c.error(self._kv.name, errno.ERANGE, "the store has been replaced")
            if result.count:
                return _result(result)
            self.index = result.index
            return None

        args = (*self._args, self.index)
        result = yield from self._kv._follow(_watch_new, _watch_free, args, changes, timeout)
        self.index = result.index
        return result.items

    arecv = asynchronous(recv)


class Lease:
    """Keys that end together; see KV.lease(). The attribute id is Item.lease.

    Example::

        with conf.lease(10) as lease:
            conf.put("/alive/web1", b"", lease=lease)

    During ``with`` or ``async with``, a thread renews the lease; at the end it is revoked.
    That, renew() and revoke() raise ProcessLookupError if the lease has ended.
    """

    def __init__(self, kv: KV, lease: int, ttl: float):
        self._kv, self._loop, self.id, self._ttl = kv, kv._loop, lease, ttl
        self._revoked = threading.Event()

    @operation
    def renew(self) -> Steps[None]:
        """Start the time to live again."""
        yield from self._kv._txn(Op(KV_RENEW, lease=self.id))

    arenew = asynchronous(renew)

    @operation
    def revoke(self) -> Steps[None]:
        """End the lease, and delete its keys."""
        self._revoked.set()
        yield from self._kv._txn(Op(KV_REVOKE, lease=self.id))

    arevoke = asynchronous(revoke)

    def _keep_alive(self) -> None:
        while not self._revoked.wait(self._ttl / 3):
            with contextlib.suppress(OSError):
                self.renew()

    def __enter__(self) -> Lease:
        threading.Thread(target=self._keep_alive, daemon=True).start()
        return self

    def __exit__(self, error: object, *_: object) -> None:
        try:
            self.revoke()
        except OSError:
            if not error:
                raise

    async def __aenter__(self) -> Lease:
        return self.__enter__()

    async def __aexit__(self, error: object, *_: object) -> None:
        try:
            await self.arevoke()
        except OSError:
            if not error:
                raise


class Mirror(_Keys):
    """A read-only mapping that does not block; see KV.mirror().

    ``with`` waits for the first copy. A read raises OSError with ESTALE while the copy is
    not known to be within its bounds.
    """

    def __init__(self, kv: KV, prefix: str, bounds: KvBounds):
        super().__init__(kv.name, kv.timeout, **kv._options)
        loop = self._loop

        def changed(result: Any) -> None:
            if result.contents.error not in (0, -errno.ESTALE):
                raise loop.error(result.contents.error)

        fn = loop.own(_FN(loop.guard(changed)))
        self._mirror = loop.own(c_void_p(), _mirror_free)
        loop.call(_mirror_new, self._kv, encode(prefix), bounds, fn, None, self._mirror)

    def _enter(self) -> Steps:
        def readable() -> bool:
            return self._snapshot(allow=errno.ESTALE) is not None

        return self._loop.until(readable, self.timeout, self._errmsg)

    def _snapshot(self, key: Optional[str] = None, allow: int = 0) -> Any:
        result = POINTER(KvResult)()
        if self._loop.call(_mirror_get, self._mirror, encode(key), result, allow=allow):
            return None
        try:
            return {item.key: item.value for item in _result(result.contents).items}
        finally:
            c.free(result)

    def __getitem__(self, key: str) -> bytes:
        return self._snapshot(key)[key]
