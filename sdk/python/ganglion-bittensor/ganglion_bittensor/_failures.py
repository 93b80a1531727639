"""Turns the errors of the endpoint and of its clients into the launcher's exceptions."""

import ast
import contextlib
import functools
import re
from collections.abc import Iterator
from typing import Any

from ganglion_sdk import GanglionError

from ._text import printable
from .errors import NodeError, Rejected, UnsupportedCall

_UNSUPPORTED, _NO_METHOD, _NODE_DOWN, _INVALID_TRANSACTION = -32001, -32601, -32002, 1010
# The clients have no exception type for an item that the metadata lacks.
_ABSENT = re.compile(
    r"(?:Pallet|Storage function|Runtime API Call|Call function|Call) "
    r"['\"]?([\w.]+)['\"]? not found"
    r"|Metadata pallet not found for module '(\w+)'"
)


@contextlib.contextmanager
def translated(method: str | None = None) -> Iterator[None]:
    """Raises our exception in place of a client's. An unsupported call is named `method`."""
    try:
        yield
    except UnsupportedCall as error:
        if method is not None:
            _rename(error, method)
        raise
    except Exception as error:
        ours = None if isinstance(error, GanglionError) else _translate(error)
        if ours is None:
            raise
        if method is not None and isinstance(ours, UnsupportedCall):
            _rename(ours, method)
        raise ours from None


@contextlib.contextmanager
def connecting(url: str) -> Iterator[None]:
    """Names the endpoint if a connection to it fails."""
    try:
        yield
    except ConnectionError as error:
        raise NodeError(
            f"cannot reach Ganglion's subtensor endpoint at {url}: "
            "if that lasts, start this process again with `ganglion-bittensor run`"
        ) from error


def of_response(response: object, usual: Any) -> Exception | None:
    """Returns the exception for a JSON-RPC error that has a counterpart in `errors`."""
    error = response.get("error", response) if isinstance(response, dict) else None
    if not isinstance(error, dict) or "code" not in error:
        return None
    text = printable(error.get("data") or error.get("message"))
    if error["code"] in (_UNSUPPORTED, _NO_METHOD):
        return _both(UnsupportedCall, usual)(*text.split(" is not supported: ", 1))
    ours = {_NODE_DOWN: NodeError, _INVALID_TRANSACTION: Rejected}.get(error["code"])
    return None if ours is None else _both(ours, usual)(text)


def _translate(error: Exception) -> Exception | None:
    text = str(error)
    usual: Any = type(error)
    if absent := _ABSENT.match(text):
        return _both(UnsupportedCall, usual)(absent[1] or absent[2])
    if usual.__name__ == "SubstrateRequestException":
        # The clients keep a response only as its `repr`.
        with contextlib.suppress(ValueError, SyntaxError):
            return of_response(ast.literal_eval(text), usual)
    return None


def _rename(error: UnsupportedCall, method: str) -> None:
    # The SDK's methods call each other. The outermost one and the first cause remain.
    cause, *reason = vars(error).setdefault("_first", error.args)
    if not cause.startswith(method):
        error.args = (method, f"{reason[0]} ({cause})")


@functools.cache
def _both(ours: Any, theirs: Any) -> type[Exception]:
    """Returns a class that handlers written for a chain catch too. It is pickled as `ours`."""
    members = {"__module__": ours.__module__, "__reduce__": lambda self: (ours, self.args)}
    return type(ours.__name__, (ours, theirs), members)
