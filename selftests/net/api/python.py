# SPDX-License-Identifier: GPL-2.0
"""Test the Python binding through its public interface. Prints TAP."""
import asyncio
import errno
import inspect
import io
import json
import os
import signal
import sys
import textwrap
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stdout

import gsock


def view_of(group, n):
    """Read up to a view with n members, and return that view."""
    for record in group:
        if isinstance(record, gsock.View) and len(record.members) == n:
            return record


def refused(code, call, *args, **kwargs):
    """Check that call() raises OSError with this errno."""
    try:
        call(*args, **kwargs)
    except OSError as error:
        assert error.errno == code, error
        return error
    raise AssertionError("no error was raised")


def test_message_has_sender_view_and_position():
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


def test_view_lists_joined_and_left_members():
    with gsock.join("py") as a:
        view_of(a, 1)
        b = gsock.join("py")
        view = view_of(a, 2)
        assert view.joined == (b.me,) and view.left == ()
        assert view.members == (a.me, b.me) and view.me == a.me
        left = gsock.Left(b.me, gsock.Reason.LEAVE, 0)
        b.close()
        assert b.fileno() == -1
        assert view_of(a, 1).left == (left,)


def test_view_reports_the_fatal_signal():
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
        assert (left.reason, left.signal) == (gsock.Reason.KILLED, signal.SIGKILL)


def test_member_has_an_identity():
    with gsock.join("py", label="py-1") as a, gsock.join("py") as b:
        view_of(a, 2)
        ident = a.identity(a.me)
        assert ident[:4] == ("py-1", os.getpid(), os.geteuid(), os.getegid())
        assert a.identity(b.me) == ident._replace(label="")
        refused(errno.EHOSTUNREACH, a.identity, a.me._replace(port=999999))
        assert len(a.nodes.nodes) == 1 and a.nodes.majority
    refused(errno.EINVAL, gsock.join, "py", label="two words")


def test_mode_applies_only_to_a_new_group():
    umask = os.umask(0o022)
    with gsock.join("py", props=gsock.Props(mode=0o660)) as a:
        os.umask(umask)
        assert a.owner == (os.geteuid(), os.getegid(), 0o640)
        with gsock.join("py", props=gsock.Props(mode=0o600)) as b:
            assert b.owner == a.owner


def test_queries_and_replies():
    with gsock.join("py") as a, gsock.join("py") as b:
        view_of(a, 2)
        view_of(b, 2)
        with gsock.connect("py") as client:
            query_id = client.query(b"how many?")
            for member, reply in ((a, b"one"), (b, None)):
                query = next(member)
                assert query.data == b"how many?" and query.query_id
                member.reply(reply)
            got = {next(client), next(client)}
            assert {(m.data, m.reply.reason) for m in got} == {
                (b"one", gsock.Reason.NONE),
                (b"", gsock.Reason.DECLINED),
            }
            assert {m.reply.id for m in got} == {query_id}
            assert {m.reply.remaining for m in got} == {0, 1}
        a.query(b"anybody?", any=True)
        assert next(b).query_id
        b.close()
        view_of(a, 1)
        assert next(a).reply.reason == gsock.Reason.LEAVE
    refused(errno.ECONNREFUSED, gsock.connect, "py")


def test_unicast_and_send_in_view():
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


def raises(kind, call, *args, **kwargs):
    """Check that call() raises this type of exception, and return its text."""
    try:
        call(*args, **kwargs)
    except kind as error:
        return str(error)
    raise AssertionError("no error was raised")


def test_queries_and_replies_convert_data_like_send():
    with gsock.join("py-data", events=False) as member:
        with gsock.connect("py-data") as client:
            for call in (client.query, client.send):
                assert "encode" in raises(TypeError, call, "hello")
                raises(TypeError, call, 5)
            # len() of the last counts items, not bytes.
            for data in (bytearray(), memoryview(b"ab"), memoryview(b"abcd").cast("H")):
                client.query(data)
                assert next(member).data == bytes(data)
                assert "encode" in raises(TypeError, member.reply, "world")
                member.reply(data)
                got = next(client)
                assert (got.data, got.reply.reason) == (bytes(data), gsock.Reason.NONE)


def test_docstring_example_queries_and_replies():
    serve, ask = (textwrap.dedent(p) for p in gsock.__doc__.split("\n\n")[6:9:2])
    with ThreadPoolExecutor() as pool, gsock.join("chat") as group:
        server = pool.submit(exec, serve, dict(gsock=gsock, group=group))
        try:
            with redirect_stdout(io.StringIO()) as out:
                exec(ask, dict(gsock=gsock))
            assert out.getvalue() == f"{group.me} NONE b'HELLO'\n", out.getvalue()
        finally:
            group.leave()
        server.result(10)


def test_constants_print_as_names():
    kind = gsock.StateKind.DONOR
    assert f"{kind!s} {kind} {kind:6}|{kind:d}" == "DONOR DONOR DONOR |4"
    assert str(gsock.Xfer.DONATE) == "DONATE" and str(gsock.Order(99)) == "UNKNOWN"


def test_send_to_subset():
    with gsock.join("py") as a, gsock.join("py") as b, gsock.join("py") as c:
        for group in (a, b, c):
            members = view_of(group, 3).members
        a.send(b"some", to=[b.me, c.me])
        asyncio.run(a.asend(b"set", to=set(members) - {b.me}))
        a.send(b"all")
        got = [[next(g).data for _ in range(n)] for g, n in ((a, 2), (b, 2), (c, 3))]
        # Subset messages are not ordered relative to multicasts.
        assert [sorted(g) for g in got] == [
            [b"all", b"set"],
            [b"all", b"some"],
            [b"all", b"set", b"some"],
        ], got
        # An empty list must not be treated as a multicast.
        assert "0 receivers" in raises(ValueError, a.send, b"", to=[])
        assert "65" in raises(ValueError, a.send, b"", to=[b.me] * 65)
        assert "not a Member" in raises(TypeError, a.send, b"", to=[b.me, 7])
        error = refused(errno.EMSGSIZE, a.send, bytes(600000), to=[b.me, c.me])
        assert "one node" in str(error)
        a.send(b"twice", to=[b.me] * 64)
        c.close()
        view_of(a, 2)
        refused(errno.EHOSTUNREACH, a.send, b"late", to=members)
        a.send(b"end", to=[b.me])
        assert next(b).data == b"twice"
        view_of(b, 2)
        assert next(b).data == b"end"


def state_of(group, kind):
    """Read up to the next State, which must be of this kind, and return it."""
    state = next(r for r in group if isinstance(r, gsock.State))
    assert state.kind == kind, state
    return state


def donate(group, data, fail=False):
    with state_of(group, gsock.StateKind.DONOR).open() as file:
        file.write(data)
        if fail:
            raise KeyError("the donor fails")


def receive(group, size=-1):
    with state_of(group, gsock.StateKind.RECIPIENT).open() as file:
        return file.read(size)


def test_state_transfer_to_new_member():
    # Larger than the socket buffers.
    table = bytes(range(256)) * 8000
    with gsock.join("py", state=gsock.Xfer.DONATE) as a, ThreadPoolExecutor() as pool:
        none = state_of(a, gsock.StateKind.NONE)
        raises(ValueError, none.open().__enter__)
        a.send(b"before")
        with gsock.join("py", events=False, state=gsock.Xfer.RECEIVE) as b:
            donor = pool.submit(donate, a, table)
            assert receive(b) == table
            donor.result(10)
            a.send(b"after")
            assert next(b).data == b"after"


def test_partial_snapshot_is_an_error():
    with gsock.join("py", state=gsock.Xfer.DONATE) as a, ThreadPoolExecutor() as pool:
        state_of(a, gsock.StateKind.NONE)
        with gsock.join("py", state=gsock.Xfer.DONATE) as b:
            # The error is raised even if the recipient stops reading early.
            for size in (-1, 2):
                donor = pool.submit(donate, a, b"half", fail=True)
                refused(errno.ECONNRESET, receive, b, size)
                assert isinstance(donor.exception(10), KeyError)
            donor = pool.submit(donate, a, b"whole")
            assert receive(b, 2) == b"wh"
            donor.result(10)
            # The second member now has the state and can donate it.
            a.close()
            with gsock.join("py", state=gsock.Xfer.RECEIVE) as c:
                donor = pool.submit(donate, b, b"")
                assert receive(c) == b""
                donor.result(10)


def as_documented(group, kind, table):
    """Run the docstring example of State on the next State; return the table."""
    example = textwrap.dedent(inspect.getdoc(gsock.State).split("\n\n")[2])
    names = dict(gsock=gsock, json=json, record=state_of(group, kind), table=table)
    exec(example, names)
    return names["table"]


def test_docstring_example_transfers_the_table():
    with gsock.join("py", state=gsock.Xfer.DONATE) as a, ThreadPoolExecutor() as pool:
        table = as_documented(a, gsock.StateKind.NONE, {"x": 1})
        with gsock.join("py", state=gsock.Xfer.DONATE) as b:
            donor = pool.submit(as_documented, a, gsock.StateKind.DONOR, table)
            assert as_documented(b, gsock.StateKind.RECIPIENT, {}) == {"x": 1}
            donor.result(10)


def test_state_takes_only_a_role():
    assert "True" in raises(ValueError, gsock.join, "py", state=True)
    for kind in gsock.StateKind:
        assert "Xfer" in raises(ValueError, gsock.join, "py", state=kind)


def test_errors_raise_oserror():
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


def test_errors_name_the_cause():
    def says(text, *args, **kwargs):
        error = refused(*args, **kwargs)
        assert text in error.strerror, error

    for call in (gsock.join, gsock.connect):
        says("'/'", errno.EINVAL, call, "/app/kv")
        says("spaces", errno.EINVAL, call, "my g")
        says("63", errno.ENAMETOOLONG, call, "a" * 64)
    says("no members", errno.ECONNREFUSED, gsock.connect, "py-none")
    says("label", errno.EINVAL, gsock.join, "py", label="web 1")
    says("31", errno.ENAMETOOLONG, gsock.join, "py", label="a" * 32)
    says("slow_ms", errno.EINVAL, gsock.join, "py", props=gsock.Props(resync=True))
    with gsock.join("py-errors", props=gsock.Props(msg_max=2000)) as group:
        says("not a query", errno.EINVAL, group.reply, b"")
        says("1024", errno.EMSGSIZE, group.send, bytes(1025), order=gsock.Order.LOSSY)
        assert "Order.SAFE" in raises(TypeError, group.send, b"", order="safe")
        with gsock.connect("py-errors") as client:
            for call in (group.send, group.query, client.send):
                says("2000", errno.EMSGSIZE, call, bytes(2001))
            for _ in range(64):
                client.query(b"")
            says("64", errno.ENOBUFS, client.query, b"")


def test_iteration_ends_after_the_final_view():
    with gsock.join("py") as group:
        group.send(b"last")
        group.leave()
        records = list(group)
        assert records[1].data == b"last"
        assert records[-1].left[0].reason == gsock.Reason.LEAVE
        assert records[-1].me is None
        refused(errno.EPIPE, group.send, b"late")


async def echo(group):
    """Echo messages in upper case, until an empty message arrives."""
    async for record in group:
        if not isinstance(record, gsock.Message) or record.sender == group.me:
            continue
        if not record.data:
            return "ended"
        await group.asend(record.data.upper(), to=record.sender)


async def exchange():
    with gsock.join("py", timeout=0) as a, gsock.join("py", timeout=0) as b:
        task = asyncio.ensure_future(echo(b))
        while len((await a.arecv()).members) < 2:
            pass
        # Several tasks may wait for credit at the same time.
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


def test_asyncio_tasks_exchange_messages():
    asyncio.run(asyncio.wait_for(exchange(), 60))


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
