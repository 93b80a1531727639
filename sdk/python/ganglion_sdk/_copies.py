"""Gives each call of a user's function a value of its own."""

import marshal
from collections.abc import Callable
from typing import Any

_IMMUTABLE = (str, bytes, int, float, bool, type(None))


def copier(value: Any) -> Callable[[], Any]:
    """Returns a function that makes copies of a JSON value as it is now."""
    if type(value) not in (list, dict):
        return lambda: value
    # This is many times faster than `copy.deepcopy`, or than parsing the JSON again.
    frozen = marshal.dumps(value)
    return lambda: marshal.loads(frozen)


class Argument:
    """A JSON value that several calls receive, and that each may change.

    Raises Mismatch if `convert` does not accept the value.
    """

    def __init__(self, value: Any, convert: Callable[[Any], Any]) -> None:
        # A converted value can share parts with the JSON value, so the copy is taken first.
        self._copy, self._convert = copier(value), convert
        self._unused = [convert(value)]

    def take(self) -> Any:
        """Returns a converted value that no other call can have changed."""
        if not self._unused:
            return self._convert(self._copy())
        return self._unused[0] if type(self._unused[0]) in _IMMUTABLE else self._unused.pop()
