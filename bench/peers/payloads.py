"""The prepared answers that every system sends, and their check."""

import base64
import random
from typing import Any

import numpy as np

VALUES: dict[str, Any] = {
    "small": "x" * 100,
    "text": "Some words, and more of them in a line.\n" * 25_000,
    "bytes": random.Random(1).randbytes(10**6),
    "array": np.random.default_rng(1).standard_normal(250_000, np.float32),
}
SMALL_SAMPLES = 200
# The payloads of successive rounds. Each large one is compared with the small one before it.
CYCLE = ("small", "text", "bytes", "array")


def plain(kind: str) -> Any:
    """Returns an answer as a JSON value."""
    value = VALUES[kind]
    if kind == "bytes":
        return base64.b64encode(value).decode()
    return value.tolist() if kind == "array" else value


def is_right(kind: str, answer: Any) -> bool:
    if kind == "array":
        return np.array_equal(np.asarray(answer, np.float32), VALUES[kind])
    return bool((base64.b64decode(answer) if kind == "bytes" else answer) == VALUES[kind])
