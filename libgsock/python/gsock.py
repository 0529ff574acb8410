# SPDX-License-Identifier: LGPL-2.1-or-later
"""Group sockets (AF_GROUP) in Python, through libgsock.

A member of a group reads messages and events, each as an object:

    import gsock

    with gsock.join("chat") as group:
        group.send(b"hello")
        for record in group:
            if isinstance(record, gsock.Message):
                print(record.sender, record.data)
            elif isinstance(record, gsock.View):
                print("members:", *record.members)

A program of asyncio reads by ``async for record in group``, and sends by
``await group.asend(b"hello")``.

Most of this page is methods that the classes inherit. So begin with these:

    pydoc3 gsock.join     how to join, also with the state of the group
    pydoc3 gsock.Group    how to send, ask, answer and read
    pydoc3 gsock.State    how to take the state from a member, and give it
    pydoc3 gsock.connect  how to use a group without being a member

man 7 group says what members can rely on, and what to do on each event. All
functions raise OSError; <linux/group.h> lists the errors of each call. One
thread at a time may read from a group. Others may send meanwhile.
"""
from __future__ import annotations

import contextlib
import ctypes
import enum
import errno
import os
import weakref
from ctypes import POINTER, byref, c_int, c_size_t, c_uint, c_void_p
from ctypes import c_uint8, c_uint16, c_uint32, c_uint64
from typing import Any, BinaryIO, Collection, Dict, Iterator, NamedTuple
from typing import Optional, Tuple, Union

# ---- numbers of <linux/group.h> ----

__all__ = [
    "join", "connect", "Group", "Props", "Owner", "Order", "Why", "How", "What",
    "Member", "ViewId", "Answer", "Message", "Left", "Identity", "View",
    "Suspended", "Resumed", "Nodes", "Evicted", "State", "Record",
]


class _Number(enum.IntEnum):
    """A number that has a name. One without a name becomes UNKNOWN."""

    @classmethod
    def _missing_(cls, value: object) -> Any:
        return cls.__members__.get("UNKNOWN")


class Order(_Number):
    """Order of a message.

    NONE    as it arrives
    FIFO    as its sender sent them
    CAUSAL  after what its sender had read
    TOTAL   one order for all members
    SAFE    total, once all nodes have it
    LOSSY   best effort: it may get lost
    """

    UNKNOWN = -1
    NONE = 0
    FIFO = 1
    CAUSAL = 2
    TOTAL = 3
    SAFE = 4
    LOSSY = 5


class Why(_Number):
    """Why a member left or joined.

    LEAVE      it closed its socket, or shut it down
    NODE_DOWN  its node crashed or was cut off
    NODE_LEFT  its node said goodbye
    OVERRUN    it read too slowly
    EXIT       its process ended
    KILLED     its process was killed by a signal
    MISSED     this socket has not read the view that said why
    MERGED     joined, but is not new: it was in another part of the cluster
    DECLINED   no answer: it will not answer
    LATE       no answer: not in time
    NOBODY     no answer: there is no other member
    """

    UNKNOWN = -1
    NONE = 0
    LEAVE = 1
    NODE_DOWN = 2
    NODE_LEFT = 3
    OVERRUN = 4
    EXIT = 5
    KILLED = 6
    MISSED = 7
    MERGED = 8
    DECLINED = 9
    LATE = 10
    NOBODY = 11


class How(_Number):
    """How a member goes on after it was suspended.

    SAME  in the same view; nothing was missed
    NEXT  in a new view, which follows; nothing was missed
    ANEW  messages were missed: fetch the state again
    """

    UNKNOWN = -1
    SAME = 1
    NEXT = 2
    ANEW = 3


class What(_Number):
    """A member's part in a transfer of the group's state.

    NONE  no other member has it: go on with your own, and do not clear it
    TAKE  read it from State.open()
    WAIT  nobody can give it now; another event follows
    GIVE  another member needs it as it is now: write it to State.open()
    LOST  this member was too slow and has missed messages; another event follows
    """

    UNKNOWN = -1
    NONE = 1
    TAKE = 2
    WAIT = 3
    GIVE = 4
    LOST = 5


# ---- what is read ----


class Member(NamedTuple):
    """Address of a member, which identifies it in its group."""

    node: int
    port: int
    inc: int

    def __str__(self) -> str:
        return f"{self.node}/{self.port}"


class ViewId(NamedTuple):
    """Number of a view. Of two views of a group the later one is greater."""

    epoch: int
    seq: int


class Answer(NamedTuple):
    """The question that a message answers.

    question: the number that ask() has returned. why: NONE, or the reason why the
    sender gives no answer. left: how many answers are still to come.
    """

    question: int
    why: Why
    left: int


class Message(NamedTuple):
    """A message.

    position: its number among the messages to all members in this view, from 1;
    0 if it was sent to this member alone. gap: messages before it were missed.
    question: not 0 if its sender wants an answer, see Group.answer(). answer: set
    if it is one.
    """

    data: bytes
    sender: Member
    view: ViewId
    position: int
    order: Order
    gap: bool
    question: int = 0
    answer: Optional[Answer] = None


class Left(NamedTuple):
    """A member that left. signal is the one that has killed its process, or 0."""

    member: Member
    why: Why
    signal: int


class Identity(NamedTuple):
    """The process that a member belongs to.

    pid: as that process sees it; it cannot be signalled from another host or
    container. uid and gid: its user and group. host: of its node, or "".
    """

    label: str
    pid: int
    uid: int
    gid: int
    host: str


class View(NamedTuple):
    """A new list of members, the longest in the group first.

    joined and left tell what has changed since the view that was read before. me
    is this member; None in the view that says that it has left. merged: those in
    joined that are not new, but were in another part of the cluster.
    """

    id: ViewId
    members: Tuple[Member, ...]
    joined: Tuple[Member, ...]
    left: Tuple[Left, ...]
    me: Optional[Member]
    merged: Tuple[Member, ...] = ()


class Suspended(NamedTuple):
    """This node does not hear enough others: nothing is sent or read."""

    view: ViewId


class Resumed(NamedTuple):
    """This node hears enough others again."""

    view: ViewId
    how: How


class Nodes(NamedTuple):
    """Other nodes are in the cluster now.

    nodes: their ids. majority: they are more than half of it; where each part of a
    cluster goes on by itself, that may be False.
    """

    epoch: int
    nodes: Tuple[int, ...]
    majority: bool


class Evicted(NamedTuple):
    """This member was put out of the group."""

    view: ViewId
    why: Why


class State(NamedTuple):
    """This member takes the state of the group, or gives it to another one.

    Only members that have joined with state read this. With a table as the state:

        try:
            if record.what == gsock.What.TAKE:
                with record.open() as file:
                    table = json.load(file)
            elif record.what == gsock.What.GIVE:
                with record.open() as file:
                    file.write(json.dumps(table).encode())
        except OSError:
            pass  # the other member is gone: read on

    At What.NONE keep the table as it is: it is the only copy. That comes to the first
    member of a group, and again when all that have the state were cut off and are back.
    """

    what: What
    group: Group

    @contextlib.contextmanager
    def open(self) -> Iterator[BinaryIO]:
        """Opens a file to read or write the state, for a with statement.

        The state is whole when that statement ends without an error. If the giver
        fails before, or leaves the statement by an exception, the taker gets an
        OSError. Then it forgets what it has read, and reads on from the group:
        another State follows. Call this within ten seconds. It waits for the other
        member, so a program of asyncio calls it in a thread.
        """
        # Imported here, since most programs do without it.
        import socket

        if self.what not in (What.TAKE, What.GIVE):
            raise ValueError("there is no state to take or give now")
        fd = _call(_accept, self.group.fileno(), None, None, _SOCK_CLOEXEC)
        with socket.socket(fileno=fd) as end:
            if self.what == What.TAKE:
                with end.makefile("rb") as source:
                    yield source
                    # Only the end of the file says that the state was whole.
                    while source.read(65536):
                        pass
            else:
                with end.makefile("wb") as target:
                    yield target
                end.shutdown(socket.SHUT_WR)


Record = Union[Message, View, Nodes, Suspended, Resumed, Evicted, State]


class Props(NamedTuple):
    """Properties of a group. In a request, 0 asks for nothing.

    orders: the sum of 1 << Order for each that is allowed. msg_max: the largest
    message, in bytes. mode: who may use a new group, as for a file: to read means
    to join, to write means to send. It counts only if the join makes the group;
    otherwise the group keeps the mode that it has, and its owner: check Group.owner
    after joining. slow_ms: a member that holds up senders for so long, and reads
    nothing, is evicted; with resync it reads What.LOST instead, and takes the state
    again. state_bytes: room for messages while the state is transferred.
    state_takers: members that one member gives the state at once.
    """

    order: int = 0
    orders: int = 0
    msg_max: int = 0
    mode: int = 0
    slow_ms: int = 0
    resync: bool = False
    state_bytes: int = 0
    state_takers: int = 0


class Owner(NamedTuple):
    """User and group that a group belongs to, and its mode, as those of a file."""

    uid: int
    gid: int
    mode: int


# ---- the library ----


class _ViewId(ctypes.Structure):
    _fields_ = [("epoch", c_uint64), ("seq", c_uint64)]


class _Address(ctypes.Structure):
    _fields_ = [
        ("family", c_uint16),
        ("kind", c_uint8),
        ("pad", c_uint8),
        ("node", c_uint32),
        ("inc", c_uint64),
        ("port", c_uint32),
        ("pad2", c_uint32),
        ("name", ctypes.c_char * 64),
    ]


class _Member(ctypes.Structure):
    _fields_ = [
        ("node", c_uint32),
        ("port", c_uint32),
        ("inc", c_uint64),
        ("rank", c_uint32),
        ("change", c_uint8),
        ("signal", c_uint8),
        ("reason", c_uint16),
    ]


class _Event(ctypes.Structure):
    _fields_ = [
        ("type", c_uint32),
        ("len", c_uint32),
        ("view", _ViewId),
        ("members", c_uint32),
        ("left", c_uint32),
        ("joined", c_uint32),
        ("rank", c_uint32),
        ("reason", c_uint32),
        ("resumed", c_uint32),
        ("state", c_uint32),
        ("pad", c_uint32),
    ]


class _Node(ctypes.Structure):
    _fields_ = [("node", c_uint32), ("votes", c_uint32), ("inc", c_uint64)]


class _Nodes(ctypes.Structure):
    _fields_ = [("epoch", c_uint64), ("nodes", c_uint32), ("part", c_uint32)]


class _Info(ctypes.Structure):
    _fields_ = [
        ("view", _ViewId),
        ("position", c_uint64),
        ("lamport", c_uint64),
        ("order", c_uint32),
        ("flags", c_uint32),
    ]


class _Props(ctypes.Structure):
    _fields_ = [
        ("order", c_uint32),
        ("orders", c_uint32),
        ("msg_max", c_uint32),
        ("mode", c_uint32),
        ("slow_ms", c_uint32),
        ("slow", c_uint32),
        ("state_bytes", c_uint32),
        ("state_takers", c_uint32),
        ("pad", c_uint32),
    ]


class _Owner(ctypes.Structure):
    _fields_ = [("uid", c_uint32), ("gid", c_uint32), ("mode", c_uint32)]


class _State(ctypes.Structure):
    _fields_ = [
        ("flags", c_uint32),
        ("pad", c_uint32),
        ("view", _ViewId),
        ("position", c_uint64),
    ]


class _Ask(ctypes.Structure):
    _fields_ = [
        ("number", c_uint32),
        ("answers", c_uint32),
        ("timeout_ms", c_uint32),
        ("pad", c_uint32),
    ]


class _Answer(ctypes.Structure):
    _fields_ = [
        ("number", c_uint32),
        ("why", c_uint32),
        ("left", c_uint32),
        ("pad", c_uint32),
    ]


class _Identity(ctypes.Structure):
    _fields_ = [
        ("member", _Address),
        ("pid", c_uint32),
        ("uid", c_uint32),
        ("gid", c_uint32),
        ("pad", c_uint32),
        ("label", ctypes.c_char * 32),
        ("host", ctypes.c_char * 64),
    ]


_lib = ctypes.CDLL("libgsock.so.1")
_libc = ctypes.CDLL(None, use_errno=True)


def _function(name: str, result: Any, *args: Any) -> Any:
    function = getattr(_lib, name)
    function.restype = result
    function.argtypes = args
    return function


def _system_call(name: str, *args: Any) -> Any:
    """A function of libc that returns -errno, as those of libgsock do."""
    function = getattr(_libc, name)
    function.argtypes = args

    def call(*values: Any) -> int:
        ret = function(*values)
        return -ctypes.get_errno() if ret < 0 else ret

    return call


_accept = _system_call("accept4", c_int, c_void_p, c_void_p, c_int)
_setsockopt = _system_call("setsockopt", c_int, c_int, c_int, c_void_p, c_uint)
_open = _function("gsock_open", c_int, c_int)
_join = _function("gsock_join", c_int, c_int, ctypes.c_char_p)
_connect = _function("gsock_connect", c_int, c_int, ctypes.c_char_p)
_join_wait = _function("gsock_join_wait", c_int, c_int, c_int)
_leave = _function("gsock_leave", c_int, c_int)
_self = _function("gsock_self", c_int, c_int, POINTER(_Address))
_member_addr = _function(
    "gsock_member_addr", c_int, c_int, POINTER(_Member), POINTER(_Address)
)
_set_events = _function("gsock_set_events", c_int, c_int, c_uint)
_set_info = _function("gsock_set_info", c_int, c_int, c_int)
_set_loopback = _function("gsock_set_loopback", c_int, c_int, c_int)
_set_props = _function("gsock_set_props", c_int, c_int, POINTER(_Props))
_get_props = _function("gsock_get_props", c_int, c_int, POINTER(_Props))
_get_owner = _function("gsock_get_owner", c_int, c_int, POINTER(_Owner))
_set_label = _function("gsock_set_label", c_int, c_int, ctypes.c_char_p)
_get_identity = _function(
    "gsock_get_identity", c_int, c_int, POINTER(_Address), POINTER(_Identity)
)
_DATA = (c_void_p, c_size_t, c_int, c_int)
_send = _function("gsock_send", c_int, c_int, *_DATA)
_send_to = _function("gsock_send_to", c_int, c_int, POINTER(_Address), *_DATA)
_send_some = _function(
    "gsock_send_subset", c_int, c_int, POINTER(_Member), c_uint, *_DATA
)
_send_in = _function("gsock_send_in_view", c_int, c_int, POINTER(_ViewId), *_DATA)
_ASKED = (c_void_p, c_size_t, c_int)
_ask = _function(
    "gsock_query", c_int, c_int, POINTER(_Address), POINTER(_Ask), *_ASKED
)
_answer = _function("gsock_reply", c_int, c_int, c_void_p, *_ASKED)
_rx_new = _function("gsock_rx_new", c_int, POINTER(c_void_p), c_size_t)
_rx_free = _function("gsock_rx_free", None, c_void_p)
_recv = _function("gsock_recv", c_int, c_int, c_void_p, c_int)
_rx_data = _function("gsock_rx_data", c_void_p, c_void_p, POINTER(c_size_t))
_rx_sender = _function("gsock_rx_sender", POINTER(_Address), c_void_p)
_rx_info = _function("gsock_rx_info", POINTER(_Info), c_void_p)
_rx_question = _function("gsock_rx_query_id", c_uint, c_void_p)
_rx_answer = _function("gsock_rx_reply", POINTER(_Answer), c_void_p)
_rx_event = _function("gsock_rx_event", POINTER(_Event), c_void_p)
_LIST = (c_void_p, POINTER(c_uint))
_rx_members = _function("gsock_rx_members", POINTER(_Member), *_LIST)
_rx_left = _function("gsock_rx_left", POINTER(_Member), *_LIST)
_rx_nodes = _function("gsock_rx_nodes", POINTER(_Node), *_LIST)
_get_nodes = _function(
    "gsock_get_nodes", c_int, c_int, POINTER(_Nodes), POINTER(_Node), c_uint
)

_MESSAGE, _EVENT = 1, 2  # what gsock_recv() returns
_EV_VIEW, _EV_SUSPENDED, _EV_RESUMED, _EV_NODES, _EV_STATE = 0, 1, 2, 4, 5
_ALL_EVENTS = 31
_MAJORITY = 1
_JOINED = 1
_ADDR_ANY = 2
_GAP = 1
_TO_MAX = 64
_SOL_GROUP, _STATE = 318, 11
_STATE_FLAGS = {None: 0, What.TAKE: 0x100, What.GIVE: 0x200}
_SOCK_CLOEXEC = os.O_CLOEXEC
_MSG_DONTWAIT = 0x40

# Errors whose usual text would not help.
_TEXTS = {
    errno.EAFNOSUPPORT: "the gsock module is not loaded",
    errno.EDEADLK: "read from this group first",
    errno.EHOSTUNREACH: "the current view has no such member",
    errno.EPROTOTYPE: "the group has other properties",
    errno.ESTALE: "there is a later view",
}


def _call(function: Any, *args: Any) -> int:
    """Calls a function of the library again when a signal has ended it."""
    ret = -errno.EINTR
    while ret == -errno.EINTR:
        ret = function(*args)
    if ret < 0:
        raise OSError(-ret, _TEXTS.get(-ret) or os.strerror(-ret))
    return ret


def _view_id(view: _ViewId) -> ViewId:
    return ViewId(view.epoch, view.seq)


def _member(of: Union[_Address, _Member]) -> Member:
    return Member(of.node, of.port, of.inc)


def _entries(members: Collection[Member]) -> Any:
    """Members as gsock_send_subset() takes them."""
    if not 0 < len(members) <= _TO_MAX:
        raise ValueError(f"{len(members)} receivers: not 1 to {_TO_MAX}")
    for member in members:
        if not isinstance(member, Member):
            raise TypeError(f"a receiver is not a Member: {member!r}")
    return (_Member * len(members))(
        *(_Member(node=m.node, port=m.port, inc=m.inc) for m in members)
    )


# ---- a member ----


class Group:
    """A member or client of a group, with its socket: see join() and connect()."""

    def __init__(
        self,
        name: str,
        events: bool,
        loopback: bool,
        props: Props,
        label: str = "",
        client: bool = False,
        state: Optional[What] = None,
        kept: Optional[Tuple[ViewId, int]] = None,
    ):
        self._fd = -1
        self._asked = 0
        self._waits: Dict[bool, Any] = {}
        if state not in _STATE_FLAGS:
            raise ValueError(f"state is neither What.TAKE nor What.GIVE: {state!r}")
        rx = c_void_p()
        _call(_rx_new, byref(rx), 0)
        self._rx = rx
        weakref.finalize(self, _rx_free, rx)
        self._fd = _call(_open, _SOCK_CLOEXEC)
        _call(_set_info, self._fd, 1)
        _call(_set_events, self._fd, _ALL_EVENTS if events else 0)
        _call(_set_loopback, self._fd, loopback)
        _call(_set_props, self._fd, byref(_Props(*props)))
        _call(_set_label, self._fd, label.encode())
        if state or kept:
            view, position = kept or ((0, 0), 0)
            share = _State(_STATE_FLAGS[state], 0, _ViewId(*view), position)
            size = ctypes.sizeof(share)
            _call(_setsockopt, self._fd, _SOL_GROUP, _STATE, byref(share), size)
        _call(_connect if client else _join, self._fd, name.encode())

    def fileno(self) -> int:
        """The descriptor of the socket, for poll and select; -1 once closed."""
        return self._fd

    def leave(self) -> None:
        """Leaves the group. Records received before can still be read."""
        _call(_leave, self._fd)

    def close(self) -> None:
        """Closes the socket, and so leaves the group."""
        for write in list(self._waits):
            self._wake(write)
        fd, self._fd = self._fd, -1
        if fd >= 0:
            os.close(fd)

    def __del__(self) -> None:
        self.close()

    def __enter__(self) -> Group:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    @property
    def me(self) -> Member:
        """This member's own address."""
        address = _Address()
        _call(_self, self._fd, byref(address))
        return _member(address)

    @property
    def props(self) -> Props:
        """The properties of the group."""
        props = _Props()
        _call(_get_props, self._fd, byref(props))
        return Props(
            props.order, props.orders, props.msg_max, props.mode, props.slow_ms,
            bool(props.slow), props.state_bytes, props.state_takers,
        )

    @property
    def owner(self) -> Owner:
        """The group's owner and permissions."""
        owner = _Owner()
        _call(_get_owner, self._fd, byref(owner))
        return Owner(owner.uid, owner.gid, owner.mode)

    def identity(self, member: Member) -> Identity:
        """The process of a member that is in the view read last, or left with it."""
        entry = _Member(node=member.node, port=member.port, inc=member.inc)
        address, of = _Address(), _Identity()
        _call(_member_addr, self._fd, byref(entry), byref(address))
        _call(_get_identity, self._fd, byref(address), byref(of))
        label, host = of.label.decode(), of.host.decode()
        return Identity(label, of.pid, of.uid, of.gid, host)

    @property
    def nodes(self) -> Nodes:
        """The nodes of the cluster, at the place that was read last."""
        view, entries = _Nodes(), (_Node * 64)()
        n = _call(_get_nodes, self._fd, byref(view), entries, 64)
        ids = tuple(entries[i].node for i in range(n))
        return Nodes(view.epoch, ids, view.part == _MAJORITY)

    # ---- sending ----

    def send(
        self,
        data: Union[bytes, bytearray, memoryview],
        *,
        to: Union[Member, Collection[Member], None] = None,
        view: Optional[ViewId] = None,
        order: Optional[Order] = None,
        wait: bool = True,
    ) -> None:
        """Sends one message to all members, this one included.

        to: to this member alone, or to those of a list, at most 64: all of them are
        sent it, or none. view: only if this is still the current view, else it
        raises ESTALE. order: instead of the group's. wait: until there is room for
        it; else it raises BlockingIOError.
        """
        if not isinstance(data, bytes):
            data = bytes(memoryview(data))
        level = -1 if order is None else int(order)
        rest = (data, len(data), level, 0 if wait else _MSG_DONTWAIT)
        if to is not None and view:
            raise ValueError("a message has either a receiver or a view")
        if isinstance(to, Member):
            entry = _Member(node=to.node, port=to.port, inc=to.inc)
            address = _Address()
            _call(_member_addr, self._fd, byref(entry), byref(address))
            _call(_send_to, self._fd, byref(address), *rest)
        elif to is not None:
            _call(_send_some, self._fd, _entries(to), len(to), *rest)
        elif view:
            _call(_send_in, self._fd, byref(_ViewId(*view)), *rest)
        else:
            _call(_send, self._fd, *rest)

    async def asend(
        self,
        data: Union[bytes, bytearray, memoryview],
        *,
        to: Union[Member, Collection[Member], None] = None,
        view: Optional[ViewId] = None,
        order: Optional[Order] = None,
    ) -> None:
        """Sends as send() does, and lets other tasks run while it waits."""
        while True:
            try:
                self.send(data, to=to, view=view, order=order, wait=False)
                return
            except BlockingIOError:
                await self._ready(True)

    # ---- questions ----

    def ask(
        self,
        data: bytes,
        *,
        to: Optional[Member] = None,
        any: bool = False,
        answers: int = 0,
        timeout: Optional[float] = None,
    ) -> int:
        """Asks all other members, and returns the number of the question.

        The answers are messages with Message.answer. to: asks this member alone.
        any: asks one member that has room for messages. answers: how many are
        wanted; 0: one from each member. timeout: seconds to wait for them.
        """
        self._asked = self._asked % 0xFFFFFFFF + 1
        ask = _Ask(self._asked, answers, int((timeout or 0) * 1000))
        address = None
        if to is not None:
            entry = _Member(node=to.node, port=to.port, inc=to.inc)
            address = _Address()
            _call(_member_addr, self._fd, byref(entry), byref(address))
        elif any:
            address = _Address()
            _call(_self, self._fd, byref(address))
            address.kind = _ADDR_ANY
            address.node = address.inc = address.port = 0
        _call(_ask, self._fd, address, byref(ask), data, len(data), 0)
        return self._asked

    def answer(self, data: Optional[bytes]) -> None:
        """Answers the question that was read last. None: declines to answer."""
        _call(_answer, self._fd, self._rx, data, len(data or b""), 0)

    # ---- reading ----

    def recv(self, wait: bool = True) -> Optional[Record]:
        """Reads the next message or event.

        None: this member has left, and all was read. Without wait, and if there
        is nothing to read now, it raises BlockingIOError.
        """
        kind = _call(_recv, self._fd, self._rx, 0 if wait else _MSG_DONTWAIT)
        if kind == _MESSAGE:
            return self._message()
        if kind == _EVENT:
            return self._event()
        return None

    async def arecv(self) -> Optional[Record]:
        """Reads as recv() does, and lets other tasks run while it waits."""
        while True:
            try:
                return self.recv(wait=False)
            except BlockingIOError:
                await self._ready(False)

    def __iter__(self) -> Group:
        return self

    def __next__(self) -> Record:
        record = self.recv()
        if record is None:
            raise StopIteration
        return record

    def __aiter__(self) -> Group:
        return self

    async def __anext__(self) -> Record:
        record = await self.arecv()
        if record is None:
            raise StopAsyncIteration
        return record

    def _message(self) -> Message:
        size = c_size_t()
        data = _rx_data(self._rx, byref(size))
        # Only a missing answer has none.
        info = _rx_info(self._rx)
        info = info.contents if info else _Info()
        answer = _rx_answer(self._rx)
        return Message(
            ctypes.string_at(data, size.value),
            _member(_rx_sender(self._rx).contents),
            _view_id(info.view),
            info.position,
            Order(info.order),
            bool(info.flags & _GAP),
            _rx_question(self._rx),
            Answer(
                answer.contents.number,
                Why(answer.contents.why),
                answer.contents.left,
            )
            if answer
            else None,
        )

    def _event(self) -> Record:
        event = _rx_event(self._rx).contents
        view = _view_id(event.view)
        if event.type == _EV_VIEW:
            return self._view(view, event.rank)
        if event.type == _EV_SUSPENDED:
            return Suspended(view)
        if event.type == _EV_RESUMED:
            return Resumed(view, How(event.resumed))
        if event.type == _EV_NODES:
            n = c_uint()
            entries = _rx_nodes(self._rx, byref(n))
            ids = tuple(entries[i].node for i in range(n.value))
            return Nodes(view.epoch, ids, event.reason == _MAJORITY)
        if event.type == _EV_STATE:
            return State(What(event.state), self)
        return Evicted(view, Why(event.reason))

    def _view(self, view: ViewId, rank: int) -> View:
        n = c_uint()
        entries = _rx_members(self._rx, byref(n))
        members = tuple(_member(entries[i]) for i in range(n.value))
        joined = tuple(
            members[i] for i in range(n.value) if entries[i].change == _JOINED
        )
        merged = tuple(
            members[i] for i in range(n.value) if entries[i].reason
        )
        entries = _rx_left(self._rx, byref(n))
        left = tuple(
            Left(_member(e), Why(e.reason), e.signal)
            for e in (entries[i] for i in range(n.value))
        )
        # A view that this member is not in has rank 0, too.
        me = members[rank] if rank < len(members) else None
        if me and me[:2] != self.me[:2]:
            me = None
        return View(view, members, joined, left, me, merged)

    # ---- asyncio ----

    async def _ready(self, write: bool) -> None:
        """Waits until the socket can be written or read.

        All tasks that wait for the same share one future, since a loop has one
        callback for each.
        """
        # Imported here, since it takes long and most programs do without it.
        import asyncio

        loop = asyncio.get_running_loop()
        future = self._waits.get(write)
        if future is None or future.get_loop() is not loop:
            future = self._waits[write] = loop.create_future()
            add = loop.add_writer if write else loop.add_reader
            add(self._fd, self._wake, write)
        await asyncio.shield(future)

    def _wake(self, write: bool) -> None:
        future = self._waits.pop(write)
        loop = future.get_loop()
        if not loop.is_closed():
            (loop.remove_writer if write else loop.remove_reader)(self._fd)
            future.set_result(None)


def join(
    name: str,
    *,
    events: bool = True,
    loopback: bool = True,
    props: Props = Props(),
    label: str = "",
    state: Optional[What] = None,
    kept: Optional[Tuple[ViewId, int]] = None,
    timeout: Optional[float] = None,
) -> Group:
    """Joins a group, and returns when this socket is a member.

    events: also read views and other events, not only messages. loopback: also
    read the messages that this member has sent. props: properties that the group
    must have. label: what others call this member, see Group.identity(); up to
    31 characters without spaces. timeout: seconds after which it raises
    TimeoutError; 0: returns at once, and the first view tells that the join is done.

    state: What.GIVE: takes the state of the group from another member, and gives it
    to others later; What.TAKE: only takes it. Then a State is read before any
    message to all. kept: the view and position of the last message in the state that
    this program has on disk; if all members have failed, the one that has kept most
    of it begins.
    """
    group = Group(name, events, loopback, props, label, state=state, kept=kept)
    if timeout != 0:
        left = -1 if timeout is None else int(timeout * 1000)
        try:
            _call(_join_wait, group.fileno(), left)
        except BaseException:
            group.close()
            raise
    return group


def connect(name: str, *, events: bool = False) -> Group:
    """Becomes a client of a group: it sends and asks, and is no member.

    It reads only what is sent to it alone. events: also Suspended and Resumed.
    """
    return Group(name, events, True, Props(), client=True)
