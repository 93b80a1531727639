"""Both ends of the pipe on which a turn's process reports to the worker.

The first line is empty if the process is ready, and otherwise says why it is not. It precedes all
user code. Each further line is the result of one answer, and a hostile answer may have forged it.
"""

import json
import threading
from typing import Any, BinaryIO, TypedDict

from . import _json
from ._hints import Mismatch, converter
from ._text import describe
from .errors import CallError

# Far above the longest true result, whose texts and metrics are all limited.
_LINE_BYTES_MAX = 32 << 10


class _Metric(TypedDict):
    name: str
    better: str
    unit: str
    values: list[float | None]


class _Required(TypedDict):
    answer: int
    scores: list[float]


class _Item(_Required, total=False):
    reasons: list[str | None]
    metrics: list[_Metric]
    notes: str
    seconds: list[float]
    error: str


_read_item = converter(_Item, "result")
_encode_item = json.JSONEncoder(allow_nan=False, ensure_ascii=False, separators=(",", ":")).encode


class Garbled(Exception):
    """The process wrote something other than the result of an open answer."""


class Sender:
    """The end in the turn's process. Any thread may send."""

    def __init__(self, pipe: BinaryIO) -> None:
        self._pipe, self._lock = pipe, threading.Lock()

    def ready(self) -> None:
        """Says that user code runs from now on."""
        self._send(b"")

    def not_ready(self, error: Exception) -> None:
        """Says why no user code will run."""
        self._send(describe(error).encode())

    def result(self, answer: int, result: dict[str, Any]) -> None:
        """Sends the result of the answer with this index."""
        self._send(_json.encode({"answer": answer, **result}))

    def _send(self, line: bytes) -> None:
        with self._lock:
            self._pipe.write(line + b"\n")
            self._pipe.flush()


class Receiver:
    """The end in the worker."""

    def __init__(self, answers: int) -> None:
        self._open = set(range(answers))
        self._is_ready = False
        self._rest = b""

    @property
    def is_complete(self) -> bool:
        """Whether every answer has its result."""
        return self._is_ready and not self._open

    def receive(self, data: bytes, items: list[bytes]) -> None:
        """Appends the results that `data` completes to `items`, encoded again.

        Raises Garbled, or CallError if the process could not get ready.
        """
        *lines, self._rest = (self._rest + data).split(b"\n")
        for line in lines:
            if self._is_ready:
                items.append(self._checked(line))
            elif line:
                raise CallError(f"cannot isolate the turn: {line.decode(errors='replace')}")
            self._is_ready = True
        if len(self._rest) > _LINE_BYTES_MAX:
            raise Garbled

    def _checked(self, line: bytes) -> bytes:
        if len(line) > _LINE_BYTES_MAX:
            raise Garbled
        try:
            item = _read_item(json.loads(line))
            (_,) = item["scores"]
            encoded = _encode_item(item).encode()
            self._open.remove(item["answer"])
        except (Mismatch, ValueError, KeyError, RecursionError):
            raise Garbled from None
        return encoded
