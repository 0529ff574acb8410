# SPDX-License-Identifier: LGPL-2.1-or-later
"""A group whose messages are calls of typed handlers, as in Ken Birman's Isis2.

A request is the JSON array [handler, id, [argument...]]. Its sender uses the id to
recognize its own query. A reply is [null, value] or [exception class, message], and a
snapshot is the JSON of the state. _codec.py describes the values.
"""
from __future__ import annotations

import binascii
import errno
import itertools
import json
import logging
import threading
from typing import Any, Callable, Dict, List, Optional, Tuple, TypeVar

from . import _native as c
from ._client import RemoteError
from ._group import Group, Query, Record, _open, _payload
from ._loop import P
from ._records import Message, Order, Props, Reason, Reply, StateKind, View, Xfer
from ._replica import is_local_error
from ._signature import Signature, check_runs_when_called
from ._transfer import State
from ._wait import Steps, T, Wait, deadline_of

_Update = TypeVar("_Update", bound=Callable[..., None])
_Query = TypeVar("_Query", bound=Callable[..., Any])

# The key of Wait that is notified when the thread of the handlers has made progress.
_PROGRESS = "progress"

_log = logging.getLogger("gsock")


def _encode(*values: Any) -> bytes:
    return json.dumps(values).encode()


def _decode(data: bytes) -> Any:
    """Parse the JSON of another process, which may be hostile. Raise ValueError."""
    try:
        return json.loads(data.decode())
    except RecursionError:
        raise ValueError("the JSON is nested too deeply") from None


class _UnknownHandler(ValueError):
    """A request names a handler that this member lacks."""


class TypedGroup:
    """A member of a group whose messages are calls of Python functions::

        group = gsock.TypedGroup("prices")
        prices: dict[str, float] = {}

        @group.on_update
        def update(name: str, price: float) -> None:
            prices[name] = price

        @group.on_query
        def lookup(name: str) -> float:
            return prices[name]

        with group:
            group.send(update, "tea", 2.5)
            print(group.query(lookup, "tea"))

    Register the handlers, and then call join() or use ``with``. They run one at a time in
    a background thread, and in the same order at all members. See on_save() for state
    transfer, and tools/examples/values.py in the source tree for a complete program.

    The parameters and the result of a handler need annotations, which are made of None,
    bool, int, float, str, bytes, ``list[T]``, ``dict[str, T]``, dataclasses and unions.
    Values travel as JSON, and both the sender and the receivers check them. A receiver calls
    the constructor of a dataclass with all its fields. No dataclass may contain itself.

    Members must agree in the names and types of their updates, and in the type of the state,
    or join() raises OSError with EPROTOTYPE. A type in props replaces that test, so members
    then ignore the updates that they do not know. Queries can be added and removed freely.

    props is as for gsock.join(); ``Props(secure=True)`` requires encryption. The default
    order is Order.TOTAL. timeout is the limit in seconds for send(), query() and replies.

    An exception in the handler of a query goes to the requester. One in the handler of an
    update or a view goes to the logger "gsock"; but if it may strike one member alone (see
    Replica), it stops the member, whose state may have diverged. So do an eviction, an
    exception in saving or loading the state, and a state that conflicts with the group's.
    The member then leaves the group, and serve() and all other calls raise the cause.
    """

    def __init__(self, name: str, *, props: Props = Props(), timeout: float = 10):
        self.name = name
        self.timeout = timeout
        self._props = props._replace(order=props.order or Order.TOTAL)

        # The handlers, which do not change after join().
        self._updates: Dict[str, Signature] = {}
        self._queries: Dict[str, Signature] = {}
        self._view_handlers: List[Callable[[View], None]] = []
        self._save: Optional[Signature] = None
        self._load: Optional[Signature] = None

        self._socket: Optional[Group] = None
        self._thread = threading.Thread(target=self._dispatch, name=f"gsock {name}", daemon=True)
        self._ids = itertools.count(1)

        # The thread sets these, and then notifies _PROGRESS.
        self._has_view = False
        self._has_state = False
        self._failure: Optional[BaseException] = None
        self._own_replies: Dict[int, List[bytes]] = {}  # by the id of a query that waits

    def __repr__(self) -> str:
        return f"<gsock.TypedGroup {self.name!r}>"

    # ---- handlers ----

    def _check_not_joined(self) -> None:
        if self._socket is not None:
            raise RuntimeError("join() was called before: register handlers first, and join once")

    def _register(self, table: Dict[str, Signature], handler: Callable[..., Any]) -> None:
        self._check_not_joined()
        signature = Signature(handler)
        if signature.name in self._updates or signature.name in self._queries:
            raise ValueError(f"there already is a handler with the name {signature.name!r}")
        table[signature.name] = signature

    def on_update(self, handler: _Update) -> _Update:
        """Register a function that send() calls at all members. It must be deterministic."""
        self._register(self._updates, handler)
        return handler

    def on_query(self, handler: _Query) -> _Query:
        """Register a function that query() calls at all members.

        Its result is the reply. It must not change the state.
        """
        self._register(self._queries, handler)
        return handler

    def on_view(self, handler: Callable[[View], None]) -> Callable[[View], None]:
        """Register a function that gets each View, in order with updates and queries.

        A state transfer adds views in which the members are unchanged.
        """
        self._check_not_joined()
        check_runs_when_called(handler)
        self._view_handlers.append(handler)
        return handler

    def on_save(self, handler: Callable[[], T]) -> Callable[[], T]:
        """Register a function that returns the state, for the on_load() of another member.

        A member that joins, or returns from a partition, then gets the state, and
        afterwards exactly the updates that the state lacks. Without these two handlers, a
        member never learns of the updates that were sent in its absence.

        The state exists only in the members' memory. If all that have it end, even during
        a transfer, a joiner begins with its initial state. Replica keeps a state on disk.
        """
        self._check_not_joined()
        self._save = Signature(handler, parameters=0)
        return handler

    def on_load(self, handler: Callable[[T], None]) -> Callable[[T], None]:
        """Register a function that replaces the whole state; see on_save()."""
        self._check_not_joined()
        self._load = Signature(handler, parameters=1)
        return handler

    def _type_tag(self) -> bytes:
        """Return a Props.type that is the same for members with the same updates and state."""
        lines = [f"update {signature}" for signature in self._updates.values()]
        if self._save:
            lines.append(f"state {self._save.result_type}")
        return b"typed:%08x" % binascii.crc32("\n".join(sorted(lines)).encode())

    # ---- calls of the program ----

    @property
    def socket(self) -> Group:
        """The member's socket, for calls such as flush() and identity(). Do not read it."""
        if self._socket is None:
            raise RuntimeError("not a member yet: call join(), or use a with statement")
        return self._socket

    def _check_may_wait(self) -> None:
        if threading.current_thread() is self._thread:
            raise RuntimeError("a handler cannot wait for other handlers: use another thread")

    def _until(self, done: Callable[[], Any]) -> Steps[None]:
        """Wait for the thread of the handlers."""
        while not done():
            if self.socket.fileno() < 0:
                raise c.error(self.name, errno.EBADF)
            yield Wait(keys=(_PROGRESS,))

    def _or_failure(self, steps: Steps[T]) -> Steps[T]:
        """Run steps. If the member has stopped, raise the cause instead of EBADF."""
        try:
            return (yield from steps)
        except OSError:
            if self._failure:
                raise self._failure from None
            raise

    def _run(self, steps: Steps[T], timeout: Optional[float]) -> T:
        return self.socket._io.run(self._or_failure(steps), deadline_of(timeout))

    async def _arun(self, steps: Steps[T], timeout: Optional[float]) -> T:
        return await self.socket._io.arun(self._or_failure(steps), deadline_of(timeout))

    def _open_socket(self, force: bool) -> None:
        self._check_not_joined()
        saved = self._save.result_type if self._save else None
        loaded = self._load.parameter_types[0] if self._load else None
        if saved != loaded:
            raise TypeError("on_save() and on_load() need handlers for the same type of state")

        props = self._props._replace(type=self._props.type or self._type_tag())
        state = Xfer.DONATE if self._save else None
        self._socket = _open(self.name, props=props, state=state, force=force)
        self._has_state = state is None

    def _join(self) -> Steps[None]:
        try:
            yield from self.socket._enter(c.join, True)
            self._thread.start()
            yield from self._until(lambda: self._has_view and self._has_state)
        except BaseException as error:
            self.socket.close()
            if isinstance(error, OSError) and error.errno == errno.EPROTOTYPE:
                text = "the group has other handlers or properties: run the same program everywhere"
                raise c.error(self.name, errno.EPROTOTYPE, text) from None
            raise

    def join(self, *, force: bool = False, timeout: Optional[float] = None) -> None:
        """Join the group, and return when the handlers have had the first view and the state.

        force is as for gsock.join(). After timeout seconds, TimeoutError is raised. After
        an OSError, the object is closed.
        """
        self._open_socket(force)
        self._run(self._join(), timeout)

    async def ajoin(self, *, force: bool = False, timeout: Optional[float] = None) -> None:
        """Like join(), but let other tasks run while waiting."""
        self._open_socket(force)
        await self._arun(self._join(), timeout)

    def _find(self, table: Dict[str, Signature], handler: Callable[..., Any]) -> Signature:
        signature = table.get(getattr(handler, "__name__", ""))
        if signature is None or signature.function != handler:
            decorator = "on_update" if table is self._updates else "on_query"
            raise ValueError(f"{handler!r} was not registered with {decorator}()")
        return signature

    def _send(self, handler: Callable[..., None], args: Tuple[Any, ...],
              kwargs: Dict[str, Any]) -> Steps[None]:
        signature = self._find(self._updates, handler)
        request = _encode(signature.name, 0, signature.encode_arguments(args, kwargs))
        return self.socket._transmit(c.send, *_payload(request, None))

    def send(self, handler: Callable[P, None], /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Have all members, including this one, call a handler of on_update().

        This waits only for flow control. A later query of this member sees the update.
        TypeError: the arguments do not match the annotations. After any error, the update
        has not been sent.
        """
        self._run(self._send(handler, args, kwargs), self.timeout)

    async def asend(self, handler: Callable[P, None], /, *args: P.args,
                    **kwargs: P.kwargs) -> None:
        """Like send(), but let other tasks run while waiting."""
        await self._arun(self._send(handler, args, kwargs), self.timeout)

    def _query(self, handler: Callable[..., T], args: Tuple[Any, ...],
               kwargs: Dict[str, Any]) -> Steps[List[T]]:
        self._check_may_wait()
        signature = self._find(self._queries, handler)
        query_id = next(self._ids)
        request = _encode(signature.name, query_id, signature.encode_arguments(args, kwargs))

        # The kernel collects the replies of the other members. This member receives its
        # own query at the same position as they do, and its thread supplies the reply.
        own = self._own_replies[query_id] = []
        try:
            replies = yield from self.socket._query(
                _payload(request, None), None, False, 0, deadline_of(self.timeout))
            self._check_complete(replies)
            yield from self._until(lambda: own)
        finally:
            del self._own_replies[query_id]

        replies.append(Reply(own[0], self.socket.me, Reason.NONE))
        replies.sort(key=lambda reply: reply.sender)
        return [self._result(signature, reply) for reply in replies if not reply.reason]

    def _check_complete(self, replies: List[Reply]) -> None:
        """Raise OSError if the reply of a member that is still in the group may be missing."""
        for reply in replies:
            if reply.reason == Reason.TIMEOUT:
                text = f"member {reply.sender} has not replied in time"
                raise c.error(self.name, errno.ETIMEDOUT, text)
            if reply.reason == Reason.MISSED:
                text = "this member was cut off, and has missed replies: repeat the query"
                raise c.error(self.name, errno.ECONNRESET, text)

    def _result(self, signature: Signature, reply: Reply) -> Any:
        """Return the value in a positive reply, or raise the exception that it reports."""
        try:
            kind, value = _decode(reply.data)
            if kind is None:
                return signature.decode_result(value)
        except Exception as cause:
            text = f"member {reply.sender} has sent an invalid reply: {cause}"
            raise c.error(self.name, errno.EPROTO, text) from None

        error = RemoteError(errno.EREMOTEIO, f"member {reply.sender}: {kind}: {value}", self.name)
        error.kind = str(kind)
        raise error

    def query(self, handler: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> List[T]:
        """Have all members, including this one, call a handler of on_query().

        Return their results, sorted by Member. Members that leave before they reply, or
        that lack the state or this handler, are omitted.
        RemoteError: a handler has raised an exception, or expects other types.
        TimeoutError: a member is too slow, or this one lacks the quorum or the state.
        A handler must not call this.
        """
        return self._run(self._query(handler, args, kwargs), self.timeout)

    async def aquery(self, handler: Callable[P, T], /, *args: P.args,
                     **kwargs: P.kwargs) -> List[T]:
        """Like query(), but let other tasks run while waiting."""
        return await self._arun(self._query(handler, args, kwargs), self.timeout)

    def _until_closed(self) -> Steps[None]:
        self._check_may_wait()
        yield from self._until(lambda: self.socket.fileno() < 0)
        if self._failure:
            raise self._failure

    def serve(self) -> None:
        """Wait until close() is called, or raise the error that has stopped the member."""
        self._run(self._until_closed(), None)

    async def aserve(self) -> None:
        """Like serve(), but let other tasks run while waiting."""
        await self._arun(self._until_closed(), None)

    def close(self) -> None:
        """Leave the group, and wait until a handler that is running has returned."""
        if self._socket is not None:
            self._socket.close()
        if self._thread.is_alive() and self._thread is not threading.current_thread():
            self._thread.join()

    async def aclose(self) -> None:
        """Like close(), but let other tasks run while waiting."""
        import asyncio

        await asyncio.shield(asyncio.to_thread(self.close))

    def __enter__(self) -> TypedGroup:
        self.join()
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    async def __aenter__(self) -> TypedGroup:
        await self.ajoin()
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.aclose()

    # ---- the thread of the handlers ----

    def _dispatch(self) -> None:
        try:
            for record in self.socket:
                self._handle(record)
        except BaseException as error:
            self._stop(error)
        self.socket.close()

    def _stop(self, error: BaseException) -> None:
        """Leave the group because of an error, unless close() has caused that error."""
        if self.socket.fileno() >= 0:
            _log.error("%s: stopped: %r", self.name, error)
            self._failure = error
            self.socket.close()

    def _handle(self, record: Record) -> None:
        if isinstance(record, Query):
            self._handle_query(record)
        elif isinstance(record, Message):
            self._handle_update(record)
        elif isinstance(record, View):
            for handler in self._view_handlers:
                self._call_logged(handler, record)
            self._has_view = True
            self.socket._io.notify(_PROGRESS)
        elif isinstance(record, State):
            self._handle_state(record)
            self.socket._io.notify(_PROGRESS)

    def _parse(self, table: Dict[str, Signature],
               message: Message) -> Tuple[Signature, int, List[Any]]:
        """Return the handler, id and arguments of a request, or raise ValueError or TypeError."""
        # Only some members get a unicast, and another order may differ between members.
        if not message.position or message.order != self._props.order:
            raise ValueError("the request is not a multicast in the order of the group")

        name, request_id, args = _decode(message.data)
        if name not in table:
            raise _UnknownHandler(f"there is no handler {name!r:.80}")
        if not isinstance(request_id, int) or not isinstance(args, list):
            raise TypeError("the request is malformed")
        return table[name], request_id, table[name].decode_arguments(args)

    def _call_logged(self, handler: Callable[..., None], *args: Any) -> None:
        try:
            handler(*args)
        except Exception as error:
            if is_local_error(error):
                raise
            _log.exception("%s: a handler has failed", self.name)

    def _handle_update(self, message: Message) -> None:
        try:
            signature, _, args = self._parse(self._updates, message)
        except Exception as error:
            if is_local_error(error):
                raise
            _log.warning("%s: ignored an update from %s: %s", self.name, message.sender, error)
            return
        self._call_logged(signature.function, *args)

    def _handle_query(self, query: Query) -> None:
        query_id = 0
        try:
            signature, query_id, args = self._parse(self._queries, query)
            reply = _encode(None, signature.encode_result(signature.function(*args)))
        except _UnknownHandler:
            self._reply(query, None)
            return
        except Exception as error:
            reply = _encode(type(error).__name__, str(error))

        if query.sender == self.socket.me:
            # The query is no longer listed if its caller has given up.
            self._own_replies.get(query_id, []).append(reply)
            self.socket._io.notify(_PROGRESS)
        else:
            self._reply(query, reply)

    def _reply(self, query: Query, reply: Optional[bytes]) -> None:
        """Send a reply, or decline the query if the reply is None."""
        limit = self.socket.props.msg_max or c.MSG_MAX
        if reply and len(reply) > limit:
            reply = _encode("ValueError", f"the reply exceeds {limit} bytes")

        # A requester that does not read holds up this member for one timeout at most.
        try:
            self._run(query._steps(reply), self.timeout)
        except OSError as error:
            if self.socket.fileno() >= 0:
                _log.warning("%s: no reply was sent to %s: %s", self.name, query.sender, error)

    def _handle_state(self, event: State) -> None:
        assert self._save and self._load, "only members with a state get this event"
        if event.kind == StateKind.DONOR:
            # Take the snapshot now, but do not let a slow recipient hold up the handlers.
            snapshot = json.dumps(self._save.encode_result(self._save.function())).encode()
            threading.Thread(target=self._donate, args=(event, snapshot), daemon=True).start()
        elif event.kind == StateKind.RECIPIENT:
            self._has_state = self._receive_state(event, self._load)
        elif event.kind in (StateKind.NONE, StateKind.KEEP):
            self._has_state = True
        elif event.kind == StateKind.CONFLICT:
            text = "this member has updates that the group lacks: save them, and join again"
            raise c.error(self.name, errno.ESTALE, text)
        else:
            self._has_state = False
            _log.warning("%s: waiting for the state: see gsockctl status", self.name)

    def _donate(self, event: State, snapshot: bytes) -> None:
        try:
            with event.open() as file:
                file.write(snapshot)
        except OSError as error:
            _log.warning("%s: the state was not donated: %s", self.name, error)

    def _receive_state(self, event: State, load: Signature) -> bool:
        """Install a snapshot. Return False if the transfer has failed; another will follow."""
        try:
            with event.open() as file:
                snapshot = file.read()
                try:
                    load.function(*load.decode_arguments([_decode(snapshot)]))
                except Exception as error:
                    # The state may be half replaced, so this is no mere failure of the donor.
                    self._stop(error)
                    raise
        except OSError as error:
            if self.socket.fileno() >= 0:
                _log.warning("%s: the state was not received: %s", self.name, error)
            return False
        return True
