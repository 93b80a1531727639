"""The shortcuts for large payloads save work, and change no result."""

import base64
import binascii
import gc
import io
import platform
import random
import subprocess
import sys
import weakref
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np
import pytest

from ganglion_sdk import _base64, _stdio
from ganglion_sdk._arrays import PACKED
from ganglion_sdk._hints import Mismatch, converter

BLOCK = 64 << 10


@pytest.mark.parametrize("limit", [1, 7, BLOCK, BLOCK + 1, 1 << 30])
@pytest.mark.parametrize("end", [b"", b"last"])
def test_lines_are_those_of_readline(limit: int, end: bytes) -> None:
    lengths = [BLOCK - 1, 0, 0, 6, 7, BLOCK, 3 * BLOCK + 5, 1]
    data = b"".join(b"x" * length + b"\n" for length in lengths) + end
    expected = list(iter(partial(io.BytesIO(data).readline, limit), b""))
    assert list(_stdio.lines(io.BytesIO(data), limit)) == expected


@pytest.mark.parametrize("blocks", [1, 2, 5])
@pytest.mark.parametrize("extra", [-1, 0, 1, 2, 3])
def test_long_base64_is_decoded(blocks: int, extra: int) -> None:
    data = random.Random(extra).randbytes(blocks * BLOCK // 4 * 3 + extra)
    assert _base64.decode(base64.b64encode(data).decode()) == data


def test_long_base64_is_decoded_while_another_thread_imports_numpy() -> None:
    script = """
import base64, sys, threading
from ganglion_sdk import _base64
threading.Thread(target=__import__, args=["numpy"]).start()
while "numpy" not in sys.modules:
    pass
assert _base64.decode(base64.b64encode(bytes(200_000)).decode()) == bytes(200_000)
"""
    path = f"import sys; sys.path[:] = {sys.path!r}"
    subprocess.run([sys.executable, "-c", path + script], check=True)


def outcome(decode: Callable[[str], bytes], text: str) -> bytes | type:
    try:
        return decode(text)
    except ValueError as error:
        return type(error)


@pytest.mark.parametrize("position", [0, 1, BLOCK - 1, BLOCK, 2 * BLOCK - 2, 2 * BLOCK, -1])
def test_damaged_base64_is_treated_as_binascii_treats_it(position: int) -> None:
    text = base64.b64encode(random.Random(1).randbytes(100_000)).decode()
    for damage in [*map(chr, range(129)), "", "==", "====", "\n" * 5, "\ud800"]:
        damaged = text[:position] + damage + text[position:][1:]
        assert outcome(_base64.decode, damaged) == outcome(binascii.a2b_base64, damaged), damage


@pytest.mark.parametrize("position", [0, BLOCK, 2 * BLOCK, -1])
def test_long_bytes_are_read_as_strictly_as_short_ones(position: int) -> None:
    text = base64.b64encode(random.Random(1).randbytes(100_000)).decode()
    read, strict = converter(bytes, "input"), partial(base64.b64decode, validate=True)
    for damage in ["A", "", "=", "====", "\n", "-", "é"]:
        damaged = text[:position] + damage + text[position:][1:]
        expected = outcome(strict, damaged)
        assert outcome(read, damaged) == (expected if type(expected) is bytes else Mismatch)


def test_a_union_does_not_keep_its_value_until_a_garbage_collection() -> None:
    convert = converter(str | np.ndarray, "answer", PACKED.values)
    array = np.zeros(3)
    reference = weakref.ref(array)
    gc.disable()
    try:
        assert convert(array) is array
        del array
        assert reference() is None
    finally:
        gc.enable()


@pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="other allocators have other rules")
def test_a_worker_reuses_the_memory_of_earlier_answers(start: Callable[..., Any]) -> None:
    source = """
    import resource

    DATA = bytes(1 << 20)

    @g.miner
    def answer(is_large):
        return DATA if is_large else resource.getrusage(resource.RUSAGE_SELF).ru_minflt
    """
    worker = start(source, max_output_bytes=2 << 20, max_line_bytes=4 << 20)

    def faults_after(answers: int) -> int:
        for _ in range(answers):
            worker.output(True)
        return int(worker.output(False))

    warm = faults_after(10)
    # One copy of one answer has 256 pages.
    assert (faults_after(20) - warm) / 20 < 256
