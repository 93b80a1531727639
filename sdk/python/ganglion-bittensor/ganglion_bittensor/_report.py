"""Tells a testnet about refused calls, and about the differences from subtensor that a neuron uses.

Neurons catch exceptions, so the run would pass in silence. Nothing here changes a result.
"""

import contextlib
import functools
import re
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Any

from ._patch import Arguments, Method, around, done, within
from ._text import printable

path: str | None = None
"""The endpoint's log, which the testnet reads. None outside a testnet."""

_PREFIX = "subtensor: warning: "
_REMEMBERED_MAX = 1024
_ONE_ALPHA = (1, 10**9)  # As a `Balance`, and in rao.
# The clients' methods whose first two arguments name something in the metadata.
_RETURN_NONE = ("get_metadata_call_function", "get_constant")
_RAISE = ("query", "query_map", "query_batch", "create_storage_key", "runtime_call", "compose_call")
_NOT_FOUND = re.compile(r"(pallet|storage|call)\b.*not found", re.IGNORECASE)
_REMOVED = ("rank", "ranks", "pruning_score", "Rank", "Trust", "PruningScores")
_in_sdk = ContextVar("in_sdk", default=False)


def warn(message: object) -> None:
    """Adds a line to the testnet's problems, once per process."""
    if path is not None:
        _append(path, printable(message))


@functools.lru_cache(_REMEMBERED_MAX)
def _append(file: str, line: str) -> None:
    with contextlib.suppress(OSError), open(file, "ab") as log:
        log.write(f"{_PREFIX}{line}\n".encode())


def differs(message: str) -> None:
    """Warns about behaviour that a strict testnet does not have."""
    warn(f"{message}; set strict = true in [testnet]")


def used(name: str, value: Any) -> None:
    """Warns if a field, storage item or runtime call has another value in a strict testnet."""
    # A single neuron's trust is 0 on subtensor too.
    if name in _REMOVED or (name == "trust" and isinstance(value, list | tuple)):
        if value is not None:
            differs(f"{name} has values here, but subtensor no longer computes it")
    elif name in ("alpha_out_emission", "SubnetAlphaOutEmission", "get_block_emission"):
        if hasattr(value, "__float__") and float(value) not in _ONE_ALPHA:
            differs(f"{name} is not subtensor's emission of 1 alpha per block")
    elif name in ("weights_rate_limit", "commit_reveal_weights_enabled") and value:
        differs(f"{name} is {value} in the SDK, but weights are accepted at once and at any rate")
    elif name == "extrinsic_receipt" and value is None:
        differs("extrinsic_receipt is None, because the launcher sends the extrinsic")


@contextlib.contextmanager
def in_sdk() -> Iterator[None]:
    """Marks the SDK's own code, which reads every field whether or not the neuron needs it."""
    token = _in_sdk.set(True)
    try:
        yield
    finally:
        _in_sdk.reset(token)


def watch_fields(cls: Any) -> None:
    """Checks the attributes that a neuron reads from one of the SDK's results."""

    def read(self: object, name: str) -> Any:
        value = object.__getattribute__(self, name)
        if not _in_sdk.get():
            used(name, value)
        return value

    cls.__getattribute__ = read
    for name in vars(cls).keys() & {"__repr__", "__str__", "__eq__", "__deepcopy__", "state_dict"}:
        within(cls, name, in_sdk)


def watch_client(cls: Any, strict: bool) -> None:
    """Reports what a client misses in the metadata, because the endpoint never sees that."""

    async def look_up(original: Method, arguments: Arguments) -> Any:
        _, pallet, name, *_ = arguments.values()
        missing = f"{pallet}.{name} is not supported: the endpoint's metadata lacks it"
        try:
            result = await done(original(**arguments))
        except Exception as error:
            if _NOT_FOUND.search(str(error)):
                warn(missing)
            raise
        if result is None and original.__name__ in _RETURN_NONE:
            warn(missing)
        if not strict and not _in_sdk.get():
            _used_raw(name, getattr(result, "value", result))
        return result

    for method in (*_RAISE, *_RETURN_NONE):
        if path is not None and hasattr(cls, method):
            around(cls, method, look_up)


def _used_raw(name: str, value: object) -> None:
    """A plain dictionary does not show which entries are read, so all of them count."""
    used(name, value)
    first = value[0] if isinstance(value, list | tuple) and value else value
    if isinstance(first, dict):
        for field, entry in first.items():
            used(field, entry)
