# SPDX-License-Identifier: GPL-2.0
"""Input for `mypy --strict`, which is never run.

A line with "type: ignore" must be an error, or mypy reports that the comment is unused.
"""
from typing import Any, assert_type

import gsock


def store() -> None:
    with gsock.KV("conf") as kv:
        assert_type(kv, gsock.KV)
        assert_type(kv["a"], bytes)
        assert_type(kv.get("a"), bytes | None)
        assert_type(kv.get("a", b""), bytes)
        assert_type(kv.put("a", b"1", if_version=0), int)
        assert_type(kv.txn(gsock.Op.add("a", 1)).revision, int)
        assert_type(kv.item(b"a\0", revision=2), gsock.Item | None)
        assert_type(kv.range("a", "b").responses[0].count, int)
        assert_type(kv.lease(1, id=5).keys(), list[str])
        gsock.Op.if_mod_revision("a", 1, "<=")  # type: ignore[arg-type]
        for changes in kv.watch("a"):
            assert_type(changes, list[gsock.Item])
        kv.put("a", "text")  # type: ignore[arg-type]
        kv.put("a", b"1", version=0)  # type: ignore[call-arg]


async def coroutines(kv: gsock.KV) -> None:
    assert_type(await kv.aget("a"), bytes | None)
    assert_type(await kv.aput("a", b"1"), int)
    await kv.aput(1, b"1")  # type: ignore[arg-type]

    async with gsock.lock("a") as held:
        assert_type(held.token, str)
        assert_type(await held.await_lost(), OSError)
    async for queue in gsock.LockWatch("a"):
        assert_type(queue, list[gsock.Contender])
    assert_type(await gsock.ServiceWatch("a").arecv(), list[gsock.Instance])

    async with await gsock.ajoin("a", state=gsock.Xfer.DONATE) as group:
        assert_type(await group.aquery(b""), list[gsock.Reply])
    await gsock.ajoin("a", lable="a")  # type: ignore[call-arg]


def handlers(group: gsock.TypedGroup) -> None:
    @group.on_update
    def update(name: str, value: float) -> None: ...

    @group.on_query
    def lookup(name: str) -> float:
        return 0

    group.send(update, "a", value=1.5)
    assert_type(group.query(lookup, "a"), list[float])
    group.send(update, "a", "b")  # type: ignore[arg-type]
    group.query(lookup)  # type: ignore


async def coroutine_handlers(group: gsock.TypedGroup) -> None:
    @group.on_update
    async def update(data: bytes) -> None: ...

    @group.on_query
    async def lookup(name: str) -> bytes:
        return b""

    @group.on_suspend
    async def step_down() -> None: ...

    await group.asend(update, b"a")
    assert_type(await group.aquery(lookup, "a"), list[bytes])
    await group.asend(update, "a")  # type: ignore[arg-type]
    group.on_suspend(update)  # type: ignore[type-var]


class Bank:
    @gsock.reads
    def balance(self, name: str) -> int:
        return 0


assert_type(Bank().balance("a"), int)
assert_type(gsock.Flow("a").recv(), dict[str, Any])
