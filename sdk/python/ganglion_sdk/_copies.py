"""Gives each call of a user's function a value of its own."""

import marshal
import pickle
from collections.abc import Callable
from typing import Any

_IMMUTABLE = (str, bytes, int, float, bool, type(None))
_CONTAINERS = (list, dict)


def copy_containers(value: Any) -> Any:
    """Copies lists and dicts at every depth. Other objects, such as a model, stay shared."""
    if type(value) is dict:
        return {key: copy_containers(item) for key, item in value.items()}
    return list(map(copy_containers, value)) if type(value) is list else value


def conversions(value: Any, convert: Callable[[Any], Any]) -> Callable[[], Any]:
    """Returns a function that gives a new conversion of a JSON value each time.

    Raises Mismatch if `convert` does not accept the value.
    """
    # A conversion can share parts with the JSON value, and its user can change those.
    frozen = marshal.dumps(value) if type(value) in _CONTAINERS else None
    unused = [convert(value)]
    return lambda: unused.pop() if unused else convert(marshal.loads(frozen) if frozen else value)


def copies(value: Any, convert: Callable[[Any], Any]) -> Callable[[], Any]:
    """Like `conversions`, but for many calls: unpickling is far faster than converting."""
    converted = conversions(value, convert)
    first = converted()
    if type(first) in _IMMUTABLE:
        return lambda: first
    try:
        frozen = pickle.dumps(first)
        pickle.loads(frozen)
    except Exception:  # For example, its class is local, or it holds a connection.
        return converted
    return lambda: pickle.loads(frozen)
