# SPDX-License-Identifier: GPL-2.0
"""Tests gsock.py as a program uses it. Prints TAP."""
import asyncio
import errno
import inspect
import json
import os
import signal
import sys
import textwrap
import traceback
from concurrent.futures import ThreadPoolExecutor

import gsock


def view_of(group, n):
    """Reads up to a view of so many members."""
    for record in group:
        if isinstance(record, gsock.View) and len(record.members) == n:
            return record


def refused(number, call, *args, **how):
    """Checks that a call raises OSError with this number."""
    try:
        call(*args, **how)
    except OSError as error:
        assert error.errno == number, error
        return error
    raise AssertionError("no error was raised")


def test_message_has_its_sender_and_place():
    with gsock.join("py", timeout=10) as group:
        view = view_of(group, 1)
        assert view.me == group.me == view.members[0] == view.joined[0]
        group.send(b"one", order=gsock.Order.SAFE)
        group.send(bytearray())
        one, two = next(group), next(group)
        assert one.data == b"one" and one.order == gsock.Order.SAFE
        assert one.sender == group.me and one.view == view.id
        assert one.position == 1 and not one.gap
        assert two.data == b"" and two.order == gsock.Order.TOTAL


def test_view_says_who_joined_and_left():
    with gsock.join("py") as a:
        view_of(a, 1)
        b = gsock.join("py")
        view = view_of(a, 2)
        assert view.joined == (b.me,) and view.left == ()
        assert view.members == (a.me, b.me) and view.me == a.me
        left = gsock.Left(b.me, gsock.Why.LEAVE, 0)
        b.close()
        assert b.fileno() == -1
        assert view_of(a, 1).left == (left,)


def test_killed_process_is_named():
    # Members of earlier tests may still be in the first view of "py".
    with gsock.join("py-killed") as group:
        child = os.fork()
        if not child:
            with gsock.join("py-killed"):
                signal.pause()
        view_of(group, 2)
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)
        (left,) = view_of(group, 1).left
        assert (left.why, left.signal) == (gsock.Why.KILLED, signal.SIGKILL)


def test_member_has_an_identity():
    with gsock.join("py", label="py-1") as a, gsock.join("py") as b:
        view_of(a, 2)
        who = a.identity(a.me)
        assert who[:4] == ("py-1", os.getpid(), os.geteuid(), os.getegid())
        assert a.identity(b.me) == who._replace(label="")
        refused(errno.EHOSTUNREACH, a.identity, a.me._replace(port=999999))
        assert len(a.nodes.nodes) == 1 and a.nodes.majority
    refused(errno.EINVAL, gsock.join, "py", label="two words")


def test_mode_counts_for_a_new_group():
    umask = os.umask(0o022)
    with gsock.join("py", props=gsock.Props(mode=0o660)) as a:
        os.umask(umask)
        assert a.owner == (os.geteuid(), os.getegid(), 0o640)
        with gsock.join("py", props=gsock.Props(mode=0o600)) as b:
            assert b.owner == a.owner


def test_members_answer_a_client():
    with gsock.join("py") as a, gsock.join("py") as b:
        view_of(a, 2)
        view_of(b, 2)
        with gsock.connect("py") as client:
            number = client.ask(b"how many?")
            for member, answer in ((a, b"one"), (b, None)):
                question = next(member)
                assert question.data == b"how many?" and question.question
                member.answer(answer)
            got = {next(client), next(client)}
            assert {(m.data, m.answer.why) for m in got} == {
                (b"one", gsock.Why.NONE),
                (b"", gsock.Why.DECLINED),
            }
            assert {m.answer.question for m in got} == {number}
            assert {m.answer.left for m in got} == {0, 1}
        a.ask(b"anybody?", any=True)
        assert next(b).question
        b.close()
        view_of(a, 1)
        assert next(a).answer.why == gsock.Why.LEAVE
    refused(errno.ECONNREFUSED, gsock.connect, "py")


def test_message_goes_to_one_member_or_in_one_view():
    with gsock.join("py") as a, gsock.join("py", events=False) as b:
        view = view_of(a, 2)
        a.send(b"private", to=b.me)
        a.send(b"public", view=view.id)
        got = next(b)
        assert (got.data, got.position) == (b"private", 0)
        assert next(b).data == next(a).data == b"public"
        b.close()
        view_of(a, 1)
        refused(errno.ESTALE, a.send, b"late", view=view.id)
        refused(errno.EHOSTUNREACH, a.send, b"late", to=view.members[1])


def raises(kind, call, *args, **how):
    """Checks that a call raises an error of this kind."""
    try:
        call(*args, **how)
    except kind as error:
        return str(error)
    raise AssertionError("no error was raised")


def test_message_goes_to_some_members():
    with gsock.join("py") as a, gsock.join("py") as b, gsock.join("py") as c:
        for group in (a, b, c):
            members = view_of(group, 3).members
        a.send(b"some", to=[b.me, c.me])
        asyncio.run(a.asend(b"set", to=set(members) - {b.me}))
        a.send(b"all")
        got = [[next(g).data for _ in range(n)] for g, n in ((a, 2), (b, 2), (c, 3))]
        # There is no order between messages to some and to all.
        assert [sorted(g) for g in got] == [
            [b"all", b"set"],
            [b"all", b"some"],
            [b"all", b"set", b"some"],
        ], got
        # An empty list must not mean all.
        assert "0 receivers" in raises(ValueError, a.send, b"", to=[])
        assert "65" in raises(ValueError, a.send, b"", to=[b.me] * 65)
        assert "not a Member" in raises(TypeError, a.send, b"", to=[b.me, 7])
        a.send(b"twice", to=[b.me] * 64)
        c.close()
        view_of(a, 2)
        refused(errno.EHOSTUNREACH, a.send, b"late", to=members)
        a.send(b"end", to=[b.me])
        assert next(b).data == b"twice"
        view_of(b, 2)
        assert next(b).data == b"end"


def state_of(group, what):
    """Reads up to the next State, which must say this."""
    state = next(r for r in group if isinstance(r, gsock.State))
    assert state.what == what, state
    return state


def give(group, data, fail=False):
    with state_of(group, gsock.What.GIVE).open() as file:
        file.write(data)
        if fail:
            raise KeyError("the giver fails")


def take(group, size=-1):
    with state_of(group, gsock.What.TAKE).open() as file:
        return file.read(size)


def test_new_member_takes_the_state():
    # More than the buffers of a socket have room for.
    table = bytes(range(256)) * 8000
    with gsock.join("py", state=gsock.What.GIVE) as a, ThreadPoolExecutor() as pool:
        none = state_of(a, gsock.What.NONE)
        raises(ValueError, none.open().__enter__)
        a.send(b"before")
        with gsock.join("py", events=False, state=gsock.What.TAKE) as b:
            giver = pool.submit(give, a, table)
            assert take(b) == table
            giver.result(10)
            a.send(b"after")
            assert next(b).data == b"after"


def test_half_a_state_is_an_error():
    with gsock.join("py", state=gsock.What.GIVE) as a, ThreadPoolExecutor() as pool:
        state_of(a, gsock.What.NONE)
        with gsock.join("py", state=gsock.What.GIVE) as b:
            # Also if the taker has read all that it wants.
            for size in (-1, 2):
                giver = pool.submit(give, a, b"half", fail=True)
                refused(errno.ECONNRESET, take, b, size)
                assert isinstance(giver.exception(10), KeyError)
            giver = pool.submit(give, a, b"whole")
            assert take(b, 2) == b"wh"
            giver.result(10)
            # Now the second member has it, and can give it.
            a.close()
            with gsock.join("py", state=gsock.What.TAKE) as c:
                giver = pool.submit(give, b, b"")
                assert take(c) == b""
                giver.result(10)


def as_documented(group, what, table):
    """Runs the example of State on the next State. Returns the table after it."""
    example = textwrap.dedent(inspect.getdoc(gsock.State).split("\n\n")[2])
    names = dict(gsock=gsock, json=json, record=state_of(group, what), table=table)
    exec(example, names)
    return names["table"]


def test_example_of_state_keeps_the_table():
    with gsock.join("py", state=gsock.What.GIVE) as a, ThreadPoolExecutor() as pool:
        table = as_documented(a, gsock.What.NONE, {"x": 1})
        with gsock.join("py", state=gsock.What.GIVE) as b:
            giver = pool.submit(as_documented, a, gsock.What.GIVE, table)
            assert as_documented(b, gsock.What.TAKE, {}) == {"x": 1}
            giver.result(10)


def test_state_on_disk_is_named():
    kept = (gsock.ViewId(1, 2), 3)
    with gsock.join("py", state=gsock.What.GIVE, kept=kept) as group:
        state_of(group, gsock.What.NONE)
    refused(errno.EINVAL, gsock.join, "py", kept=kept)
    assert "True" in raises(ValueError, gsock.join, "py", state=True)


def test_refusals_are_errors():
    props = gsock.Props(msg_max=10)
    with gsock.join("small", props=props) as group:
        assert group.props.msg_max == 10
        assert group.props.order == gsock.Order.TOTAL
        refused(errno.EMSGSIZE, group.send, b"eleven byte")
        other = gsock.Props(msg_max=20)
        error = refused(errno.EPROTOTYPE, gsock.join, "small", props=other)
        assert "other properties" in str(error)
        view_of(group, 1)
        refused(errno.EAGAIN, group.recv, wait=False)
    refused(errno.EINVAL, gsock.join, "a/b")
    refused(errno.EBADF, group.send, b"closed")


def test_reading_ends_after_the_last_view():
    with gsock.join("py") as group:
        group.send(b"last")
        group.leave()
        records = list(group)
        assert records[1].data == b"last"
        assert records[-1].left[0].why == gsock.Why.LEAVE
        assert records[-1].me is None
        refused(errno.EPIPE, group.send, b"late")


async def echo(group):
    """Sends back what it reads, until a message is empty."""
    async for record in group:
        if not isinstance(record, gsock.Message) or record.sender == group.me:
            continue
        if not record.data:
            return "ended"
        await group.asend(record.data.upper(), to=record.sender)


async def talk():
    with gsock.join("py", timeout=0) as a, gsock.join("py", timeout=0) as b:
        task = asyncio.ensure_future(echo(b))
        while len((await a.arecv()).members) < 2:
            pass
        # Several tasks may wait for room at the same time.
        await asyncio.gather(*(a.asend(b"%d x" % i) for i in range(20)))
        got = set()
        async for record in a:
            if isinstance(record, gsock.Message) and record.sender == b.me:
                got.add(record.data)
            if len(got) == 20:
                break
        assert b"19 X" in got
        await a.asend(b"")
        assert await task == "ended"


def test_tasks_of_asyncio_talk():
    asyncio.run(asyncio.wait_for(talk(), 60))


def main():
    tests = [(k[5:], f) for k, f in globals().items() if k.startswith("test_")]
    failed = 0
    for i, (name, function) in enumerate(tests, 1):
        try:
            function()
            print(f"ok {i} - {name.replace('_', ' ')}")
        except Exception:
            failed = 1
            for line in traceback.format_exc().splitlines():
                print("#", line)
            print(f"not ok {i} - {name.replace('_', ' ')}")
        sys.stdout.flush()
    print(f"1..{len(tests)}")
    return failed


sys.exit(main())
