# SPDX-License-Identifier: LGPL-2.1-or-later
"""Conversion between the values of an annotated type and JSON.

None, bool, int, float, str and lists stand for themselves. Any other value is an object whose
only key names its kind, so that the alternatives of a union cannot be confused::

    {"bytes": BASE64}    {"dict": {KEY: VALUE...}}    {"class NAME": {FIELD: VALUE...}}

The JSON of another process may be hostile. So the annotation alone determines which classes are
instantiated. No type is recursive, so it also bounds the nesting of its values.
"""
from __future__ import annotations

import abc
import base64
import dataclasses
import inspect
import reprlib
import types
from typing import Any, Dict, List, Tuple, Union, get_args, get_origin, get_type_hints


class Codec(abc.ABC):
    """Converts the values of one type.

    name is equal for equal types, in any version of Python. Both methods raise TypeError for
    another type, and use place, such as "rows[2]", to say where the value is.
    """

    name: str

    @abc.abstractmethod
    def encode(self, value: Any, place: str) -> Any:
        """Return the input of json.dumps() for a value."""

    @abc.abstractmethod
    def decode(self, data: Any, place: str) -> Any:
        """Return the value for an output of json.loads()."""

    def _require(self, matches: bool, value: Any, place: str) -> None:
        if not matches:
            raise _mismatch(place, self.name, value)

    def _untag(self, data: Any, tag: str, kind: type, place: str) -> Any:
        """Return the content of {tag: content}, which must be of this kind."""
        has_one_key = isinstance(data, dict) and len(data) == 1
        self._require(has_one_key and isinstance(data.get(tag), kind), data, place)
        return data[tag]


def _mismatch(place: str, expected: str, value: Any) -> TypeError:
    return TypeError(f"{place} must be {expected}, not {reprlib.repr(value)}")


class _Scalar(Codec):
    def __init__(self, name: str, *classes: type):
        self.name = name
        self._classes = classes

    def encode(self, value: Any, place: str) -> Any:
        self._require(isinstance(value, self._classes), value, place)
        return value

    def decode(self, data: Any, place: str) -> Any:
        return self.encode(data, place)


class _Bytes(Codec):
    name = "bytes"

    def encode(self, value: Any, place: str) -> Any:
        self._require(isinstance(value, (bytes, bytearray, memoryview)), value, place)
        return {"bytes": base64.b64encode(bytes(value)).decode()}

    def decode(self, data: Any, place: str) -> Any:
        try:
            return base64.b64decode(self._untag(data, "bytes", str, place), validate=True)
        except ValueError:
            raise _mismatch(place, self.name, data) from None


class _List(Codec):
    def __init__(self, item: Codec):
        self.name = f"list[{item.name}]"
        self._item = item

    def encode(self, value: Any, place: str) -> Any:
        self._require(isinstance(value, list), value, place)
        return [self._item.encode(item, f"{place}[{i}]") for i, item in enumerate(value)]

    def decode(self, data: Any, place: str) -> Any:
        self._require(isinstance(data, list), data, place)
        return [self._item.decode(item, f"{place}[{i}]") for i, item in enumerate(data)]


class _Dict(Codec):
    def __init__(self, item: Codec):
        self.name = f"dict[str, {item.name}]"
        self._item = item

    def encode(self, value: Any, place: str) -> Any:
        self._require(isinstance(value, dict), value, place)
        items = {}
        for key, item in value.items():
            if not isinstance(key, str):
                raise _mismatch(f"a key of {place}", "str", key)
            items[key] = self._item.encode(item, f"{place}[{key!r:.40}]")
        return {"dict": items}

    def decode(self, data: Any, place: str) -> Any:
        items = self._untag(data, "dict", dict, place).items()
        return {key: self._item.decode(item, f"{place}[{key!r:.40}]") for key, item in items}


class _Dataclass(Codec):
    def __init__(self, cls: Any, enclosing: Tuple[type, ...]):
        names = sorted(field.name for field in dataclasses.fields(cls))
        if cls in enclosing:
            raise TypeError(f"the dataclass {cls.__name__} must not contain itself")
        if sorted(inspect.signature(cls).parameters) != names:
            raise TypeError(f"the parameters of {cls.__name__}() must be exactly its fields")

        hints = get_type_hints(cls)
        self._fields = {name: codec_of(hints[name], (*enclosing, cls)) for name in names}
        self._class = cls
        self._tag = f"class {cls.__name__}"

        fields = ", ".join(f"{name}: {codec.name}" for name, codec in self._fields.items())
        self.name = f"{cls.__name__}({fields})"

    def encode(self, value: Any, place: str) -> Any:
        # An instance of a subclass would arrive without its own fields and methods.
        self._require(type(value) is self._class, value, place)
        return {self._tag: {name: codec.encode(getattr(value, name), f"{place}.{name}")
                            for name, codec in self._fields.items()}}

    def decode(self, data: Any, place: str) -> Any:
        fields: Dict[str, Any] = self._untag(data, self._tag, dict, place)
        self._require(fields.keys() == self._fields.keys(), data, place)
        return self._class(**{name: codec.decode(fields[name], f"{place}.{name}")
                              for name, codec in self._fields.items()})


class _Union(Codec):
    def __init__(self, alternatives: List[Codec]):
        names = sorted(codec.name for codec in alternatives)
        self.name = " | ".join(names)
        self._alternatives = alternatives
        if len(set(names)) != len(names):
            raise TypeError(f"the alternatives of {self.name} need different names")

    def _first_match(self, conversions: List[Any], value: Any, place: str) -> Any:
        errors = []
        for convert in conversions:
            try:
                return convert(value, place)
            except TypeError as error:
                errors.append(error)

        # An alternative that objects only to a part of the value is the one that was meant.
        in_parts = [error for error in errors if not str(error).startswith(f"{place} ")]
        raise in_parts[0] if len(in_parts) == 1 else _mismatch(place, self.name, value)

    def encode(self, value: Any, place: str) -> Any:
        return self._first_match([codec.encode for codec in self._alternatives], value, place)

    def decode(self, data: Any, place: str) -> Any:
        return self._first_match([codec.decode for codec in self._alternatives], data, place)


def codec_of(hint: Any, enclosing: Tuple[type, ...] = ()) -> Codec:
    """Return the codec for an annotation within the enclosing dataclasses, or raise TypeError."""
    if hint in (None, type(None)):
        return _Scalar("None", type(None))
    if hint in (bool, int, str):
        return _Scalar(hint.__name__, hint)
    # As for type checkers, an int is acceptable as a float (PEP 484).
    if hint is float:
        return _Scalar("float", float, int)
    if hint is bytes:
        return _Bytes()

    origin, args = get_origin(hint), get_args(hint)
    if origin is list and len(args) == 1:
        return _List(codec_of(args[0], enclosing))
    if origin is dict and len(args) == 2 and args[0] is str:
        return _Dict(codec_of(args[1], enclosing))
    if origin in (Union, types.UnionType):
        return _Union([codec_of(arg, enclosing) for arg in args])
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return _Dataclass(hint, enclosing)
    raise TypeError(f"a handler cannot have the type {hint!r}: use None, bool, int, float, "
                    "str, bytes, list[T], dict[str, T], a dataclass or a union")
