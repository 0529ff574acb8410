#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Check that a history of reads and writes, as map_member prints it, is linearizable.

linearizable.py FILE... reads lines "begin end r|w key value". It fails if there is no
order of all operations on a key in which each takes place between its begin and
its end, and each read returns the last value written. The initial value is 0.

A write whose outcome is unknown has the end "?", and a value that no other write has.
It may take place at any later time, or never.

Linearizability is local, so each key is checked separately (Herlihy and Wing 1990).
When an operation ends, all orders of the pending operations are tried (Lowe 2017).
"""
import sys
from typing import NamedTuple


class Op(NamedTuple):
    begin: int
    end: int
    write: bool
    key: int
    value: int


def first_violation(ops: list[Op]) -> Op | None:
    """Return the first operation, by end time, that cannot be linearized; one key only."""
    events = sorted([(op.begin, 0, i) for i, op in enumerate(ops)] +
                    [(op.end, 1, i) for i, op in enumerate(ops)])
    pending: set[int] = set()
    # Each state is a set of pending operations that have taken effect, and the value.
    states = {(frozenset[int](), 0)}
    for _, ends, i in events:
        if not ends:
            pending.add(i)
            continue
        found, todo, seen = set(), list(states), set(states)
        while todo:
            done, value = todo.pop()
            if i in done:
                found.add((done - {i}, value))
                continue
            for k in pending - done:
                after = (done | {k}, ops[k].value)
                if (ops[k].write or ops[k].value == value) and after not in seen:
                    seen.add(after)
                    todo.append(after)
        if not found:
            return ops[i]
        pending.remove(i)
        states = found
    return None


def resolve(unknown: list[Op], ops: list[Op]) -> list[Op]:
    """Return the `unknown` writes whose values were read, ending with the first such read.

    The others are omitted: nothing shows that they took place. One key only.
    """
    first_read: dict[int, int] = {}
    for op in sorted(ops, key=lambda op: op.end):
        if not op.write:
            first_read.setdefault(op.value, op.end)
    return [op._replace(end=max(op.begin, first_read[op.value]))
            for op in unknown if op.value in first_read]


def main() -> int:
    keys: dict[int, list[Op]] = {}
    unknown: dict[int, list[Op]] = {}
    for path in sys.argv[1:]:
        with open(path, encoding="ascii") as lines:
            for line in lines:
                begin, end, kind, key, value = line.split()
                op = Op(int(begin), 0 if end == "?" else int(end), kind == "w", int(key),
                        int(value))
                (unknown if end == "?" else keys).setdefault(op.key, []).append(op)
    for key, ops in keys.items():
        ops += resolve(unknown.get(key, []), ops)
    violations = [op for ops in keys.values() if (op := first_violation(ops))]
    for op in violations:
        print("not linearizable:", op)
    print(sum(map(len, keys.values())), "operations")
    return 1 if violations or not keys else 0


sys.exit(main())
