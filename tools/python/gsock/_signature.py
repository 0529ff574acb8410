# SPDX-License-Identifier: LGPL-2.1-or-later
"""The annotations of a handler, and the conversion of its arguments and its result."""
from __future__ import annotations

import inspect
from typing import Any, Callable, List, Mapping, Optional, Sequence, get_type_hints

from ._codec import codec_of


def check_runs_when_called(function: Callable[..., Any]) -> None:
    """Raise TypeError if neither a call nor an await would execute the body of the function."""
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
        hints = get_type_hints(function)
        declared = self._signature.parameters

        if parameters not in (None, len(declared)):
            raise TypeError(f"{self.name}() has {len(declared)} parameters, not {parameters}")
        for name, parameter in declared.items():
            if parameter.kind not in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD):
                raise TypeError(f"{self.name}(): {name} must be an ordinary parameter")
        for name in (*declared, "return"):
            if name not in hints:
                raise TypeError(f"{self.name}(): {name} needs an annotation")

        self._codecs = {name: codec_of(hints[name]) for name in (*declared, "return")}
        self.parameter_types = [self._codecs[name].name for name in declared]
        self.result_type = self._codecs["return"].name

    def __str__(self) -> str:
        return f"{self.name}({', '.join(self.parameter_types)}) -> {self.result_type}"

    def _convert(self, conversion: Callable[[Any, str], Any], value: Any, name: str) -> Any:
        try:
            return conversion(value, name)
        except TypeError as error:
            raise TypeError(f"{self.name}(): {error}") from None

    def _bind(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> inspect.BoundArguments:
        try:
            return self._signature.bind(*args, **kwargs)
        except TypeError as error:
            raise TypeError(f"{self.name}(): {error}") from None

    def encode_arguments(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> List[Any]:
        """Return the JSON value of each parameter for this call, or raise TypeError."""
        bound = self._bind(args, kwargs)
        bound.apply_defaults()
        return [self._convert(self._codecs[name].encode, value, name)
                for name, value in bound.arguments.items()]

    def decode_arguments(self, data: Sequence[Any]) -> List[Any]:
        """Reverse encode_arguments(). Raise TypeError, or what a dataclass raises."""
        return [self._convert(self._codecs[name].decode, value, name)
                for name, value in self._bind(data, {}).arguments.items()]

    def encode_result(self, value: Any) -> Any:
        """Return the JSON value of a result of the function, or raise TypeError."""
        return self._convert(self._codecs["return"].encode, value, "return")

    def decode_result(self, data: Any) -> Any:
        """Reverse encode_result(). Raise TypeError, or what a dataclass raises."""
        return self._convert(self._codecs["return"].decode, data, "return")
