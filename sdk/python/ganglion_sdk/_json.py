"""JSON encoding of Python values, and parsing of lines that may contain hostile values."""

import base64
import contextlib
import dataclasses
import enum
import json
import operator
import os
import re
from collections.abc import Callable, Mapping, Sequence, Set
from typing import Any

from . import _pydantic

DEPTH_MAX = 200
_DIGITS_MAX = 4000

UNREADABLE = object()
"""Stands in for a payload that Python's JSON parser cannot read."""

_Scalar = str | int | float | None
_Default = Callable[[Any], Any]

_STRUCTURE = re.compile(rb'"[^"\\]*(?:\\.[^"\\]*)*"|[\[{]+|[\]}]+')

# From this length on, text and bytes bypass the JSON encoder, which is slow for each character.
_LONG = 4096
# Marks the place of long bytes. It is random and never sent, so no payload contains it.
_PLACEHOLDER = os.urandom(16).hex()
# The backslash is first, because the other escapes add backslashes.
_ESCAPES = {bytes([code]): json.dumps(chr(code))[1:-1].encode() for code in (*b'\\"', *range(32))}
_UNESCAPED = bytes(code for code in range(256) if bytes([code]) not in _ESCAPES)


def plain(value: Any) -> Any:
    """Returns the JSON form of a value whose type JSON lacks."""
    if isinstance(value, bytes | bytearray | memoryview):
        return base64.b64encode(value).decode("ascii")
    if isinstance(value, enum.Enum):
        return value.value
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if _pydantic.is_model(type(value)):
        return _pydantic.dump(value)
    if hasattr(value, "tolist"):
        return _pydantic.to_list(value)
    if hasattr(value, "__index__"):
        return operator.index(value)
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Set):
        return sorted(value, key=encode)  # Set order differs between processes.
    if isinstance(value, Sequence):
        return list(value)
    raise TypeError(f"a value of type {type(value).__name__} cannot be sent as JSON")


def _plain_key(key: Any) -> Any:
    name = key
    with contextlib.suppress(TypeError):
        while not isinstance(name, _Scalar | tuple | list | dict):
            name = plain(name)
    if not isinstance(name, _Scalar):
        raise TypeError(f"a dict key of type {type(key).__name__} cannot be sent as JSON")
    return name


def _with_plain_keys(value: Any, default: _Default) -> Any:
    """Converts keys as `plain` converts values, which `json.dumps` cannot be told to do."""
    if isinstance(value, _Scalar):
        return value
    if isinstance(value, list | tuple):
        return [_with_plain_keys(item, default) for item in value]
    if not isinstance(value, dict):
        return _with_plain_keys(default(value), default)
    result = {_plain_key(key): _with_plain_keys(item, default) for key, item in value.items()}
    if len(result) < len(value):  # Equal tensors are different keys.
        raise ValueError("a dict has several keys with the same value")
    return result


def _quoted(text: bytes) -> bytes:
    special = text.translate(None, _UNESCAPED)
    for character, escape in _ESCAPES.items():
        if character in special:
            text = text.replace(character, escape)
    return b'"%b"' % text


def encode(value: object, default: _Default = plain) -> bytes:
    """Returns `value` as compact JSON on one line."""
    if type(value) is int:
        return b"%d" % value
    if type(value) is str and len(value) >= _LONG:
        with contextlib.suppress(UnicodeEncodeError):
            return _quoted(value.encode())
    held: list[bytes] = []

    def hold(item: Any) -> Any:
        if type(item) in (bytes, bytearray) and len(item) >= _LONG:
            held.append(base64.b64encode(item))
            return _PLACEHOLDER
        return default(item)

    encoder = json.JSONEncoder(
        default=hold, allow_nan=False, ensure_ascii=False, separators=(",", ":")
    )
    try:
        try:
            text = encoder.encode(value)
        except TypeError:
            text = None
        if text is None:
            held.clear()
            text = encoder.encode(_with_plain_keys(value, hold))
    except ValueError as error:
        if "Out of range float" in str(error):
            raise ValueError("NaN and infinity cannot be sent as JSON") from None
        raise
    # backslashreplace turns a lone surrogate into its JSON escape.
    encoded = text.encode("utf-8", "backslashreplace")
    if not held:
        return encoded
    pairs = zip(encoded.split(_PLACEHOLDER.encode()), [*held, b""], strict=True)
    return b"".join(part for pair in pairs for part in pair)


def parse_call(line: bytes) -> Any:
    """Parses one line from the node.

    The node forwards payloads unchanged, and valid JSON can exceed Python's limits on nesting
    and on digits. Such a payload becomes UNREADABLE, so that it fails only its own call or answer.
    """
    try:
        return json.loads(line)
    except json.JSONDecodeError:
        raise
    except (RecursionError, ValueError):
        call = json.loads(
            _without_deep_values(line).decode("utf-8", "replace"),
            parse_constant=lambda _: UNREADABLE,
            parse_int=lambda digits: int(digits) if len(digits) <= _DIGITS_MAX else UNREADABLE,
        )
    params = call.get("params") if isinstance(call, dict) else None
    if isinstance(params, dict):
        responses = params.get("responses")
        for holder in [params, *(responses if isinstance(responses, list) else [])]:
            for key in ("input", "secret", "output", "action"):
                if isinstance(holder, dict) and _contains_unreadable(holder.get(key)):
                    holder[key] = UNREADABLE
    return call


def parse_output(line: bytes) -> Any:
    """Parses an answer that the node has sent on a line of its own, as `parse_call` would."""
    try:
        return json.loads(line)
    except (RecursionError, ValueError):
        return UNREADABLE


def _without_deep_values(line: bytes) -> bytes:
    """Replaces each array or object that is nested deeper than DEPTH_MAX with NaN."""
    kept: list[bytes] = []
    depth = resume = 0
    for token in _STRUCTURE.finditer(line):
        start, end = token.span()
        before = depth
        if line[start] in b"[{":
            depth += end - start
            if before <= DEPTH_MAX < depth:
                kept += [line[resume : start + DEPTH_MAX - before], b"NaN"]
        elif line[start] in b"]}":
            depth -= end - start
            if depth <= DEPTH_MAX < before:
                resume = start + before - DEPTH_MAX
    if depth <= DEPTH_MAX:
        kept.append(line[resume:])
    return b"".join(kept)


def _contains_unreadable(value: object) -> bool:
    pending = [value]
    while pending:
        item = pending.pop()
        if item is UNREADABLE:
            return True
        if isinstance(item, list):
            pending.extend(item)
        elif isinstance(item, dict):
            pending.extend(item.values())
    return False
