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


def _mismatch(place: str, value: Any, hint: Any) -> str:
    """Describe the innermost part of a value that does not match its type."""
    # Within a union, the value is meant to be the only alternative of its own class.
    alternatives = get_args(hint) if get_origin(hint) in _UNIONS else (hint,)
    meant = [each for each in alternatives if get_origin(each) is type(value)]

    if len(meant) == 1:
        item_hint = get_args(meant[0])[-1]
        is_dict = isinstance(value, dict)
        for key, item in value.items() if is_dict else enumerate(value):
            if is_dict and not isinstance(key, str):
                return f"a key of {place} must be str, not {reprlib.repr(key)}"
            if not _matches(item, item_hint):
                return _mismatch(f"{place}[{reprlib.repr(key)}]", item, item_hint)
    return f"{place} must be {_describe(hint)}, not {reprlib.repr(value)}"


def check_runs_when_called(function: Callable[..., Any]) -> None:
    """Raise TypeError if a call of the function would not execute its body."""
    if inspect.iscoroutinefunction(function):
        raise TypeError("a handler cannot be a coroutine")
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError("a handler cannot be a generator")


class Signature:
    """A function and its types. parameters is the number that it must have, if any."""

    def __init__(self, function: Callable[..., Any], parameters: Optional[int] = None):
        check_runs_when_called(function)
        if not hasattr(function, "__name__"):
            raise TypeError(f"a handler must be a function with a name, not {function!r}")

        self.function = function
        self.name = function.__name__
        self._signature = inspect.signature(function)
        self._hints = get_type_hints(function)
        declared = self._signature.parameters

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
            raise TypeError(f"{self.name}(): {_mismatch(name, value, self._hints[name])}")
        return value

    def bind(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> List[Any]:
        """Return the value of each parameter for this call, or raise TypeError."""
        try:
            bound = self._signature.bind(*args, **kwargs)
        except TypeError as error:
            raise TypeError(f"{self.name}(): {error}") from None
        bound.apply_defaults()
        return [self._check(name, value) for name, value in bound.arguments.items()]

    def check_result(self, value: Any) -> Any:
        """Return the value if the function may return it, or raise TypeError."""
        return self._check("return", value)
