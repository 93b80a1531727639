"""JSON with numpy arrays packed as base64.

`encode`, `decode` and `reader` serve the steps of episodes, and must keep accepting what released
validators accept. `PACKED` serves tasks and answers with `packed_arrays=True`, and is stricter.
"""

import binascii
import contextlib
import functools
import itertools
import json
import math
import operator
import struct
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import _base64, _json, _pydantic
from ._hints import Compiler, Converter, Mismatch, scalar_hint

KEY = "$array"
DIMENSIONS_MAX = 16
# An empty array's shape is not bounded by its data, but converting or reducing it allocates.
_EMPTY_SHAPE_MAX = 1 << 20
_CODES = {
    "bool": "|b1",
    "int8": "|i1",
    "uint8": "|u1",
    **{
        f"{kind}{8 * size}": f"<{kind[0]}{size}"
        for kind in ("int", "uint", "float")
        for size in (2, 4, 8)
    },
}
_NAMES = {code[1:]: name for name, code in _CODES.items()}
_STRUCT_CODES = dict(zip(_CODES, "?bBhiqHIQefd", strict=True))
# By kind, the dtype that numpy gives a list of an array's items.
_WIDE = {"b": "bool", "i": "int64", "u": "int64", "f": "float64"}
_CONTAINERS = frozenset((list, dict))


def _pack(value: Any) -> Any:
    numpy = sys.modules.get("numpy")
    if numpy and isinstance(value, numpy.ndarray) and value.ndim:
        name = _NAMES.get(value.dtype.str[1:])
        if name:
            data = value.astype(_CODES[name], copy=False).tobytes()
            return {KEY: data, "dtype": name, "shape": value.shape}
    return _json.plain(value)


def encode(value: object) -> bytes:
    """Returns `value` as JSON on one line."""
    return _json.encode(value, _pack)


def _count(shape: Any, trusted: bool) -> int:
    """Returns the number of items in an array of this shape."""
    if type(shape) is not list or not 1 <= len(shape) <= DIMENSIONS_MAX:
        raise Mismatch(f"an array must have 1 to {DIMENSIONS_MAX} dimensions")
    if not all(type(length) is int and 0 <= length < 1 << 32 for length in shape):
        raise Mismatch("an array has an invalid shape")
    count: int = math.prod(shape)
    if not (count or trusted) and (shape[0] or math.prod(filter(None, shape)) > _EMPTY_SHAPE_MAX):
        raise Mismatch("an empty array's shape must be small, and start with 0")
    return count


def _unpack(packed: dict[str, Any], trusted: bool) -> Any:
    name, shape = packed.get("dtype"), packed.get("shape")
    if type(name) is not str or name not in _CODES:
        raise Mismatch("an array's dtype must be one of " + ", ".join(_CODES))
    size = _count(shape, trusted) * int(_CODES[name][2])
    try:
        data = _base64.decode(packed[KEY])
    except (TypeError, ValueError):
        raise Mismatch("an array's data is not base64") from None
    if len(data) != size:
        raise Mismatch("an array's data does not fit its shape")
    try:
        import numpy
    except ImportError:
        raise Mismatch("cannot read a packed array without numpy") from None
    # astype makes the array writable, and each boolean 0 or 1.
    array = numpy.frombuffer(data, "u1" if name == "bool" else _CODES[name]).astype(name)
    if not trusted and array.dtype.kind == "f" and not numpy.isfinite(array).all():
        raise Mismatch("expected finite numbers")
    return array.reshape(packed["shape"])


def decode(value: Any, trusted: bool, depth: int = 0) -> Any:
    """Unpacks the arrays in a JSON value. Unless it is trusted, all its numbers must be finite."""
    kind = type(value)
    if depth > _json.DEPTH_MAX:
        raise Mismatch("nested too deeply")
    if kind is dict:
        if KEY in value:
            return _unpack(value, trusted)
        return {key: decode(item, trusted, depth + 1) for key, item in value.items()}
    if kind is list and not (trusted and {list, dict}.isdisjoint(map(type, value))):
        return [decode(item, trusted, depth + 1) for item in value]
    if kind is float and not math.isfinite(value):  # Python reads 1e999 as infinity.
        raise Mismatch("expected a finite number")
    return value


def reader(convert: Converter, name: str, *, trusted: bool) -> Converter:
    """Returns a converter that also accepts packed arrays, even where the hint has a list."""

    def read(value: Any) -> Any:
        try:
            value = decode(value, trusted)
        except Mismatch as mismatch:
            raise mismatch.within(name) from None
        try:
            return convert(value)
        except Mismatch as mismatch:
            try:
                with_lists = json.loads(_json.encode(value))
            except (TypeError, ValueError):
                raise mismatch from None
        return convert(with_lists)

    return read


def _check_shape(shape: Any, name: str) -> int:
    """Returns an array's size in bytes. Its nested lists must not be far larger than its data."""
    size = _count(shape, trusted=True) * int(_CODES[name][2])
    lists = sum(itertools.accumulate(shape[:-1], operator.mul))
    # A picture with one channel fits. The constant is small, as an answer can have many arrays.
    fits = lists <= size + size // 8 + DIMENSIONS_MAX
    if not fits or (not size and math.prod(filter(None, shape)) > _EMPTY_SHAPE_MAX):
        raise Mismatch("an array's shape is too large for its data")
    return size


def _as_numpy(value: Any) -> Any:
    """Returns the numpy array of an array or a tensor, and None for any other value."""
    torch = sys.modules.get("torch")
    if torch and isinstance(value, torch.Tensor):
        # numpy lacks some of torch's types, and may not be installed.
        with contextlib.suppress(TypeError, RuntimeError):
            tensor = value.detach().cpu()
            return (tensor.float() if tensor.dtype == torch.bfloat16 else tensor).numpy()
    numpy = sys.modules.get("numpy")
    is_array = numpy and isinstance(value, numpy.ndarray) and not hasattr(value, "mask")
    return value if is_array else None


def packed_form(value: Any) -> dict[str, Any] | None:
    """Returns the packed form, with its data still as bytes, or None if `value` has none."""
    array = _as_numpy(value)
    if array is None or not (name := _NAMES.get(array.dtype.str[1:])):
        return None
    shape = list(array.shape)
    try:
        _check_shape(shape, name)
    except Mismatch:
        return None
    if array.dtype.kind == "f" and not sys.modules["numpy"].isfinite(array).all():
        raise ValueError("NaN and infinity cannot be sent as JSON")
    return {KEY: array.astype(_CODES[name], copy=False).tobytes(), "dtype": name, "shape": shape}


def _pack_payload(value: Any) -> Any:
    if _pydantic.is_model(type(value)):
        return _pydantic.dump(value, _pack_field)
    return packed_form(value) or _json.plain(value)


def _pack_field(value: Any) -> Any:
    packed = packed_form(value)
    return {**packed, KEY: _json.plain(packed[KEY])} if packed else _pydantic.to_list(value)


def _is_packed(value: Any) -> bool:
    return type(value) is dict and KEY in value


def contains_packed(value: Any) -> bool:
    """Returns whether a JSON value has a packed array at any depth."""
    pending, seen = [value], set[int]()  # A miner's function may have made its input cyclic.
    while pending:
        item = pending.pop()
        if _is_packed(item):
            return True
        if type(item) in _CONTAINERS and id(item) not in seen:
            seen.add(id(item))
            pending.extend(item.values() if type(item) is dict else item)
    return False


def _from_base64(text: Any) -> bytes:
    """Accepts only canonical base64. What else Python accepts depends on its version."""
    with contextlib.suppress(TypeError, ValueError):
        data = _base64.decode(text)
        end = binascii.b2a_base64(data[-(len(data) % 3 or 3) :], newline=False).decode()
        # With this length and this end, the decoder cannot have skipped a character.
        if len(text) == (len(data) + 2) // 3 * 4 and text.endswith(end):
            return data
    raise Mismatch("invalid base64")


def _parts(packed: dict[str, Any]) -> tuple[bytes, str, list[int]]:
    """Returns the checked data, dtype and shape."""
    if packed.keys() != {KEY, "dtype", "shape"}:
        raise Mismatch(f"a packed array must have exactly the keys {KEY}, dtype and shape")
    data, name, shape = packed[KEY], packed["dtype"], packed["shape"]
    if type(name) is not str or name not in _CODES:
        raise Mismatch("an array's dtype must be one of " + ", ".join(_CODES))
    size = _check_shape(shape, name)
    if type(data) is not bytes:  # Only `packed_form` gives bytes.
        data = _from_base64(data)
    if len(data) != size:
        raise Mismatch("an array's data does not fit its shape")
    return data, name, shape


def _to_list(packed: dict[str, Any]) -> list[Any]:
    """Needs no numpy, so that a score does not depend on whether it is installed."""
    data, name, shape = _parts(packed)
    items = list(struct.unpack(f"<{math.prod(shape)}{_STRUCT_CODES[name]}", data))
    # The sum is the faster test, but it can overflow.
    if "float" in name and not (math.isfinite(sum(items)) or all(map(math.isfinite, items))):
        raise Mismatch("expected finite numbers")
    for axis in range(len(shape) - 1, 0, -1):
        step = shape[axis]
        items = [items[row * step : (row + 1) * step] for row in range(math.prod(shape[:axis]))]
    return items


def _to_array(packed: dict[str, Any]) -> Any:
    """Returns a writable array or, without numpy, nested lists."""
    try:
        import numpy
    except ImportError:
        return _to_list(packed)
    data, name, shape = _parts(packed)
    array = numpy.frombuffer(data, "u1" if name == "bool" else _CODES[name]).astype(name)
    if array.dtype.kind == "f" and not numpy.isfinite(array).all():
        raise Mismatch("expected finite numbers")
    return array.reshape(shape)


def _replace_packed(value: Any, unpack: Converter, depth: int = 0) -> Any:
    kind = type(value)
    if kind not in _CONTAINERS:
        return value
    if depth > _json.DEPTH_MAX:
        raise Mismatch("nested too deeply")
    if kind is dict and KEY in value:
        return unpack(value)
    if _CONTAINERS.isdisjoint(map(type, value if kind is list else value.values())):
        return value
    if kind is list:
        return [_replace_packed(item, unpack, depth + 1) for item in value]
    return {key: _replace_packed(item, unpack, depth + 1) for key, item in value.items()}


class _KeepingTypes(Compiler):
    """Reads a packed array with the sender's dtype, unless the hint asks for something else."""

    def _any(self) -> Converter:
        return lambda value: _replace_packed(value, _to_array)

    def _for_ndarray(self, packed: dict[str, Any], scalar: Any) -> Any:
        return _to_array(packed)

    def _class(self, cls: Any, args: tuple[Any, ...]) -> Converter:
        convert = super()._class(cls, args)
        if cls in (type(None), bool, int, float, str):
            return convert
        if cls in (bytes, bytearray):
            return lambda value: cls(_from_base64(value)) if type(value) is str else convert(value)
        if _pydantic.is_ndarray(cls):
            scalar, rows = scalar_hint(args), self._any()
            return lambda value: convert(
                self._for_ndarray(value, scalar) if _is_packed(value) else rows(value)
            )
        return lambda value: convert(_to_list(value) if _is_packed(value) else value)

    def _model(self, hint: Any) -> Converter:
        validate, compiled = super()._model(hint), functools.cache(self.compile)

        def field(hint: Any, value: Any) -> Any:
            if hint is Any or (hint is bytes and type(value) is str):
                return compiled(hint)(value)
            if _pydantic.is_ndarray(hint):
                with contextlib.suppress(Mismatch):  # The model's validators may still accept it.
                    return compiled(hint)(value)
            return _to_list(value) if _is_packed(value) else value

        return lambda value: validate(
            _replace_packed(_pydantic.map_fields(hint, value, field), _to_list)
        )


class _AsLists(_KeepingTypes):
    """Reads a packed array exactly as the nested lists of its items would be read.

    A miner could otherwise choose a dtype in which the scorer's arithmetic wraps or overflows.
    """

    def _any(self) -> Converter:
        return lambda value: _replace_packed(value, _to_list)

    def _for_ndarray(self, packed: dict[str, Any], scalar: Any) -> Any:
        array = _to_array(packed)
        if not array.size or (array.dtype == "uint64" and int(array.max()) >> 63):
            return array.tolist()  # numpy has rules of its own for these lists.
        if array.dtype.type is scalar:
            return array
        return array.astype(_WIDE[array.dtype.kind], copy=False)


@dataclass(frozen=True)
class Codec:
    """How a worker or a client writes and reads payloads."""

    default: Callable[[Any], Any]
    """For `_json.encode`."""
    values: type[Compiler]
    """Reads everything except the answers to score."""
    answers: type[Compiler]


PLAIN = Codec(_json.plain, Compiler, Compiler)
PACKED = Codec(_pack_payload, _KeepingTypes, _AsLists)
