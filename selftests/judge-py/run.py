# SPDX-License-Identifier: GPL-2.0
"""A run as its members saw it: the objects that the checks look at.

Two members have no common clock. The events of a member have ticks (1, 2, 3
... of that member alone). Between members only one thing is known: a message
was sent before it was delivered.
"""

from __future__ import annotations

from finding import Place

ViewId = tuple[int, int]
Address = tuple[int, int, int]

ORDERS = ("none", "fifo", "causal", "total", "safe")
NONE, FIFO, CAUSAL, TOTAL, SAFE = range(5)

NEVER = 1 << 62
"""A tick after every other: that of an answer which did not come."""


def view_text(view: ViewId | None) -> str:
    """The id of a view as histories write it."""
    return f"{view[0]}.{view[1]}" if view else "(no view)"


def address_text(address: Address) -> str:
    """An address as histories write it."""
    return f"{address[0]}:{address[1]:x}:{address[2]}"


class Message:
    """One send, its answer and its deliveries.

    stamp is the view that the sender's kernel gave it, from its answer or from
    a delivery; low and high are limits for the stamp that follow from the
    sends around it (stamps.py).
    """

    __slots__ = ("id", "sender", "order", "length", "to", "line", "asked",
                 "answered", "sent", "refused", "told", "stamp", "seen",
                 "low", "high", "deliveries")

    def __init__(self, ident: str, sender: Member, order: int, length: int,
                 to: Address | None, line: int) -> None:
        self.id = ident
        self.sender = sender
        self.order = order
        self.length = length
        self.to = to
        self.line = line
        self.asked = sender.tick
        self.answered = NEVER
        self.sent = False
        self.refused: str | None = None
        self.told: ViewId | None = None
        self.stamp: ViewId | None = None
        self.seen = sender.view
        self.low: ViewId = sender.view or (0, 0)
        self.high: ViewId | None = None
        self.deliveries: list[Delivery] = []


class Delivery:
    """One message read by one member."""

    __slots__ = ("member", "id", "message", "segment", "barred", "source",
                 "view", "order", "length", "intact", "to_one", "group",
                 "lamport", "line", "tick")

    def __init__(self, member: Member, ident: str, line: int) -> None:
        self.member = member
        self.id = ident
        self.line = line
        self.tick = member.tick
        self.segment: Segment | None = member.segment
        # Why the member should get nothing now: suspended, left or evicted.
        self.barred = member.barred
        self.message: Message | None = None
        self.source: Address = (0, 0, 0)
        self.view: ViewId = (0, 0)
        self.order = NONE
        self.length = 0
        self.intact = True
        self.to_one = False
        self.group = ""
        # Its Lamport stamp; 0: not told.
        self.lamport = 0


class Segment:
    """A member's time in one view: from its event to the next view's.

    Its end decides whether the agreement properties hold for it. next is set
    if the member went on to another view without a suspension; stays is set if
    it was still in at the end of the run. With neither it has crashed or left,
    or was suspended or evicted.
    """

    __slots__ = ("member", "view", "members", "self", "line", "barred",
                 "suspended", "next", "stays", "deliveries", "ids", "joined",
                 "left")

    def __init__(self, member: Member, view: ViewId,
                 members: tuple[Address, ...], own: Address,
                 line: int) -> None:
        self.member = member
        self.view = view
        self.members = members
        self.self = own
        self.line = line
        self.barred = member.barred
        self.suspended = False
        self.next: Segment | None = None
        self.stays = False
        # Members that joined and left, as the program was told; None: not
        # known.
        self.joined: tuple[Address, ...] | None = None
        self.left: tuple[Address, ...] | None = None
        # Messages to all, in the order read, and their ids.
        self.deliveries: list[Delivery] = []
        self.ids: set[str] = set()

    def goes_on(self) -> bool:
        """Says whether the member went on from this view, or was in it at the
        end."""
        return self.next is not None or self.stays


class Member:
    """One socket in one group."""

    __slots__ = ("name", "group", "line", "tick", "segment", "barred",
                 "suspensions", "closed", "segments", "sends", "deliveries",
                 "addresses", "by_view")

    def __init__(self, name: str, group: str, line: int) -> None:
        self.name = name
        self.group = group
        self.line = line
        self.tick = 0
        self.segment: Segment | None = None
        self.barred: str | None = None
        self.suspensions: list[int] = []
        # crash or end, after which no line may follow.
        self.closed: str | None = None
        self.segments: list[Segment] = []
        self.sends: list[Message] = []
        self.deliveries: list[Delivery] = []
        self.addresses: set[Address] = set()
        self.by_view: dict[ViewId, list[Message]] | None = None

    @property
    def view(self) -> ViewId | None:
        """The view whose event the program has read last."""
        return self.segment.view if self.segment else None

    def correct(self) -> bool:
        """Says whether it is in at the end of the run, and not suspended."""
        return self.closed == "end" and self.barred is None

    def sent_in(self, view: ViewId) -> list[Message]:
        """Its accepted messages with that stamp; stamps have to be settled
        before."""
        if self.by_view is None:
            self.by_view = {}
            for message in self.sends:
                if message.sent and message.stamp is not None:
                    self.by_view.setdefault(message.stamp, []).append(message)
        return self.by_view.get(view, [])

    def suspended_since(self, tick: int) -> bool:
        """Says whether it was told of a suspension after that tick."""
        return bool(self.suspensions) and self.suspensions[-1] > tick


class NodeView:
    """One node's installation of a node view; at is when, if that is told.

    free: it needed no quorum, as the policy of the nodes allows.
    """

    __slots__ = ("node", "inc", "epoch", "before", "nodes", "at", "free",
                 "line")

    def __init__(self, node: int, inc: int, epoch: int, before: int,
                 nodes: tuple[tuple[int, int], ...], at: int | None,
                 line: int) -> None:
        self.node = node
        self.inc = inc
        self.epoch = epoch
        self.before = before
        self.nodes = nodes
        self.at = at
        self.free = False
        self.line = line

    def what(self) -> tuple[object, ...]:
        """All that the line says."""
        return (self.node, self.inc, self.epoch, self.before, self.nodes)


def in_order(views: list[NodeView]) -> list[NodeView]:
    """Sorts node views into the order in which nodes installed them.

    The order of their lines says nothing, since several programs may watch one
    node. If all lines have a time they are sorted by that. Else they are
    sorted by number, and lines that say the same count once.
    """
    if all(view.at is not None for view in views):
        return sorted(views, key=lambda view: (view.at or 0, view.line))
    once: dict[tuple[object, ...], NodeView] = {}
    for view in views:
        once.setdefault(view.what(), view)
    return sorted(once.values(), key=lambda view: (view.epoch, view.line))


class Run:
    """Everything that a history says."""

    def __init__(self) -> None:
        self.place = Place()
        self.lines = 0
        self.members: dict[str, Member] = {}
        self.messages: dict[str, Message] = {}
        self.node_views: list[NodeView] = []
        # By group and view: member, the sum of its state, and the line.
        self.states: dict[tuple[str, ViewId], list[tuple[Member, int, int]]] = {}
        self.donors: list[tuple[Member, ViewId, int]] = []

    def has_quorums(self) -> bool:
        """Says whether node views need a quorum, so that there is one
        chain."""
        return not any(view.free for view in self.node_views)

    def views(self) -> set[tuple[str, ViewId]]:
        """All group views that a member installed."""
        return {(member.group, segment.view)
                for member in self.members.values()
                for segment in member.segments}
