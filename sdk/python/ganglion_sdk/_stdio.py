"""Moves the protocol off file descriptors 0 and 1, out of reach of user code."""

import atexit
import io
import os
import sys
from collections.abc import Iterator
from typing import BinaryIO, cast

from ._text import log

NODE_VARIABLE = "GANGLION_WORKER_PROTOCOL"
# The capacity of a pipe on Linux.
_READ_BYTES = 64 << 10

_streams: tuple[BinaryIO, BinaryIO] | None = None


def claim() -> tuple[BinaryIO, BinaryIO]:
    """Returns private streams from and to the node.

    Afterwards standard input reads as empty and standard output goes to standard error, for
    Python, C code and child processes alike.
    """
    global _streams
    if _streams is None:
        _streams = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
        # No flush before this: text that is still buffered must go to the log too.
        os.dup2(2, 1)
        null = os.open(os.devnull, os.O_RDONLY)
        os.dup2(null, 0)
        os.close(null)
        if isinstance(sys.stdout, io.TextIOWrapper):
            sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")
    return _streams


def lines(source: BinaryIO, bytes_max: int) -> Iterator[bytes]:
    """Yields what successive calls of `source.readline(bytes_max)` would return.

    `readline` compares one byte at a time, which makes it three times as slow for a long line.
    """
    read = cast(io.BufferedReader, source).read1
    parts: list[bytes] = []
    missing = bytes_max
    while data := read(_READ_BYTES):
        start = 0
        while start < len(data):
            end = data.find(b"\n", start, start + missing) + 1 or min(len(data), start + missing)
            parts.append(data[start:end])
            missing -= end - start
            start = end
            if not missing or parts[-1].endswith(b"\n"):
                line, parts, missing = b"".join(parts), [], bytes_max
                yield line
    if parts:
        yield b"".join(parts)


def claim_if_started_by_node() -> None:
    """Claims the streams early, so that output during imports and model loading is harmless."""
    # The variable is removed because child processes that import the SDK are not workers.
    if os.environ.pop(NODE_VARIABLE, None):
        claim()
        atexit.register(_warn_never_served, os.getpid())


def mark_served() -> None:
    """Records that `serve` was called."""
    atexit.unregister(_warn_never_served)


def _warn_never_served(pid: int) -> None:
    # The node quotes the last line of a worker that exits: after a crash, keep the exception there.
    if pid == os.getpid() and not hasattr(sys, "last_value"):
        log("the worker exited before it called ganglion_sdk.serve()")
