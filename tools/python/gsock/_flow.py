# SPDX-License-Identifier: LGPL-2.1-or-later
"""Programs in the data-flow language; <gsock/flow.h>."""
from __future__ import annotations

import ctypes
import errno
import operator
from ctypes import POINTER, c_char, c_char_p, c_int, c_int64, c_uint, c_uint32, c_uint64, c_void_p
from typing import Any, Callable, Dict, List, Mapping, Optional, Tuple

from ._experimental import experimental
from ._loop import HANDLE, Loop, Object, Receiver, asynchronous, decode, encode, operation
from ._wait import Steps

_BOOL, _INT, _SET = 1, 2, 3


class FlowValue(ctypes.Structure):
    _fields_ = [("type", c_uint32), ("count", c_uint32), ("num", c_int64),
                ("ranges", POINTER(c_int64 * 2))]


class FlowError(ctypes.Structure):
    _fields_ = [("line", c_uint32), ("column", c_uint32), ("message", c_char * 320),
                ("remedy", c_char * 320)]


class FlowPort(ctypes.Structure):
    _fields_ = [("name", c_char_p), ("type", c_uint32), ("qualifier", c_uint32),
                ("output", c_uint32)]


class FlowVersion(ctypes.Structure):
    _fields_ = [("epoch", c_uint64), ("seq", c_uint64), ("number", c_uint64)]


_compile = experimental("flow_compile", c_int, c_char_p, c_char_p, HANDLE, POINTER(FlowError))
_port = experimental("flow_program_port", POINTER(FlowPort), c_void_p, c_uint)
_program_free = experimental("flow_program_free", None, c_void_p)
_aggregation = experimental("flow_aggregation_parse", c_int, c_char_p)
_run = experimental("flow_run", c_int, c_void_p, c_char_p, c_void_p, c_int, c_void_p, c_void_p,
                    HANDLE)
_set = experimental("flow_set", c_int, c_void_p, c_char_p, POINTER(FlowValue))
_get = experimental("flow_get", POINTER(FlowValue), c_void_p, c_char_p)
_state = experimental("flow_state", c_int, c_void_p)
_version = experimental("flow_version", FlowVersion, c_void_p)
_errmsg = experimental("flow_errmsg", c_char_p, c_void_p)
_free = experimental("flow_free", None, c_void_p)


def _int64(num: int) -> int:
    if not -2**63 <= operator.index(num) < 2**63:
        raise OverflowError(f"{num} does not fit into 64 bits")
    return num


def _to_c(value: Any) -> FlowValue:
    if isinstance(value, int):
        return FlowValue(_BOOL if isinstance(value, bool) else _INT, 0, _int64(value))
    if isinstance(value, (str, bytes, float)):
        raise TypeError(f"a value is a bool, an int or a set of ints, not {value!r}")
    ranges: List[Any] = []
    for item in [value] if isinstance(value, range) and value.step == 1 else value:
        item = item if isinstance(item, range) else range(item, item + 1)
        if item.step != 1:
            raise ValueError(f"a range in a set must have the step 1: {item}")
        if item:
            ranges.append((_int64(item[0]), _int64(item[-1])))
    return FlowValue(_SET, len(ranges), 0, (c_int64 * 2 * len(ranges))(*ranges))


def _from_c(value: FlowValue) -> Any:
    if value.type == _SET:
        return [range(first, last + 1) for first, last in value.ranges[:value.count]]
    return {_BOOL: bool(value.num), _INT: value.num}.get(value.type)


def compile_program(loop: Loop, source: str, name: Optional[str]) -> c_void_p:
    """Return a program that belongs to loop, or raise SyntaxError."""
    program, error = loop.own(c_void_p(), _program_free), FlowError()
    if _compile(encode(source), encode(name), program, error):
        text = ": ".join(decode(part) for part in (error.message, error.remedy) if part)
        line = source.split("\n")[error.line - 1] if error.line else None
        raise SyntaxError(text, ("<flow>", error.line or None, error.column, line))
    return program


class Flow(Object, Receiver[Dict[str, Any]]):
    """Runs a program of gsock-flow(7) with the other members of the group flow:name.

    Example::

        with gsock.Flow("web", "elect", {"candidate": 7}) as flow:
            for outputs in flow:
                print("the leader is", outputs["leader"])

    program names an object of the standard library, or of the text source, whose last
    object is the default. An error in source raises SyntaxError. inputs has the values
    for the first round. aggregation is "tree", "ring" or "sequenced". A member with
    another program or aggregation than the group gets OSError with EPROTOTYPE. A
    recursive program, such as "lock", spans a hierarchy if name is like "site/rack".

    flow[name] = value changes an input, and flow[name] gets an output. A value is a
    bool, an int or a set. A set is given as a range or as an iterable of ints and
    ranges, and returned as a sorted list of ranges. An output is None if it has no value
    or is undefined. All outputs are None while the node has no quorum; gsock-flow(3)
    describes what the program must do then. ``with`` waits for the first outputs.
    """

    _library = experimental
    _last: Any = None

    def __init__(self, name: str, program: Optional[str] = None,
                 inputs: Optional[Mapping[str, Any]] = None, *, source: str = "",
                 aggregation: str = "tree", **options: Any):
        super().__init__(name, **options)
        try:
            # The loop must not step before the inputs are set.
            with self._loop._lock:
                self._start(compile_program(self._loop, source, program), aggregation)
                self.update(inputs or {})
        except BaseException:
            self.close()
            raise

    def _start(self, program: c_void_p, aggregation: str) -> None:
        self._names, i = [], 0
        while port := _port(program, i):
            self._names += [port[0].name] * port[0].output
            i += 1
        self._handle = self._loop.own(c_void_p(), _free)
        self._loop.call(_run, self._loop.handle, encode(self.name), program,
                        _aggregation(encode(aggregation)), None, None, self._handle)

    def _ready(self) -> bool:
        return not self._loop.call(_state, self._handle, allow=errno.EINPROGRESS)

    def _enter(self) -> Steps:
        return self._loop.until(self._ready)

    def update(self, inputs: Mapping[str, Any]) -> None:
        """Change several inputs for the same round. An ``up`` input that falls raises ERANGE."""
        values = {encode(name): _to_c(value) for name, value in inputs.items()}
        with self._loop._lock:
            try:
                for name, value in values.items():
                    self._loop.call(_set, self._handle, name, value)
            finally:
                self._loop.notify()

    def __setitem__(self, name: str, value: Any) -> None:
        self.update({name: value})

    def __getitem__(self, name: str) -> Any:
        return self.outputs[name]

    @property
    def outputs(self) -> Dict[str, Any]:
        """All outputs at one instant."""
        with self._loop._lock:
            self._ready()
            return {decode(name): _from_c(_get(self._handle, name)[0]) for name in self._names}

    @property
    def version(self) -> Tuple[int, int, int]:
        """The execution (two numbers), and the version in it; zeros without outputs."""
        version = self._loop.call(_version, self._handle)
        return version.epoch, version.seq, version.number

    @property
    def errmsg(self) -> str:
        """What keeps the outputs from following the inputs, such as a hung member; or ""."""
        return decode(self._loop.call(_errmsg, self._handle))

    @operation
    def wait_for(self, test: Callable[[Dict[str, Any]], Any], *,
                 timeout: Optional[float] = None) -> Steps[Dict[str, Any]]:
        """Wait until the member has outputs and test(outputs) is true, and return them."""
        yield from self._loop.until(lambda: self._ready() and test(self.outputs), timeout,
                                    lambda: self.errmsg)
        return self.outputs

    await_for = asynchronous(wait_for)

    @operation
    def recv(self, *, timeout: Optional[float] = None) -> Steps[Dict[str, Any]]:
        """Return the outputs, once they or the execution differ from those last returned."""

        def news() -> Any:
            now = self.version[:2], self.outputs
            return now if now != self._last and (self._last or self._ready()) else None

        self._last = yield from self._loop.until(news, timeout, lambda: self.errmsg)
        return dict(self._last[1])

    arecv = asynchronous(recv)
