# SPDX-License-Identifier: GPL-2.0
"""Test the toolkit's Python classes; test_kit_python.sh starts the store "conf"."""
import asyncio
import contextlib
import errno
import gc
import io
import logging
import os
import signal
import subprocess
import sys
import threading
import time

import gsock
from python import arefused, in_asyncio, is_this_process, main, refused

DIR = "/tmp/kit_python"
SCALE = int(os.environ.get("TIMESCALE", 1))
DEADLINE = 20 * SCALE
logging.getLogger("gsock").setLevel(logging.ERROR)


def eventually(test):
    deadline = time.monotonic() + DEADLINE
    while not test():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


def raises(kind, call, *args, **kwargs):
    try:
        call(*args, **kwargs)
    except kind as error:
        return error
    raise AssertionError(f"no {kind.__name__} was raised")


def interrupted(call, *args):
    """Check that Ctrl-C ends a call that blocks."""
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    signal.setitimer(signal.ITIMER_REAL, 0.5 * SCALE)
    raises(KeyboardInterrupt, call, *args)


async def cancelled(awaitable):
    """Check that this blocks, and that it can be cancelled."""
    task = asyncio.ensure_future(awaitable)
    assert not (await asyncio.wait([task], timeout=0.3 * SCALE))[0]
    task.cancel()
    await asyncio.wait([task])
    assert task.cancelled()


def take(names, **options):
    with gsock.lock(names, **options) as held:
        return held.token


def loaded():
    with open("/proc/self/maps") as maps:
        text = maps.read()
    return [name for name in ("toolkit", "store") if "libgsock-" + name in text]


def test_libraries_are_loaded_at_first_use():
    assert loaded() == []
    gsock.KV("conf").close()
    assert loaded() == ["toolkit"]
    assert all(getattr(gsock, name) and name in dir(gsock) for name in gsock.__all__)


def test_lock_excludes_and_tokens_rise():
    with gsock.lock("a") as held:
        assert "a" in refused(errno.EAGAIN, take, "a", timeout=0).strerror
        raises(TimeoutError, held.wait_lost, timeout=0.01)
        interrupted(take, "a")
    assert take("a", timeout=0) > held.token
    refused(errno.EBADF, held.check)
    refused(errno.EINVAL, take, "a", count=0)
    raises(ValueError, take, "a\0b")
    raises(RuntimeError, gsock.lock("a").check)


def test_registers_survive_the_close_of_their_first_server():
    with gsock.RegisterServer("m", quorums="majority") as first:
        refused(errno.ENODATA, first.get, "a", timeout=0.2)
        first.init(1, timeout=DEADLINE)
        with gsock.Registers("m") as client, gsock.RegisterServer("m"):
            raises(FileExistsError, client.init)
            raises(KeyError, client.__getitem__, "a")
            refused(errno.EMSGSIZE, client.put, "a", bytes(901))
            client["a"], first["b"] = b"\0one", b""
            assert "b" in client and "c" not in client
            first.close()
            assert (client["a"], client["b"], client.get("c", 1)) == (b"\0one", b"", 1)


def test_timed_registers_take_their_settings():
    refused(errno.EINVAL, gsock.RegisterServer, "t", quorums="timed", churn=0.95)
    refused(errno.EINVAL, gsock.RegisterServer, "t", miss=0.01)
    with gsock.RegisterServer("t", quorums="timed", miss=1e-6, refresh_ms=1000) as server:
        assert server.get("a", timeout=DEADLINE) is None


def test_shared_counted_and_several_locks():
    with gsock.lock({"b": gsock.LOCK_SHARED, "a": 2}) as held, gsock.lock("a", count=2):
        assert list(held.tokens) == ["b", "a"] and held.token == held.tokens["b"]
        take("b", shared=True, timeout=0)
        refused(errno.EAGAIN, take, ["c", "b"], timeout=0)
        refused(errno.EAGAIN, take, "a", count=2, timeout=0)


@in_asyncio
async def test_election_in_asyncio():
    async def stand(value):
        async with gsock.lock("primary", value=value):
            pass

    async with gsock.LockWatch("primary") as watch:
        assert await watch.arecv() == []
        async with gsock.lock("primary", value="one"):
            await cancelled(stand("gone"))
            second = asyncio.ensure_future(stand("two"))
            async for queue in watch:
                if [(c.value, c.holds) for c in queue] == [("one", True), ("two", False)]:
                    break
            assert queue[0].host == "n2" and is_this_process(queue[0].pid)
        await second


def test_child_does_not_close_the_lock_of_its_parent():
    with gsock.lock("a") as held:
        if not (child := os.fork()):
            try:
                refused(errno.EBADF, held.check)
                held.close()
                os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0
        refused(errno.EAGAIN, take, "a", timeout=0)


def test_child_does_not_keep_the_lock_of_its_dead_parent():
    read, write = os.pipe()
    if not (parent := os.fork()):
        try:
            os.close(write)
            with gsock.lock("orphan"):
                if not os.fork():
                    os.read(read, 1)
                os._exit(0)
        finally:
            os._exit(1)
    try:
        assert os.waitpid(parent, 0)[1] == 0
        take("orphan", timeout=DEADLINE)
    finally:
        os.close(read)
        os.close(write)


def test_second_entry_does_not_release_the_lock():
    with gsock.lock("a") as held:
        raises(RuntimeError, held.__enter__)
        raises(RuntimeError, asyncio.run, held.__aenter__())
        refused(errno.EAGAIN, take, "a", timeout=0)


def test_child_does_not_wait_for_a_thread_of_its_parent():
    def step():
        with kv._loop._lock:
            stepping.set()
            forked.wait()

    stepping, forked = threading.Event(), threading.Event()
    with gsock.KV("conf") as kv:
        threading.Thread(target=step).start()
        stepping.wait()
        if not (child := os.fork()):
            try:
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                signal.alarm(5 * SCALE)
                refused(errno.EBADF, kv.get, "a")
                os._exit(0)
            finally:
                os._exit(1)
        forked.set()
        assert os.waitpid(child, 0)[1] == 0


def next_known(watch):
    """Skip stale lists. One occurs if a time to live ends while the watch awaits a reply."""
    while True:
        instances = watch.recv(timeout=DEADLINE)
        if not watch.stale:
            return instances


def test_services_are_found():
    with gsock.ServiceWatch("web", {"zone": "a"}) as web:
        assert web.recv(timeout=DEADLINE) == []
        with gsock.Service("web", {"zone": "b"}), gsock.Service("web", {"zone": "a", "q": "x=1"}):
            (found,) = web.recv(timeout=DEADLINE)
            assert found.attrs == {"zone": "a", "q": "x=1"} and is_this_process(found.pid)
            raises(TimeoutError, web.recv, timeout=0.1)
        assert web.recv(timeout=DEADLINE) == []
        with gsock.Service("web", {"zone": "a"}, ttl=0.5 * SCALE) as service:
            service.renew()
            assert next_known(web) and not next_known(web)
    raises(ValueError, gsock.Service, "web", {"a": "1\nzone=a"})


def test_store_is_a_mapping():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        kv.update({"/m/b": b"\0\xff", "/m/ä": b""})
        assert kv["/m/b"] == b"\0\xff" and "/m/ä" in kv and kv.get("/m/c", 1) == 1
        assert dict(kv.items()) == {"/m/b": b"\0\xff", "/m/ä": b""} and len(kv) == 2
        del kv[b"/m/b"]
        raises(KeyError, kv.__getitem__, "/m/b")
        raises(KeyError, kv.__delitem__, "/m/b")
        raises(TypeError, kv.put, "/m/b", "text")
        assert list(kv) == ["/m/ä"] and kv.delete("/m/", prefix=True) == 1
    error = refused(errno.ECONNREFUSED, gsock.KV("absent", timeout=0.2).get, "a")
    assert "no replica" in error.strerror and error.filename == "absent"
    interrupted(gsock.KV("absent", timeout=None).get, "a")


def test_writes_can_be_conditional():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        created = kv.put("/v", b"1", if_mod_revision=0)
        changed = kv.put("/v", b"2", if_version=1, if_create_revision=created)
        error = refused(errno.ECANCELED, kv.put, "/v", b"3", if_mod_revision=created)
        assert f"has mod_revision {changed}, not {created}" in error.strerror
        refused(errno.ECANCELED, kv.delete, "/v", if_version=1)
        raises(ValueError, kv.delete, "/v", prefix=True, if_version=2)
        assert kv.item("/v") == gsock.Item("/v", b"2", created, changed, 2, 0)
        assert kv.delete("/v", if_mod_revision=changed) == 1
        assert "no key" in refused(errno.ECANCELED, kv.put, "/v", b"4", if_version=2).strerror
        raises(FileNotFoundError, kv.put, "/v", ignore_value=True)


def test_truth_of_a_store_reads_one_key():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        kv.clear()
        assert not kv
        kv.update({"/b/1": b"", "/b/2": b""})
        kv.count = None
        assert kv
        kv.clear()


def keys_of(result):
    return [item.key for item in result.items]


def test_ranges_of_any_bytes():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        kv.update({"r": b"1", "r\0": b"2", b"r\xff": b"3", "s": b"4"})
        assert keys_of(kv.range("r", "s")) == ["r", "r\0", "r\udcff"]
        assert kv["r\udcff"] == b"3" and kv[b"r\0"] == b"2" and kv.count("r") == 3
        page = kv.range("r\0", limit=2, keys_only=True)
        assert page.more and [item.value for item in page.items] == [b"", b""]
        assert kv.txn(gsock.Op.get("r", prefix=True, limit=1, count=True)).responses[0].count == 3
        raises(ValueError, kv.delete, "r", "")
        raises(TypeError, kv.delete, None, prefix=True)
        assert kv.delete("r\0", "s") == 2 and kv.delete("r", from_key=True) == 2


def test_history_and_compaction():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        first, second = kv.put("/h", b"1"), kv.put("/h", b"2")
        assert kv.txn().revision == second == first + 1
        assert kv.get("/h", revision=first) == b"1" and not kv.item("/h", revision=first - 1)
        refused(errno.ENXIO, kv.list, revision=second + 1)
        kv.compact(second)
        refused(errno.ERANGE, kv.get, "/h", revision=first)
        refused(errno.ERANGE, kv.watch, "/h", revision=first)
        assert kv.token() < kv.token()


def test_unread_watch_pauses_and_never_skips():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        early, late, idle = kv.watch("/p"), kv.watch("/p"), kv.watch("/idle")
        large = kv.put("/p", bytes(100000))
        eventually(lambda: early._feed.events and late._feed.events)
        assert early.revision == large - 1
        missed = kv.put("/p", b"missed")
        assert [item.mod_revision for item in early.recv() + early.recv()] == [large, missed]

        # A watch without events keeps up, so a compaction does not end it.
        last = kv.put("/p", b"last")
        eventually(lambda: idle.revision == last)
        kv.compact()
        kv["/idle"] = b""
        assert idle.recv(timeout=DEADLINE)[0].key == "/idle"

        eventually(lambda: is_compacted(kv, missed))
        assert [item.mod_revision for item in late.recv()] == [large]
        refused(errno.ERANGE, late.recv, timeout=DEADLINE)


def is_compacted(kv, revision):
    try:
        kv.watch("/p", revision=revision).recv(timeout=DEADLINE)
    except OSError as error:
        return error.errno == errno.ERANGE
    return False


def test_dropped_watches_are_freed():
    with gsock.KV("conf", timeout=DEADLINE) as kv:
        for _ in range(20):
            kv.watch("/d")
        assert len(kv._loop._owned) < 5


def test_transactions():
    Op = gsock.Op
    with gsock.KV("conf") as kv:
        revision = kv.put("/t/a", b"1")
        done = kv.txn(Op.if_mod_revision("/t/a", revision), Op.add("/t/a", -3), Op.get("/t/a"),
                      Op.if_value("/t/a", b"2", "<"), Op.if_lease("/t/", 0, prefix=True))
        assert done and done.responses[0].number == -2
        assert done.items == [gsock.Item("/t/a", b"-2", revision, done.revision, 2, 0)]
        failed = kv.txn(Op.if_create_revision("/t/a", revision, "!="), Op.put("/t/b", b""),
                        otherwise=[Op.get("/t/", prefix=True)])
        assert not failed and failed.items == done.items
        eventually(lambda: kv.list("/t/", stale=True).items == done.items)
        assert kv.add("/t/a") == -1
        raises(OverflowError, Op.add, "/t/a", 2**63)
        raises(ValueError, Op.if_version, "/t/a", 1, ">=")
        raises(ValueError, kv.txn, otherwise=[Op.if_version("/t/a", 1)])
        refused(errno.EINVAL, kv.put, "", b"")


def test_misleading_arguments_are_refused():
    Op = gsock.Op
    with gsock.KV("conf") as kv:
        for ttl in 0, -1, 30 * 24 * 3600, float("inf"), float("nan"):
            raises(ValueError, Op.put, "/t/a", ttl=ttl)
            raises(ValueError, kv.lease, ttl)
        raises(ValueError, kv.range, "/t/", "\0")
        raises(ValueError, kv.mirror, versions=-1)
        raises(TypeError, kv.txn, [Op.get("/t/a")])
        assert "no change" in str(raises(TimeoutError, kv.watch("/t/idle").recv, timeout=0.1))


def test_nested_transactions():
    Op = gsock.Op
    with gsock.KV("conf") as kv:
        kv["/n/a"] = b"old"
        inner = Op.txn(Op.if_value("/n/a", b"new"), Op.txn(Op.get("/n/skipped")),
                       otherwise=[Op.get("/n/a")])
        put, nested, count = kv.txn(Op.put("/n/a", b"new", prev_kv=True), inner,
                                    Op.get("/n/", prefix=True, count_only=True)).responses
        assert put.items[0].value == b"old" and count.count == 1
        (get,) = nested.responses
        assert not nested.succeeded and get.items[0].value == b"new"


@in_asyncio
async def test_watch_misses_nothing_while_nobody_waits():
    async with gsock.KV("conf") as kv:
        watch = await kv.awatch("/w/", prefix=True, prev_kv=True)
        await cancelled(watch.arecv())
        revisions = await asyncio.gather(*(kv.aput(f"/w/{i}", b"x") for i in range(20)))
        await kv.adelete("/w/0")
        seen = []
        async for changes in watch:
            seen += changes
            if len(seen) >= 21:
                break
        assert [item.mod_revision for item in seen[:-1]] == sorted(revisions)
        assert seen[-1][:2] == ("/w/0", None) and seen[-1].prev in seen
        await arefused(errno.ETIMEDOUT, watch.arecv(timeout=0.1))
        again = await kv.awatch("/w/0", revision=max(revisions) + 1)
        assert await again.arecv() == [seen[-1]._replace(prev=None)]
        assert len((await kv.alist("/w/")).items) == 19

        future = await kv.awatch("/w/0", revision=watch.revision + 2)
        await kv.aput("/w/0", b"early")
        await arefused(errno.ETIMEDOUT, future.arecv(timeout=0.1))
        await kv.aput("/w/0", b"late")
        assert [item.value for item in await future.arecv()] == [b"late"]


@in_asyncio
async def test_thousands_of_watches():
    keys = [f"/many/{i}" for i in range(5000)]
    async with gsock.KV("conf", timeout=5 * DEADLINE) as kv:
        watches = await asyncio.gather(*map(kv.awatch, keys))
        waiting = [asyncio.ensure_future(watch.arecv()) for watch in watches]
        assert not (await asyncio.wait(waiting, timeout=0.3 * SCALE))[0]

        for first in range(0, len(keys), 1000):
            await kv.atxn(*(gsock.Op.put(key, b"x") for key in keys[first:first + 1000]))
        events = await asyncio.wait_for(asyncio.gather(*waiting), 5 * DEADLINE)
        assert [[item.key for item in items] for items in events] == [[key] for key in keys]
        assert await kv.adelete("/many/", prefix=True) == len(keys)


def test_leases_have_ids_times_and_keys():
    with gsock.KV("conf") as kv:
        lease = kv.lease(60, id=-5)
        raises(FileExistsError, kv.lease, 60, id=-5)
        kv.put("/l/a", b"1", lease=-5)
        kv.put("/l/a", b"2", ignore_lease=True)
        assert kv.find_lease(-5).keys() == ["/l/a"] and 0 < lease.remaining() <= 60
        assert [(each.id, each.ttl) for each in kv.leases()] == [(-5, 60)]
        lease.revoke()
        assert "/l/a" not in kv
        raises(ProcessLookupError, kv.find_lease, -5)


def test_lease_is_renewed_in_the_background():
    with gsock.KV("conf") as kv:
        with kv.lease(SCALE) as lease:
            kv.put("/l/kept", b"", lease=lease)
            kv.put("/l/brief", b"", ttl=3 * SCALE)
            eventually(lambda: "/l/brief" not in kv)
            assert "/l/kept" in kv
        assert "/l/kept" not in kv
        raises(ProcessLookupError, lease.renew)


def test_mirror_follows_the_store():
    with gsock.KV("conf") as kv:
        kv["/q/a"] = b"1"
        with kv.mirror("/q/", delay=2 * SCALE) as mirror:
            assert dict(mirror) == {"/q/a": b"1"} and "/q/b" not in mirror
            kv["/q/a\0b"] = b"2"
            eventually(lambda: mirror.get("/q/a\0b") == b"2")
            assert mirror[b"/q/a"] == b"1" and "" not in mirror


class Log:
    doomed = None  # the thread of a replica that runs out of memory

    def __init__(self):
        self.lines = []

    @gsock.writes
    def add(self, line):
        self.lines.append(line)
        if threading.current_thread() is Log.doomed:
            raise MemoryError
        return len(self.lines) / len(line)

    @gsock.reads
    def show(self):
        return self.lines

    def private(self):
        self.lines.clear()


def create_store(name, replicas):
    subprocess.run(["gsock", "store", "init", name, replicas], check=True,
                   stdout=subprocess.DEVNULL)


def log_replica(name):
    return gsock.Replica("log", f"{DIR}/{name}", Log(), replica_name=name, retain=2)


def test_directory_of_a_busy_replica_is_refused():
    def replica():
        return gsock.Replica("busy", f"{DIR}/busy", Log(), replica_name="a")

    def write():
        while not done.is_set():
            log.call("add", "x")

    done, writer = threading.Event(), threading.Thread(target=write)
    with gsock.Client("busy", timeout=DEADLINE) as log, replica():
        create_store("busy", "a")
        writer.start()
        try:
            for _ in range(10):
                refused(errno.EBUSY, replica().serve)
        finally:
            done.set()
            writer.join()
        assert log.call("add", "x")


def test_replicated_object():
    with gsock.Client("log", timeout=DEADLINE) as log:
        with log_replica("a"), log_replica("b"), log_replica("c") as third:
            create_store("log", "a,b,c")
            assert log.call("add", "x") == 1
            assert raises(gsock.RemoteError, log.call, "add", "").kind == "ZeroDivisionError"
            nested = []
            for _ in range(40):
                nested = [nested]
            for call, *request in ((log.call, "private"), (log.call, "__init__"), (log.call, 7),
                                   (log.call, "add"), (log.call, "add", nested),
                                   (log.read, "add", "y")):
                refused(errno.EREMOTEIO, call, *request)
            assert log.read("show") == ["x", ""]
            refused(errno.EBUSY, log_replica("a").serve)
            # A checkpoint would have locked the running replica out of its log.
            assert os.path.getsize(f"{DIR}/a/replica.db-wal") > 0

            Log.doomed = third._loop._thread
            errors = []
            logging.getLogger("gsock").addFilter(note := lambda r: errors.append(r.msg) or True)
            log.call("add", "y")
            eventually(lambda: any("stopped" in text for text in errors))
            logging.getLogger("gsock").removeFilter(note)
            raises(MemoryError, third.serve)
            for _ in range(5):
                log.call("add", "z" * 30000)
        # The replica that has failed gets the state, and is needed for the majority.
        with log_replica("a"), log_replica("c"):
            assert log.read("show") == ["x", "", "y"] + 5 * ["z" * 30000]
    interrupted(log_replica("a").serve)
    asyncio.run(cancelled(log_replica("a").aserve()))
    with log_replica("a"):
        pass


class Shelf:
    def __init__(self):
        self.items = []

    @gsock.writes
    def add(self, item):
        self.items.append(item)

    @gsock.frees
    def clear(self):
        self.items.clear()

    @gsock.since(2)
    @gsock.reads
    def count(self):
        return len(self.items)


def shelf_replica(name, version):
    return gsock.Replica("shelf", f"{DIR}/shelf-{name}", Shelf(), replica_name=name,
                         version=version, migrate=lambda shelf, _: shelf.items.append("migrated"),
                         state_size=lambda shelf: sum(map(len, shelf.items)))


def test_replicas_are_upgraded_and_have_a_quota():
    def counts():
        with contextlib.suppress(OSError):
            return new.read("count")

    with gsock.Client("shelf", timeout=DEADLINE) as old, \
            gsock.Client("shelf", timeout=DEADLINE, version=2) as new, shelf_replica("a", 2):
        with shelf_replica("b", 1):
            create_store("shelf", "a,b")
            old.call("add", "x")
            refused(errno.EREMOTEIO, old.read, "count")
            refused(errno.EPROTONOSUPPORT, new.read, "count")
        with shelf_replica("b", 2):
            eventually(lambda: counts() == 2)
            subprocess.run(["gsock", "store", "quota", "shelf", "100"], check=True,
                           stdout=subprocess.DEVNULL)
            old.call("add", "y" * 70)
            refused(errno.ENOSPC, old.call, "add", "z" * 70)
            old.call("clear")
            old.call("add", "z" * 70)
    refused(errno.EPROTONOSUPPORT, shelf_replica("b", 1).serve)


class Till:
    step = 1

    def __init__(self):
        self.total, self.draft = 0, None

    @gsock.writes
    def add(self):
        vars(self).pop("draft", None)
        self.total += Till.step
        return self.total

    @gsock.writes
    def rob(self):
        raise PermissionError("not yours")

    @gsock.reads
    def show(self):
        return vars(self)


@contextlib.contextmanager
def till_replica(directory, obj=None, **options):
    new = not os.path.exists(f"{DIR}/{directory}")
    with gsock.Replica("till", f"{DIR}/{directory}", obj or Till(), **options):
        if new:
            create_store("till", "n2")
        yield


def call_till(directory, method, obj=None, **options):
    with till_replica(directory, obj, **options):
        with gsock.Client("till", timeout=DEADLINE) as till:
            return till.call(method)


def test_method_may_raise_an_oserror_of_its_own():
    assert raises(gsock.RemoteError, call_till, "robbed", "rob").kind == "PermissionError"
    raises(TypeError, gsock.writes, cancelled)


def test_class_is_refused_as_the_object():
    raises(TypeError, gsock.Replica, "till", f"{DIR}/class", Till)


def test_class_changes_after_close():
    Till.step = 1
    assert call_till("closed", "add") == 1
    Till.step, newer = 10, Till()
    newer.notes = []
    assert call_till("closed", "show", newer) == {"total": 1, "notes": []}


def test_class_changes_after_crash():
    def crash(method, **options):
        if not (child := os.fork()):
            try:
                with till_replica("crashed", **options):
                    gsock.Client("till", timeout=DEADLINE).call(method)
                    os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0

    Till.step = 1
    crash("add")
    crash("add")
    Till.step = 5
    assert "has changed" in refused(errno.EBADMSG, call_till, "crashed", "show").strerror
    crash("show", force_replay=True)
    assert call_till("crashed", "show") == {"total": 10}


def test_example_stock():
    sys.path.append("/usr/bin")
    import stock

    with gsock.Replica("stock", f"{DIR}/stock", stock.Stock()):
        create_store("stock", "n2")
        with contextlib.redirect_stdout(io.StringIO()) as out:
            assert not stock.main(["add", "nut", "5"]) and not stock.main(["take", "nut", "2"])
            assert "only 3 in stock" in stock.main(["take", "nut", "4"])
            assert not stock.main(["show"])
    assert out.getvalue() == "5\n3\n3 nut\n"


class Hooks:
    def __init__(self, refuses):
        self.refuses, self.calls = refuses, []

    def prepare(self, txn, data):
        if data == self.refuses:
            raise ValueError("not here")

    def commit(self, txn, data):
        self.calls.append((txn, data))

    def abort(self, txn, data):
        self.calls.append("abort")


class AsyncHooks(Hooks):
    async def prepare(self, txn, data):
        await asyncio.sleep(0)
        super().prepare(txn, data)


@in_asyncio
async def test_atomic_commit():
    def serve():
        with contextlib.suppress(OSError):
            one.serve()

    plain, awaited = Hooks(b"1"), AsyncHooks(b"2")
    one = gsock.Participant("py", f"{DIR}/p1", plain, name="one", participants="one,two")
    two = gsock.Participant("py", f"{DIR}/p2", awaited, name="two", participants=["one", "two"])
    threading.Thread(target=serve, daemon=True).start()
    task = asyncio.ensure_future(two.aserve())
    with gsock.connect("commit:py", timeout=DEADLINE) as group:
        eventually(lambda: len(group.members) == 2)
    first = await gsock.acommit("py", b"\0ok")
    second = await asyncio.to_thread(gsock.commit, "py", b"", two_phase=True)
    for data in (b"1", b"2"):
        assert "not here" in (await arefused(errno.ECANCELED, gsock.acommit("py", data))).strerror
    assert plain.calls == awaited.calls == [(first, b"\0ok"), (second, b""), "abort", "abort"]
    await cancelled(task)
    one.close()
    raises(TypeError, gsock.Participant("py", f"{DIR}/p2", awaited, name="two",
                                        participants="two").serve)


def test_flow_lock_passes_from_member_to_member():
    with gsock.Flow("door", "lock", {"wants": True}) as a, gsock.Flow("door", "lock") as b:
        a.wait_for(lambda out: out["holds"], timeout=DEADLINE)
        token = a.version
        b["wants"] = True
        raises(TimeoutError, b.wait_for, lambda out: out["holds"], timeout=0.3)
        interrupted(b.wait_for, lambda out: out["holds"])
        a["wants"] = False
        assert a["holds"] is False
        assert b.wait_for(lambda out: out["holds"], timeout=DEADLINE) == {"holds": True}
        assert b.version > token and b.errmsg == ""
        ring = gsock.Flow("door", "lock", aggregation="ring")
        assert "aggregation" in refused(errno.EPROTOTYPE, ring.__enter__).strerror
    refused(errno.EBADF, a.update, {"wants": True})


@in_asyncio
async def test_flow_sets_and_mistakes():
    async with gsock.Flow("s", "stable", {"received": [9, range(2**62), -1]}) as flow:
        async for outputs in flow:
            if outputs == {"everywhere": [range(-1, 2**62)]}:
                break
        await cancelled(flow.arecv())
        assert await flow.await_for(bool, timeout=DEADLINE) == outputs
        raises(TypeError, lambda: "everywhere" in flow)
        raises(TypeError, flow.update, {"received": b"1"})
        refused(errno.ERANGE, flow.update, {"received": range(5)})
        refused(errno.EINVAL, flow.update, {"received": 5})
        refused(errno.ENOENT, flow.update, {"sent": ()})
        raises(OverflowError, flow.update, {"received": [2**63]})
        raises(KeyError, flow.__getitem__, "received")
    error = raises(SyntaxError, gsock.Flow, "s", source="object o(int a) : int b {\n b := c; }")
    assert (error.lineno, error.offset, error.text) == (2, 7, " b := c; }")
    raises(SyntaxError, gsock.Flow, "s", "absent")
    refused(errno.EINVAL, gsock.Flow, "s", "lock", aggregation="star")


def test_channel_votes_and_refusals():
    with gsock.Channel("limits", "transactional") as a, \
            gsock.Channel("limits", "transactional") as b:
        for data in b"500", b"a\0b", b"":
            a.send(data, members=2, timeout=DEADLINE)
        for _ in range(3):
            a.vote(a.recv(timeout=DEADLINE), True)
        raises(TimeoutError, lambda: a.flush(timeout=0.3))
        for event in [b.recv(timeout=DEADLINE) for _ in range(3)]:
            assert event.kind == "vote" and not event.own
            b.vote(event, b"\0" not in event.data)
        a.flush(timeout=DEADLINE)
        for member in a, b:
            assert [member.recv(timeout=DEADLINE)[:3] for _ in range(3)] == [
                ("deliver", b"500", member is a), ("abort", b"a\0b", member is a),
                ("deliver", b"", member is a)]
        interrupted(a.recv)
        refused(errno.EMSGSIZE, a.send, bytes(1001))
        assert "type" in refused(errno.EPROTOTYPE, gsock.Channel("limits").__enter__).strerror
    refused(errno.EINVAL, gsock.Channel, "limits", "elect")


@in_asyncio
async def test_channel_with_an_own_type_and_a_full_queue():
    source = """object fast(up set seen) : set fetch, set drop, set deliver {
                  fetch, drop, deliver := best_effort(seen); }"""
    async with gsock.Channel("own", source=source) as channel:
        await cancelled(channel.arecv())
        with contextlib.suppress(TimeoutError):
            for _ in range(2000):
                await channel.asend(b"x", timeout=SCALE)
        eventually(lambda: "unread events" in channel.errmsg)
        await cancelled(channel.asend(b"x"))
        async for event in channel:
            assert event.data == b"x"
            break


def test_gossip():
    with gsock.Gossip("py", round=0.1 * SCALE) as a, gsock.Gossip("py", round=0.1 * SCALE) as b, \
            gsock.Gossip("py", reader=True) as reader:
        a.set("x", 1)
        b.set("x", 4)
        b.offer("name", bytearray(b"\0data"))
        eventually(lambda: reader.get(timeout=DEADLINE) == (2, {"x": (2, 2.5, 5, 1, 4)}))
        assert reader.find("name", timeout=DEADLINE) == (*b.peers("self"), b"\0data")
        assert a.peers("successors") == a.peers("predecessors") == b.peers("self")
        assert len(a.peers("parent") + b.peers("parent")) == 1
        b.offer("name", None)
        refused(errno.ENOENT, a.find, "name", timeout=0.1)
        asyncio.run(cancelled(a.afind("name", timeout=0.6 * SCALE)))
        b.set("x", None)
        eventually(lambda: a.get() == (2, {"x": (1, 1, 1, 1, 1)}))
        refused(errno.EOPNOTSUPP, reader.set, "x", 1)
        refused(errno.EINVAL, a.set, "x y", 1)
        refused(errno.EPROTOTYPE, gsock.Gossip("py", round=7).__enter__)


def test_objects_leave_no_thread_or_descriptor():
    # The traceback of an exception keeps an unclosed object in a reference cycle.
    gc.collect()
    eventually(lambda: threading.active_count() == 1)
    before = os.listdir("/proc/self/fd")
    gsock.KV("conf")["/dropped"] = b""
    take("a")
    eventually(lambda: threading.active_count() == 1)
    assert os.listdir("/proc/self/fd") == before


def test_stop_and_continue_do_not_fail_a_call():
    pid = os.getpid()
    signals = f"for i in 1 2 3; do sleep 0.2; kill -STOP {pid}; kill -CONT {pid}; done"
    with gsock.Client("absent", timeout=2 * SCALE) as client, \
            subprocess.Popen(["sh", "-c", signals]):
        refused(errno.ECONNREFUSED, client.call, "anything")


def break_lock(name):
    return subprocess.Popen(["gsock", "lock", "break", name], stdout=subprocess.DEVNULL)


@in_asyncio
async def test_loss_cancels_the_body_although_sigterm_is_handled():
    async def serve():
        async with gsock.lock("served", stop_time=2 * SCALE) as held:
            assert SCALE < held.remaining() <= 2 * SCALE
            breakers.append(break_lock("served"))
            await asyncio.sleep(DEADLINE)
            raise AssertionError("the body has outlived the lock")

    breakers = []
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, list)
    await arefused(errno.ENOLCK, serve())
    asyncio.get_running_loop().remove_signal_handler(signal.SIGTERM)
    assert breakers[0].wait() == 0


def test_holder_that_ignores_sigterm_is_killed():
    if not (child := os.fork()):
        try:
            signal.signal(signal.SIGTERM, lambda *_: None)
            with gsock.lock("stubborn"):
                break_lock("stubborn")
                time.sleep(DEADLINE)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == signal.SIGKILL


def test_cut_ends_a_busy_holder_and_is_reported():
    read, write = os.pipe()
    if not (child := os.fork()):
        try:
            with gsock.lock("busy"):
                os.write(write, b"held")
                # Block in C with the GIL, so that no Python code can run in any thread.
                sys.modules["ctypes"].PyDLL(None).sleep(DEADLINE)
        finally:
            os._exit(1)
    os.close(write)
    assert os.read(read, 4) == b"held"

    def hold():
        with gsock.lock("a", signal=0) as held, gsock.KV("conf").mirror(delay=SCALE) as mirror:
            os.system("ip link set eth0 down")
            assert held.wait_lost(timeout=DEADLINE).errno == errno.ENOLCK
            time.sleep(SCALE)
            refused(errno.ESTALE, mirror.get, "a")

    log, logger = io.StringIO(), logging.getLogger("gsock")
    logger.addHandler(logging.StreamHandler(log))
    logger.setLevel(logging.WARNING)
    with gsock.KV("conf") as kv:
        watch = kv.watch("/idle")
        assert not watch.waiting_for
        refused(errno.ENOLCK, hold)
        eventually(lambda: "no quorum" in watch.waiting_for)
        assert "conf: waiting: the node has no quorum" in log.getvalue()
    for late_watch in gsock.LockWatch("late-lock"), gsock.ServiceWatch("late-service"):
        assert "quorum" in str(raises(TimeoutError, late_watch.recv, timeout=2.5))
        assert f"{late_watch.name}: waiting: the list is unknown" in log.getvalue()
    assert os.waitpid(child, 0)[1] == signal.SIGTERM


sys.exit(main(globals()))
