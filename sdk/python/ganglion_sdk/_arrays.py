"""The encoding of observations and actions: JSON, with numpy arrays packed as base64."""

import binascii
import json
import math
import sys
from typing import Any

from . import _json
from ._hints import Converter, Mismatch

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


def _pack(value: Any) -> Any:
    numpy = sys.modules.get("numpy")
    if numpy and isinstance(value, numpy.ndarray) and value.ndim:
        name = _NAMES.get(value.dtype.str[1:])
        if name:
            data = value.astype(_CODES[name], copy=False).tobytes()
            text = binascii.b2a_base64(data, newline=False).decode("ascii")
            return {KEY: text, "dtype": name, "shape": value.shape}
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
        data = binascii.a2b_base64(packed[KEY])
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
