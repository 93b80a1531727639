"""Compiles type hints into functions that validate and convert JSON values."""

import base64
import dataclasses
import enum
import json
import math
import re
import types
import typing
from collections import abc
from collections.abc import Callable
from typing import Annotated, Any, Literal, get_args, get_origin, get_type_hints

from . import _base64, _pydantic
from ._json import UNREADABLE
from ._text import printable
from .errors import DefinitionError

Converter = Callable[[Any], Any]
_SCALAR_KEY = re.compile(r"true|false|null|-?(0|[1-9][0-9]{0,39})(\.[0-9]+)?(e[-+]?[0-9]{1,3})?")

_JSON_NAMES: dict[type, str] = {
    type(None): "null",
    bool: "a boolean",
    int: "an integer",
    float: "a number",
    str: "a string",
    list: "an array",
    dict: "an object",
}
_ARRAYS: dict[Any, type] = {
    list: list,
    set: set,
    frozenset: frozenset,
    abc.Sequence: list,
    abc.MutableSequence: list,
    abc.Collection: list,
    abc.Iterable: list,
    abc.Set: set,
}
_QUALIFIERS = ("Required", "NotRequired", "ReadOnly", "Final")


class Mismatch(ValueError):
    """A value does not fit its type hint. The message starts with the path to the value."""

    def __init__(self, problem: str, path: str = "") -> None:
        super().__init__(f"{path}: {problem}" if path else problem)
        self.problem = problem
        self.path = path

    def within(self, step: str) -> "Mismatch":
        """Returns this error with `step` prepended to its path."""
        return Mismatch(self.problem, step + self.path)


def converter(hint: Any, name: str, compiler: "type[Compiler] | None" = None) -> Converter:
    """Returns a converter for `hint` whose errors call the value `name`.

    Raises DefinitionError if the hint has no JSON form.
    """
    convert = (compiler or Compiler)().compile(hint)

    def checked(value: Any) -> Any:
        if value is UNREADABLE:
            raise Mismatch("nested too deeply, or contains a number that is too long", name)
        try:
            return _at(name, convert, value)
        except RecursionError:
            raise Mismatch("nested too deeply", name) from None

    return checked


def _at(step: str, convert: Converter, value: Any) -> Any:
    try:
        return convert(value)
    except Mismatch as mismatch:
        raise mismatch.within(step) from None


def _expected(what: str, value: Any) -> Mismatch:
    return Mismatch(f"expected {what}, got {_JSON_NAMES.get(type(value), 'another type')}")


def _exactly(kind: type, value: Any) -> Any:
    if type(value) is not kind:
        raise _expected(_JSON_NAMES[kind], value)
    return value


def _float(value: Any) -> float:
    if type(value) not in (int, float):
        raise _expected("a number", value)
    try:
        if math.isfinite(value):
            return float(value)
    except OverflowError:
        pass
    raise Mismatch("expected a finite number")


def _bytes(value: Any) -> bytes:
    if type(value) is not str:
        raise _expected("a base64 string", value)
    try:
        return _base64.decode(value, lambda text: base64.b64decode(text, validate=True))
    except ValueError:
        raise Mismatch("invalid base64") from None


def _one_of(choices: list[tuple[Any, Any]]) -> Converter:
    """Maps each allowed JSON value to a Python value."""

    def convert(value: Any) -> Any:
        for allowed, result in choices:
            if type(allowed) is type(value) and allowed == value:
                return result
        raise Mismatch("expected one of " + ", ".join(repr(allowed) for allowed, _ in choices))

    return convert


def _key(convert: Converter) -> Converter:
    """JSON writes a key that is a number or a boolean as a string."""

    def convert_key(name: Any) -> Any:
        try:
            return convert(name)
        except Mismatch:
            if not _SCALAR_KEY.fullmatch(name):
                raise
        return convert(json.loads(name))

    return convert_key


def _guarded(build: Converter) -> Converter:
    """Turns the exceptions of a constructor or validator into mismatches."""

    def convert(value: Any) -> Any:
        try:
            return build(value)
        except Mismatch:
            raise
        except (ValueError, TypeError, OverflowError) as error:
            raise Mismatch(printable(str(error))) from None

    return convert


def scalar_hint(args: tuple[Any, ...]) -> Any:
    """Returns the type of an array's items, from the arguments of an `ndarray` hint."""
    return next(iter(get_args(args[-1])), args[-1]) if args else None


def _has_text(items: list[Any]) -> bool:
    kinds = set(map(type, items))
    if str in kinds or list not in kinds:
        return str in kinds
    return any(_has_text(item) for item in items if type(item) is list)


def _ndarray(args: tuple[Any, ...]) -> Converter:
    import numpy

    scalar = scalar_hint(args)
    concrete = scalar in set(numpy.sctypeDict.values())

    def convert(value: Any) -> Any:
        is_unpacked = type(value) is numpy.ndarray  # Checked by `_arrays`.
        if is_unpacked and (not concrete or value.dtype == scalar):
            return value
        # numpy would give every item the size of the longest text.
        if not is_unpacked and _has_text(_exactly(list, value)):
            raise Mismatch("expected an array of numbers")
        array = numpy.asarray(value)
        if array.dtype.kind not in "biuf":
            raise Mismatch("expected an array of numbers")
        with numpy.errstate(all="ignore"):
            result = array.astype(scalar) if concrete else array
        if not numpy.isfinite(result).all():
            raise Mismatch("expected finite numbers")
        if result.dtype.kind in "biu" and not numpy.array_equal(result, array):
            raise Mismatch(f"expected numbers that fit {result.dtype}")
        return result

    return _guarded(convert)


def _qualifier(hint: Any) -> str | None:
    name = getattr(get_origin(hint), "_name", None)
    return name if name in _QUALIFIERS else None


class Compiler:
    """Compiles hints for plain JSON. `_arrays` extends it to packed arrays."""

    def __init__(self) -> None:
        self._named: dict[Any, Converter] = {}

    def compile(self, hint: Any) -> Converter:
        origin, args = get_origin(hint) or hint, get_args(hint)
        if hint in (Any, object) or isinstance(hint, typing.TypeVar):
            return self._any()
        if _pydantic.is_model(hint) or _pydantic.has_constraints(hint):
            return _guarded(self._model(hint))
        if origin is Annotated or _qualifier(hint):
            return self.compile(args[0])
        if origin in (typing.Union, types.UnionType):
            return self._union(args)
        if origin is Literal:
            return _one_of([(getattr(arg, "value", arg), arg) for arg in args])
        if hasattr(hint, "__supertype__"):  # NewType
            return self.compile(hint.__supertype__)
        if type(origin).__name__ == "TypeAliasType":
            return self._alias(origin, args)
        for known, convert in self._named.items():
            if hint == known.__name__:  # Python 3.10 leaves the name in list["Tree"] unresolved.
                return convert
        if hint is None or isinstance(origin, type):
            return self._class(type(None) if hint is None else origin, args)
        raise DefinitionError(f"the type {hint!r} has no JSON form")

    def _any(self) -> Converter:
        return lambda value: value

    def _model(self, hint: Any) -> Converter:
        return _pydantic.validator(hint)

    def _class(self, cls: Any, args: tuple[Any, ...]) -> Converter:
        if cls in (type(None), bool, int, str):
            return lambda value: _exactly(cls, value)
        if cls is float:
            return _float
        if cls in (bytes, bytearray):
            return lambda value: cls(_bytes(value))
        if cls in _ARRAYS:
            return self._array(_ARRAYS[cls], args[0] if args else Any)
        if cls is tuple:
            if not args or args[-1] is Ellipsis:
                return self._array(tuple, args[0] if args else Any)
            return self._tuple(args)
        if cls in (dict, abc.Mapping, abc.MutableMapping):
            return self._mapping(*(args or (str, Any)))
        if issubclass(cls, enum.Enum):
            return _one_of([(member.value, member) for member in cls])
        if _pydantic.is_ndarray(cls):
            return _ndarray(args)
        return self._recursive(cls, lambda: self._record(cls))

    def _alias(self, alias: Any, args: tuple[Any, ...]) -> Converter:
        if args:
            return self.compile(alias.__value__[args])
        return self._recursive(alias, lambda: self.compile(alias.__value__))

    def _recursive(self, key: Any, build: Callable[[], Converter]) -> Converter:
        """Compiles a named type once, so that it may refer to itself."""
        if key not in self._named:
            self._named[key] = lambda value: self._named[key](value)
            self._named[key] = build()
        return self._named[key]

    def _union(self, hints: tuple[Any, ...]) -> Converter:
        alternatives = [self.compile(hint) for hint in hints]

        def convert(value: Any) -> Any:
            mismatches: list[Mismatch] = []
            for alternative in alternatives:
                try:
                    result = alternative(value)
                except Mismatch as mismatch:
                    mismatches.append(mismatch)
                else:
                    # Their tracebacks refer to this frame. That cycle would keep the value alive.
                    mismatches.clear()
                    return result
            # The alternative that got furthest is most likely the intended one.
            deepest = max(mismatches, key=lambda mismatch: len(mismatch.path))
            raise deepest if deepest.path else Mismatch("; or ".join(map(str, mismatches)))

        return convert

    def _array(self, cls: type, hint: Any) -> Converter:
        item = self.compile(hint)

        def convert(value: Any) -> Any:
            _exactly(list, value)
            # Long arrays of scalars are checked without a Python call per item.
            kinds = set(map(type, value))
            if hint in (bool, int, str) and kinds <= {hint}:
                return cls(value)
            if hint is float and kinds <= {float} and math.isfinite(sum(value)):
                return cls(value)
            result: list[Any] = []
            try:
                for element in value:
                    result.append(item(element))
            except Mismatch as mismatch:
                raise mismatch.within(f"[{len(result)}]") from None
            return cls(result)

        return _guarded(convert)

    def _tuple(self, hints: abc.Sequence[Any]) -> Converter:
        items = [self.compile(hint) for hint in hints]

        def convert(value: Any) -> Any:
            if len(_exactly(list, value)) != len(items):
                raise Mismatch(f"expected {len(items)} items, got {len(value)}")
            return tuple(_at(f"[{i}]", item, value[i]) for i, item in enumerate(items))

        return convert

    def _mapping(self, key_hint: Any, value_hint: Any) -> Converter:
        key = _guarded(int) if key_hint is int else _key(self.compile(key_hint))
        item = self.compile(value_hint)

        def convert(value: Any) -> Any:
            result = {}
            for name, element in _exactly(dict, value).items():
                try:
                    result[key(name)] = item(element)
                except Mismatch as mismatch:
                    raise mismatch.within(f"[{name[:40]!r}]") from None
            return result

        return convert

    def _record(self, cls: Any) -> Converter:
        is_typed_dict = hasattr(cls, "__required_keys__")
        is_named_tuple = issubclass(cls, tuple) and hasattr(cls, "_fields")
        if not (is_typed_dict or is_named_tuple or dataclasses.is_dataclass(cls)):
            raise DefinitionError(f"the type {cls.__name__} has no JSON form")
        try:
            hints = get_type_hints(cls, localns={cls.__name__: cls}, include_extras=True)
        except NameError as error:
            raise DefinitionError(f"invalid type hint in {cls.__name__}: {error}") from None
        if is_named_tuple:
            items = self._tuple([hints.get(name, Any) for name in cls._fields])
            return lambda value: cls(*items(value))
        if is_typed_dict:
            # __required_keys__ misses qualifiers in annotations that are strings.
            required = {*cls.__required_keys__}
            required |= {name for name, hint in hints.items() if _qualifier(hint) == "Required"}
            required -= {name for name, hint in hints.items() if _qualifier(hint) == "NotRequired"}
            return self._object(cls, hints, required)
        fields = [field for field in dataclasses.fields(cls) if field.init]
        required = {
            field.name
            for field in fields
            if field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
        }
        return self._object(cls, {field.name: hints[field.name] for field in fields}, required)

    def _object(self, cls: Any, hints: dict[str, Any], required: set[str]) -> Converter:
        fields = {name: self.compile(hint) for name, hint in hints.items()}

        def convert(value: Any) -> Any:
            if missing := required - _exactly(dict, value).keys():
                raise Mismatch("missing", f".{min(missing)}")
            arguments = {}
            for name, read in fields.items():
                try:
                    if name in value:
                        arguments[name] = read(value[name])
                except Mismatch as mismatch:
                    raise mismatch.within(f".{name}") from None
            return cls(**arguments)

        return _guarded(convert)
