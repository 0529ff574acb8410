# SPDX-License-Identifier: LGPL-2.1-or-later
"""The annotations of a handler, and the test of values against them.

The permitted types are those that JSON carries without change. None is recursive, so a
type also bounds the nesting of its values.
"""
from __future__ import annotations

import inspect
import reprlib
import types
from typing import Any, Callable, List, Mapping, Optional, Sequence, Union
from typing import get_args, get_origin, get_type_hints

_NONE = (None, type(None))
_UNIONS = (Union, types.UnionType)


def _describe(hint: Any) -> str:
    """Return a text that is equal for equal types, in any version of Python."""
    origin, args = get_origin(hint), get_args(hint)
    if hint in _NONE:
        return "None"
    if hint in (bool, int, float, str):
        return hint.__name__
    if origin is list and len(args) == 1:
        return f"list[{_describe(args[0])}]"
    if origin is dict and len(args) == 2 and args[0] is str:
        return f"dict[str, {_describe(args[1])}]"
    if origin in _UNIONS:
        return " | ".join(sorted(map(_describe, args)))
    raise TypeError(f"a handler cannot have the type {hint!r}: use None, bool, int, float, "
                    "str, list[T], dict[str, T] or a union")


def _matches(value: Any, hint: Any) -> bool:
    """Test a value against a type that _describe() accepts."""
    if hint in _NONE:
        return value is None
    # As for type checkers, an int is acceptable as a float (PEP 484).
    if hint is float:
        return isinstance(value, (int, float))
    if hint in (bool, int, str):
        return isinstance(value, hint)

    origin, args = get_origin(hint), get_args(hint)
    if origin is list:
        return isinstance(value, list) and all(_matches(item, args[0]) for item in value)
    if origin is dict:
        return isinstance(value, dict) and all(
            isinstance(key, str) and _matches(item, args[1]) for key, item in value.items())
    return any(_matches(value, alternative) for alternative in args)


class Signature:
    """A function and its types. parameters is the number that it must have, if any."""

    def __init__(self, function: Callable[..., Any], parameters: Optional[int] = None):
        self.function = function
        self.name = function.__name__
        self._signature = inspect.signature(function)
        self._hints = get_type_hints(function)
        declared = self._signature.parameters

        if inspect.iscoroutinefunction(function):
            raise TypeError("a handler cannot be a coroutine")
        if parameters not in (None, len(declared)):
            raise TypeError(f"{self.name}() has {len(declared)} parameters, not {parameters}")
        for name, parameter in declared.items():
            if parameter.kind not in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD):
                raise TypeError(f"{self.name}(): {name} must be an ordinary parameter")
        for name in (*declared, "return"):
            if name not in self._hints:
                raise TypeError(f"{self.name}(): {name} needs an annotation")

        self.parameter_types = [_describe(self._hints[name]) for name in declared]
        self.result_type = _describe(self._hints["return"])

    def __str__(self) -> str:
        return f"{self.name}({', '.join(self.parameter_types)}) -> {self.result_type}"

    def _check(self, name: str, value: Any) -> Any:
        if not _matches(value, self._hints[name]):
            expected = _describe(self._hints[name])
            raise TypeError(f"{self.name}(): {name} must be {expected}, not {reprlib.repr(value)}")
        return value

    def bind(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> List[Any]:
        """Return the value of each parameter for this call, or raise TypeError."""
        bound = self._signature.bind(*args, **kwargs)
        bound.apply_defaults()
        return [self._check(name, value) for name, value in bound.arguments.items()]

    def check_result(self, value: Any) -> Any:
        """Return the value if the function may return it, or raise TypeError."""
        return self._check("return", value)
