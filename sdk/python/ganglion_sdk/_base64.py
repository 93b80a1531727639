"""Decodes long base64 text with numpy, which is about twice as fast as `binascii`."""

import binascii
import functools
import importlib
import string
import sys
from collections.abc import Callable
from typing import Any

_ALPHABET = (string.ascii_uppercase + string.ascii_lowercase + string.digits + "+/").encode()
# The temporary arrays of a block of this many characters fit into the processor's cache.
_BLOCK = 64 << 10
_PAIR_MAX = 0xFFF


def decode(text: Any, plain: Callable[[Any], bytes] = binascii.a2b_base64) -> bytes:
    """Returns what the decoder `plain` returns, and raises what it raises."""
    # Importing numpy would cost more than it saves.
    has_numpy = sys.modules.get("numpy") is not None
    if not (has_numpy and type(text) is str and len(text) > _BLOCK and text.isascii()):
        return plain(text)

    # Another thread may still be importing it, and this waits for that thread.
    numpy = importlib.import_module("numpy")

    # The last block is left to `plain`, because it may have padding.
    end = (len(text) - 1) // _BLOCK * _BLOCK
    blocks = []
    for start in range(0, end, _BLOCK):
        block = _decode_block(numpy, text[start : start + _BLOCK].encode())
        if block is None:
            return plain(text)
        blocks.append(block)
    return b"".join([*blocks, plain(text[end:])])


def _decode_block(numpy: Any, text: bytes) -> Any:
    """Returns the bytes as an array, or None if a character is not in the alphabet."""
    pairs = _pair_values(numpy).take(numpy.frombuffer(text, "<u2"), mode="wrap")
    if pairs.max() > _PAIR_MAX:
        return None
    # The 12 bits of two pairs make three bytes. Each assignment keeps only the low bits.
    groups = pairs.view("<u4")
    data = numpy.empty(len(groups), [("head", ">u2"), ("last", "u1")])
    data["head"] = groups << 4 | groups >> 24
    data["last"] = groups >> 16
    return data


@functools.cache
def _pair_values(numpy: Any) -> Any:
    """Returns a table from two characters, read as one number, to the 12 bits that they encode."""
    letters = numpy.frombuffer(_ALPHABET, "u1").astype("u2")
    table = numpy.full(1 << 16, _PAIR_MAX + 1, "<u2")
    table[(letters[:, None] | letters << 8).ravel()] = numpy.arange(_PAIR_MAX + 1)
    return table
