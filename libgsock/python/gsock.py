# SPDX-License-Identifier: LGPL-2.1-or-later
"""Python binding for AF_GROUP sockets, on top of libgsock.

A member of a group receives each message and event as an object:

    import gsock

    with gsock.join("chat") as group:
        group.send(b"hello")
        for record in group:
            if isinstance(record, gsock.Message):
                print(record.sender, record.data)
            elif isinstance(record, gsock.View):
                print("members:", *record.members)

With asyncio, receive with ``async for record in group`` and send with
``await group.asend(b"hello")``.

A query collects one reply from each other member. A member replies before it
reads the next record, and skips its own queries, which it also receives:

    for record in group:
        if isinstance(record, gsock.Message) and record.query_id:
            if record.sender != group.me:
                group.reply(record.data.upper())

The requester is a member or, as here, a client:

    with gsock.connect("chat") as client:
        client.query(b"hello", timeout=5)
        for record in client:
            print(record.sender, record.reply.reason, record.data)
            if not record.reply.remaining:
                break

Much of this page lists inherited methods. The main entry points are:

    pydoc3 gsock.join     joining a group, with or without state transfer
    pydoc3 gsock.Group    sending, receiving, queries and replies
    pydoc3 gsock.State    acting as the donor or recipient of a state transfer
    pydoc3 gsock.connect  using a group as a client

group(7) describes the guarantees, the events and the errors. Errors are raised
as OSError. Only one thread at a time may receive from a Group; other threads
may send concurrently.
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

__all__ = [
    "join", "connect", "Group", "Props", "Owner", "Order", "Reason", "ResumeKind",
    "StateKind", "Xfer", "Member", "ViewId", "Reply", "Message", "Left", "Identity",
    "View", "Suspended", "Resumed", "Nodes", "Evicted", "State", "Record",
]

# ---- constants of <linux/group.h> ----


class _Constant(enum.IntEnum):
    """An integer constant that prints as its name. Other values map to UNKNOWN."""

    def __str__(self) -> str:
        return self.name

    def __format__(self, spec: str) -> str:
        numeric = spec.endswith(tuple("bdoxX"))
        return format(self.value if numeric else self.name, spec)

    @classmethod
    def _missing_(cls, value: object) -> Any:
        return cls.__members__.get("UNKNOWN")


class Order(_Constant):
    """Delivery order of a message.

    NONE    reliable, unordered
    FIFO    in the order of each sender
    CAUSAL  after all messages that the sender had received
    TOTAL   in the same order at all members
    SAFE    total order, and only once all nodes have the message
    LOSSY   best effort: never retransmitted
    """

    UNKNOWN = -1
    NONE = 0
    FIFO = 1
    CAUSAL = 2
    TOTAL = 3
    SAFE = 4
    LOSSY = 5


class Reason(_Constant):
    """Reason for a membership change or a negative reply.

    LEAVE       the socket was closed or shut down
    NODE_DOWN   the member's node crashed or was partitioned
    NODE_LEFT   the member's node left the cluster gracefully
    OVERRUN     the member was evicted as a slow consumer
    EXIT        the member's process exited
    KILLED      the member's process was killed by a signal
    MISSED      this socket missed the view that gave the reason
    MERGED      the member joined from another partition
    DECLINED    the member declined the query
    TIMEOUT     the query timed out
    NO_MEMBERS  there is no other member to query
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
    TIMEOUT = 10
    NO_MEMBERS = 11


class ResumeKind(_Constant):
    """How a member continues after a suspension.

    SAME      in the same view; nothing was missed
    NEXT      in a new view, which follows; nothing was missed
    REJOINED  after missing messages: the state must be fetched again
    """

    UNKNOWN = -1
    SAME = 1
    NEXT = 2
    REJOINED = 3


class StateKind(_Constant):
    """Kind of a State event.

    NONE       no member has a state: this member founds one
    RECIPIENT  read the snapshot from State.open()
    WAIT       waiting for absent nodes or for a donor; another event follows
    DONOR      write a snapshot of the current state to State.open()
    LOST       this slow consumer has missed messages; another event follows
    KEEP       the group resumes from this member's state
    CONFLICT   this member's state has diverged from the group's, and is kept
    """

    UNKNOWN = -1
    NONE = 1
    RECIPIENT = 2
    WAIT = 3
    DONOR = 4
    LOST = 5
    KEEP = 6
    CONFLICT = 7


class Xfer(_Constant):
    """Participation in state transfer, for join().

    RECEIVE  request the state after joining
    DONATE   likewise, and donate it to later members
    """

    RECEIVE = 0x100
    DONATE = 0x200


# ---- records ----


class Member(NamedTuple):
    """Address of a member, which identifies it in its group."""

    node: int
    port: int
    inc: int

    def __str__(self) -> str:
        return f"{self.node}/{self.port}"


class ViewId(NamedTuple):
    """Id of a view. A later view of the same group compares greater."""

    epoch: int
    seq: int


class Reply(NamedTuple):
    """Metadata of a reply.

    id: the value that Group.query() returned. reason: NONE, or the reason for a
    negative reply. remaining: the number of replies still to come.
    """

    id: int
    reason: Reason
    remaining: int


class Message(NamedTuple):
    """A message.

    position: its number among the multicasts of the view, from 1; 0 for a unicast.
    gap: earlier messages were missed. query_id: nonzero if the message is a query;
    see Group.reply(). reply: set if the message is a reply.
    """

    data: bytes
    sender: Member
    view: ViewId
    position: int
    order: Order
    gap: bool
    query_id: int = 0
    reply: Optional[Reply] = None


class Left(NamedTuple):
    """A member that left. signal is the signal that killed its process, or 0."""

    member: Member
    reason: Reason
    signal: int


class Identity(NamedTuple):
    """The process that bound a member.

    pid: valid only on that host and in that PID namespace, so not for sending
    signals. uid, gid: effective IDs. host: the host name of its node, or "".
    """

    label: str
    pid: int
    uid: int
    gid: int
    host: str


class View(NamedTuple):
    """A new view. members is in rank order, oldest first.

    joined, left: the changes since the previous View that was read. me: this
    member, or None in the final view after it has left. merged: the members in
    joined that return from another partition.
    """

    id: ViewId
    members: Tuple[Member, ...]
    joined: Tuple[Member, ...]
    left: Tuple[Left, ...]
    me: Optional[Member]
    merged: Tuple[Member, ...] = ()


class Suspended(NamedTuple):
    """The node has lost its quorum: nothing is sent or delivered."""

    view: ViewId


class Resumed(NamedTuple):
    """The node has a quorum again."""

    view: ViewId
    kind: ResumeKind


class Nodes(NamedTuple):
    """A node view.

    nodes: the node ids. majority: the nodes have more than half of the votes. That
    can be False only in a cluster whose partitions all continue to operate.
    """

    epoch: int
    nodes: Tuple[int, ...]
    majority: bool


class Evicted(NamedTuple):
    """This member was evicted from the group."""

    view: ViewId
    reason: Reason


class State(NamedTuple):
    """A state transfer event.

    Only members that joined with state= receive this. With a table as the state:

        try:
            if record.kind == gsock.StateKind.RECIPIENT:
                with record.open() as file:
                    table = json.load(file)
            elif record.kind == gsock.StateKind.DONOR:
                with record.open() as file:
                    file.write(json.dumps(table).encode())
        except OSError:
            pass  # the peer has failed: keep reading

    On StateKind.NONE and StateKind.KEEP, keep the table: it is the only replica.
    """

    kind: StateKind
    group: Group

    @contextlib.contextmanager
    def open(self) -> Iterator[BinaryIO]:
        """Open a file to read or write the snapshot, for use in a with statement.

        The snapshot is complete only if the statement finishes without an error. If
        the donor fails first, or leaves its statement by an exception, the recipient
        gets an OSError. The recipient must then discard the partial snapshot and keep
        reading from the group; another State follows. Call this method within ten
        seconds of the event. It blocks until the peer connects, so with asyncio call
        it in a thread.
        """
        # Imported lazily: most programs do not need it.
        import socket

        if self.kind not in (StateKind.RECIPIENT, StateKind.DONOR):
            raise ValueError("this member is neither donor nor recipient")
        fd = _call(_accept, self.group.fileno(), None, None, _SOCK_CLOEXEC)
        with socket.socket(fileno=fd) as conn:
            if self.kind == StateKind.RECIPIENT:
                with conn.makefile("rb") as source:
                    yield source
                    # Only end of file proves that the snapshot is complete.
                    while source.read(65536):
                        pass
            else:
                with conn.makefile("wb") as target:
                    yield target
                conn.shutdown(socket.SHUT_WR)


Record = Union[Message, View, Nodes, Suspended, Resumed, Evicted, State]
_Data = Union[bytes, bytearray, memoryview]


class Props(NamedTuple):
    """Properties of a group. In a request, 0 requests nothing.

    orders: the mask of permitted orders, 1 << Order for each. msg_max: the maximum
    message size in bytes. mode: permission bits; read allows joining, and write
    allows sending. The mode applies only if the join creates the group, so check
    Group.owner after joining. slow_ms: a member that blocks senders and reads
    nothing for this long is evicted; with resync it receives StateKind.LOST and a
    new snapshot instead. state_bytes: the receive buffer size during a state
    transfer. max_recipients: the number of concurrent transfers from one donor.
    """

    order: int = 0
    orders: int = 0
    msg_max: int = 0
    mode: int = 0
    slow_ms: int = 0
    resync: bool = False
    state_bytes: int = 0
    max_recipients: int = 0


class Owner(NamedTuple):
    """Owner and mode of a group, as for a file."""

    uid: int
    gid: int
    mode: int


# ---- ctypes declarations ----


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
    _fields_ = [("epoch", c_uint64), ("nodes", c_uint32), ("partition", c_uint32)]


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
        ("slow_policy", c_uint32),
        ("state_bytes", c_uint32),
        ("max_recipients", c_uint32),
        ("pad", c_uint32),
    ]


class _Owner(ctypes.Structure):
    _fields_ = [("uid", c_uint32), ("gid", c_uint32), ("mode", c_uint32)]


class _State(ctypes.Structure):
    _fields_ = [
        ("flags", c_uint32),
        ("pad", c_uint32),
        ("hint", c_uint32 * 6),
    ]


class _Query(ctypes.Structure):
    _fields_ = [
        ("id", c_uint32),
        ("replies", c_uint32),
        ("timeout_ms", c_uint32),
        ("pad", c_uint32),
    ]


class _Reply(ctypes.Structure):
    _fields_ = [
        ("id", c_uint32),
        ("reason", c_uint32),
        ("remaining", c_uint32),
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
    """Wrap a libc function so that it returns -errno, as libgsock does."""
    function = getattr(_libc, name)
    function.argtypes = args

    def call(*values: Any) -> int:
        ret = function(*values)
        return -ctypes.get_errno() if ret < 0 else ret

    call.__name__ = name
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
_send_subset = _function(
    "gsock_send_subset", c_int, c_int, POINTER(_Member), c_uint, *_DATA
)
_send_in_view = _function(
    "gsock_send_in_view", c_int, c_int, POINTER(_ViewId), *_DATA
)
_PAYLOAD = (c_void_p, c_size_t, c_int)
_query = _function(
    "gsock_query", c_int, c_int, POINTER(_Address), POINTER(_Query), *_PAYLOAD
)
_reply = _function("gsock_reply", c_int, c_int, c_void_p, *_PAYLOAD)
_rx_new = _function("gsock_rx_new", c_int, POINTER(c_void_p), c_size_t)
_rx_free = _function("gsock_rx_free", None, c_void_p)
_recv = _function("gsock_recv", c_int, c_int, c_void_p, c_int)
_rx_data = _function("gsock_rx_data", c_void_p, c_void_p, POINTER(c_size_t))
_rx_sender = _function("gsock_rx_sender", POINTER(_Address), c_void_p)
_rx_info = _function("gsock_rx_info", POINTER(_Info), c_void_p)
_rx_query_id = _function("gsock_rx_query_id", c_uint, c_void_p)
_rx_reply = _function("gsock_rx_reply", POINTER(_Reply), c_void_p)
_rx_event = _function("gsock_rx_event", POINTER(_Event), c_void_p)
_LIST = (c_void_p, POINTER(c_uint))
_rx_members = _function("gsock_rx_members", POINTER(_Member), *_LIST)
_rx_left = _function("gsock_rx_left", POINTER(_Member), *_LIST)
_rx_nodes = _function("gsock_rx_nodes", POINTER(_Node), *_LIST)
_get_nodes = _function(
    "gsock_get_nodes", c_int, c_int, POINTER(_Nodes), POINTER(_Node), c_uint
)

_MESSAGE, _EVENT = 1, 2  # return values of gsock_recv()
_EV_VIEW, _EV_SUSPENDED, _EV_RESUMED, _EV_NODES, _EV_STATE = 0, 1, 2, 4, 5
_ALL_EVENTS = 31
_MAJORITY = 1
_JOINED = 1
_ADDR_ANY = 2
_GAP = 1
_TO_MAX = 64
_MSG_MAX, _LOSSY_MAX = 1048576, 1024
_SOL_GROUP, _STATE = 318, 11
_SOCK_CLOEXEC = os.O_CLOEXEC
_MSG_DONTWAIT = 0x40

_NAME_RULE = "use 1 to 63 printable ASCII characters, without spaces or '/'"
_LABEL_RULE = "use up to 31 printable ASCII characters, without spaces"

# Errors for which strerror() does not name the cause. The key is an errno, or a
# C function and an errno.
_TEXTS: Dict[Any, str] = {
    errno.EAFNOSUPPORT: "the gsock module is not loaded",
    errno.EDEADLK: "read from this group first",
    errno.EHOSTUNREACH: "the current view has no such member",
    errno.EPROTOTYPE: "the group has other properties",
    errno.ESTALE: "there is a later view",
    ("gsock_join", errno.EINVAL): f"invalid group name: {_NAME_RULE}",
    ("gsock_join", errno.ENAMETOOLONG): f"the group name is too long: {_NAME_RULE}",
    ("gsock_connect", errno.EINVAL): f"invalid group name: {_NAME_RULE}",
    ("gsock_connect", errno.ENAMETOOLONG): f"the group name is too long: {_NAME_RULE}",
    ("gsock_connect", errno.ECONNREFUSED):
        "the group has no members: check the name, or start a member first",
    ("gsock_set_label", errno.EINVAL): f"invalid label: {_LABEL_RULE}",
    ("gsock_set_label", errno.ENAMETOOLONG): f"the label is too long: {_LABEL_RULE}",
    ("gsock_set_props", errno.EINVAL):
        "invalid Props: set slow_ms with resync, include order in orders, and keep "
        "each value in the range that group(7) gives",
    ("gsock_query", errno.ENOBUFS):
        "too many outstanding queries (64 per socket, 256 multicast per node and "
        "group): wait for replies, or set timeout=",
    ("gsock_reply", errno.EINVAL):
        "the last record read is not a query: reply before reading the next record",
}


def _call(function: Any, *args: Any) -> int:
    """Call a library function, retry on EINTR, and raise OSError on failure."""
    ret = -errno.EINTR
    while ret == -errno.EINTR:
        ret = function(*args)
    if ret < 0:
        text = _TEXTS.get((function.__name__, -ret)) or _TEXTS.get(-ret)
        raise OSError(-ret, text or os.strerror(-ret))
    return ret


def _bytes(data: _Data) -> bytes:
    """Convert a payload to bytes. ctypes would pass a str as wide characters."""
    if isinstance(data, str):
        raise TypeError("data must be bytes-like, not str: use data.encode()")
    return data if isinstance(data, bytes) else bytes(memoryview(data))


def _view_id(view: _ViewId) -> ViewId:
    return ViewId(view.epoch, view.seq)


def _member(entry: Union[_Address, _Member]) -> Member:
    return Member(entry.node, entry.port, entry.inc)


def _entries(members: Collection[Member]) -> Any:
    """Convert members into an array for gsock_send_subset()."""
    if not 0 < len(members) <= _TO_MAX:
        raise ValueError(f"{len(members)} receivers: not 1 to {_TO_MAX}")
    for member in members:
        if not isinstance(member, Member):
            raise TypeError(f"a receiver is not a Member: {member!r}")
    return (_Member * len(members))(
        *(_Member(node=m.node, port=m.port, inc=m.inc) for m in members)
    )


# ---- sockets ----


class Group:
    """The socket of a member or client; see join() and connect()."""

    def __init__(
        self,
        name: str,
        events: bool,
        loopback: bool,
        props: Props,
        label: str = "",
        client: bool = False,
        state: Optional[Xfer] = None,
    ):
        self._fd = -1
        self._query_id = 0
        self._waits: Dict[bool, Any] = {}
        if state not in (None, Xfer.RECEIVE, Xfer.DONATE):
            raise ValueError(f"state must be Xfer.RECEIVE or Xfer.DONATE: {state!r}")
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
        if state:
            option = _State(state)
            size = ctypes.sizeof(option)
            _call(_setsockopt, self._fd, _SOL_GROUP, _STATE, byref(option), size)
        _call(_connect if client else _join, self._fd, name.encode())

    def fileno(self) -> int:
        """Return the descriptor for poll and select, or -1 once closed."""
        return self._fd

    def leave(self) -> None:
        """Leave the group. Queued records can still be read."""
        _call(_leave, self._fd)

    def close(self) -> None:
        """Close the socket, which leaves the group."""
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
            bool(props.slow_policy), props.state_bytes, props.max_recipients,
        )

    @property
    def owner(self) -> Owner:
        """The group's owner and permissions."""
        owner = _Owner()
        _call(_get_owner, self._fd, byref(owner))
        return Owner(owner.uid, owner.gid, owner.mode)

    def identity(self, member: Member) -> Identity:
        """Return the identity of a member of the last view, even if it has left."""
        entry = _Member(node=member.node, port=member.port, inc=member.inc)
        address, ident = _Address(), _Identity()
        _call(_member_addr, self._fd, byref(entry), byref(address))
        _call(_get_identity, self._fd, byref(address), byref(ident))
        label, host = ident.label.decode(), ident.host.decode()
        return Identity(label, ident.pid, ident.uid, ident.gid, host)

    @property
    def nodes(self) -> Nodes:
        """The node view at the position up to which the socket has been read."""
        view, entries = _Nodes(), (_Node * 64)()
        n = _call(_get_nodes, self._fd, byref(view), entries, 64)
        ids = tuple(entries[i].node for i in range(n))
        return Nodes(view.epoch, ids, view.partition == _MAJORITY)

    # ---- sending ----

    def _transmit(self, function: Any, *args: Any) -> None:
        """Call a function that sends, and add the size limits to EMSGSIZE."""
        try:
            _call(function, self._fd, *args)
        except OSError as error:
            if error.errno != errno.EMSGSIZE:
                raise
            limit = self.props.msg_max or _MSG_MAX
            text = f"the message is too long: send at most {limit} bytes"
            if limit > _LOSSY_MAX:
                text += f" ({_LOSSY_MAX} with Order.LOSSY)"
            if function is _send_subset:
                text += f", and {_MSG_MAX} in total to the receivers on one node"
            raise OSError(errno.EMSGSIZE, text) from None

    def send(
        self,
        data: _Data,
        *,
        to: Union[Member, Collection[Member], None] = None,
        view: Optional[ViewId] = None,
        order: Optional[Order] = None,
        wait: bool = True,
    ) -> None:
        """Multicast a message to all members, including this member.

        to: send only to this member, or to a collection of up to 64 members (to all
        of them or to none). view: send only if this is still the current view, and
        raise ESTALE otherwise. order: override the group's default order. wait: if
        False, raise BlockingIOError instead of blocking on flow control.
        """
        data = _bytes(data)
        if order is not None and not isinstance(order, int):
            raise TypeError(f"order must be an Order, such as Order.SAFE: {order!r}")
        order_arg = -1 if order is None else int(order)
        rest = (data, len(data), order_arg, 0 if wait else _MSG_DONTWAIT)
        if to is not None and view:
            raise ValueError("a message has either a receiver or a view")
        if isinstance(to, Member):
            entry = _Member(node=to.node, port=to.port, inc=to.inc)
            address = _Address()
            _call(_member_addr, self._fd, byref(entry), byref(address))
            self._transmit(_send_to, byref(address), *rest)
        elif to is not None:
            self._transmit(_send_subset, _entries(to), len(to), *rest)
        elif view:
            self._transmit(_send_in_view, byref(_ViewId(*view)), *rest)
        else:
            self._transmit(_send, *rest)

    async def asend(
        self,
        data: _Data,
        *,
        to: Union[Member, Collection[Member], None] = None,
        view: Optional[ViewId] = None,
        order: Optional[Order] = None,
    ) -> None:
        """Send like send(), but let other tasks run while waiting."""
        while True:
            try:
                self.send(data, to=to, view=view, order=order, wait=False)
                return
            except BlockingIOError:
                await self._ready(True)

    # ---- queries and replies ----

    def query(
        self,
        data: _Data,
        *,
        to: Optional[Member] = None,
        any: bool = False,
        replies: int = 0,
        timeout: Optional[float] = None,
    ) -> int:
        """Send a query to all other members, and return its id.

        Replies arrive as messages with Message.reply set. to: query only this member.
        any: query one member that has flow control credit. replies: the number of
        replies to collect; 0 means one from each member. timeout: in seconds.

        Unless it joined with loopback=False, a member also reads its own query to all
        members. It need not reply to that query.
        """
        data = _bytes(data)
        self._query_id = self._query_id % 0xFFFFFFFF + 1
        query = _Query(self._query_id, replies, int((timeout or 0) * 1000))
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
        self._transmit(_query, address, byref(query), data, len(data), 0)
        return self._query_id

    def reply(self, data: Optional[_Data]) -> None:
        """Reply to a query, or decline it if data is None.

        The query must be the last record that was read from this Group.
        """
        data = None if data is None else _bytes(data)
        self._transmit(_reply, self._rx, data, len(data or b""), 0)

    # ---- receiving ----

    def recv(self, wait: bool = True) -> Optional[Record]:
        """Receive the next message or event.

        Return None if this member has left and its queue is empty. If wait is False,
        raise BlockingIOError instead of blocking.
        """
        kind = _call(_recv, self._fd, self._rx, 0 if wait else _MSG_DONTWAIT)
        if kind == _MESSAGE:
            return self._message()
        if kind == _EVENT:
            return self._event()
        return None

    async def arecv(self) -> Optional[Record]:
        """Receive like recv(), but let other tasks run while waiting."""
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
        # Only a negative reply from the kernel has no metadata.
        info = _rx_info(self._rx)
        info = info.contents if info else _Info()
        reply = _rx_reply(self._rx)
        return Message(
            ctypes.string_at(data, size.value),
            _member(_rx_sender(self._rx).contents),
            _view_id(info.view),
            info.position,
            Order(info.order),
            bool(info.flags & _GAP),
            _rx_query_id(self._rx),
            Reply(
                reply.contents.id,
                Reason(reply.contents.reason),
                reply.contents.remaining,
            )
            if reply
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
            return Resumed(view, ResumeKind(event.resumed))
        if event.type == _EV_NODES:
            n = c_uint()
            entries = _rx_nodes(self._rx, byref(n))
            ids = tuple(entries[i].node for i in range(n.value))
            return Nodes(view.epoch, ids, event.reason == _MAJORITY)
        if event.type == _EV_STATE:
            return State(StateKind(event.state), self)
        return Evicted(view, Reason(event.reason))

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
            Left(_member(e), Reason(e.reason), e.signal)
            for e in (entries[i] for i in range(n.value))
        )
        # The rank is also 0 in the final view, which lacks this member.
        me = members[rank] if rank < len(members) else None
        if me and me[:2] != self.me[:2]:
            me = None
        return View(view, members, joined, left, me, merged)

    # ---- asyncio ----

    async def _ready(self, write: bool) -> None:
        """Wait until the socket is writable or readable.

        Tasks that wait for the same direction share a future, because an event loop
        has only one callback for each descriptor and direction.
        """
        # Imported lazily: the import is slow, and most programs do not need it.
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
    state: Optional[Xfer] = None,
    timeout: Optional[float] = None,
) -> Group:
    """Join a group, and return when the socket is a member.

    name: 1 to 63 printable ASCII characters, without spaces or "/".

    events: receive views and other events as well as messages. loopback: receive
    this member's own messages. props: the properties that the group must have.
    label: a name for this member, up to 31 characters without spaces; see
    Group.identity(). timeout: seconds after which TimeoutError is raised; with 0,
    return immediately, and the first view signals that the join is complete.

    state: Xfer.DONATE to receive the group's state and donate it to later members,
    or Xfer.RECEIVE only to receive it. A State event then precedes all multicasts.
    """
    group = Group(name, events, loopback, props, label, state=state)
    if timeout != 0:
        timeout_ms = -1 if timeout is None else int(timeout * 1000)
        try:
            _call(_join_wait, group.fileno(), timeout_ms)
        except BaseException:
            group.close()
            raise
    return group


def connect(name: str, *, events: bool = False) -> Group:
    """Connect to a group as a client, which can send messages and queries.

    A client receives only unicasts. events: also receive Suspended and Resumed.
    """
    return Group(name, events, True, Props(), client=True)
