"""Gives each call of a user's function a value of its own."""

import marshal
from collections.abc import Callable
from typing import Any

from ._pydantic import is_ndarray

_IMMUTABLE = {str, bytes, int, float, bool, type(None)}


def copier(value: Any) -> Callable[[], Any]:
    """Returns a function that makes copies of a JSON value as it is now."""
    if type(value) not in (list, dict):
        return lambda: value
    # This is many times faster than `copy.deepcopy`, or than parsing the JSON again.
    frozen = marshal.dumps(value)
    return lambda: marshal.loads(frozen)


def argument(value: Any, convert: Callable[[Any], Any]) -> Callable[[], Any]:
    """Returns a function that gives each of several calls its own conversion of a JSON value.

    Raises Mismatch if `convert` does not accept the value.
    """
    # A converted value can share parts with the JSON value, so the copy is taken first.
    copy = copier(value)
    first = convert(value)
    if type(first) in _IMMUTABLE:
        return lambda: first
    # Copying a long vector takes a small part of the time that converting it again would.
    if is_ndarray(type(first)) or (type(first) is list and set(map(type, first)) <= _IMMUTABLE):
        return lambda: first.copy()
    unused = [first]
    return lambda: unused.pop() if unused else convert(copy())
