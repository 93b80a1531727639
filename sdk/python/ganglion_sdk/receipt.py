"""Verification of the receipts that miners sign for external tasks.

The formats are specified in docs/spec/items.md and section 7 of docs/spec/tasks.md.
"""

import hashlib
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ._text import describe
from .errors import ReceiptError

MALFORMED = (AttributeError, LookupError, OverflowError, RecursionError, TypeError, ValueError)

_VERSION = 1
_RECEIPT_KIND = 23
_SS58_PREFIX = 42
_SS58_LENGTH_MAX = 50
_BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


@dataclass(frozen=True)
class Receipt:
    """A verified statement: `hotkey` answered the request with `output`."""

    hotkey: str
    output: Any
    time_ms: int
    """When the miner signed, by its own clock, in milliseconds since 1970."""
    subnet: str
    """The id of the subnet that the receipt was signed for."""
    submission: str | None = None
    """In a competition, the commitment of the submission that `hotkey` says it ran."""


def verify_receipt(
    answer: Mapping[str, Any], *, input_json: bytes | str, task: str, subnet: str
) -> Receipt:
    """Verifies one element of `answers` from `POST /v1/tasks`, without contacting a node.

    `input_json` is the exact JSON text of the request's `input`. Raises ReceiptError unless the
    answer's hotkey signed this output for this input, task type and subnet, and for the
    answer's `submission` if it has one.
    """
    if missing := [name for name in ("nonce", "caller", "output_json") if name not in answer]:
        raise ReceiptError(
            f"cannot verify the receipt: the answer has no {', '.join(missing)}; "
            "upgrade the node, or pass verify=False to trust it"
        )
    try:
        request = input_json.encode() if isinstance(input_json, str) else input_json
        output = answer["output_json"]
        submission = answer.get("submission")
        if submission is not None:
            if not re.fullmatch("[0-9a-f]{64}", submission):
                raise ValueError("the submission is not a commitment")
            task = f"{task}@{submission}"
        time_ms = verify_signed(answer, bytes.fromhex(subnet), task, request, output.encode())
        # The output is taken from the signed text, never from the node's parsed copy.
        return Receipt(answer["hotkey"], json.loads(output), time_ms, subnet, submission)
    except MALFORMED as error:
        raise ReceiptError(f"malformed answer: {describe(error)}") from None


def verify_signed(
    answer: Mapping[str, Any], subnet: bytes, task: str, input: bytes, output: bytes
) -> int:
    """Verifies the `receipt`, `hotkey`, `caller` and `nonce` of `answer`. Returns its time."""
    from blake3 import blake3
    from nacl.exceptions import BadSignatureError
    from nacl.signing import VerifyKey

    item = _fields(bytes.fromhex(answer["receipt"]))
    body = _fields(item[4])
    if (item[1], item[3]) != (_VERSION, _RECEIPT_KIND):
        raise ReceiptError("invalid receipt: the item is not a version 1 receipt")
    if item[2] != subnet:
        raise ReceiptError("invalid receipt: it belongs to another subnet")
    if body[1] != _public_key(answer["hotkey"]):
        raise ReceiptError("invalid receipt: it names another miner")

    request = blake3(b"ganglion/task-request\0")
    nonce = int(answer["nonce"]).to_bytes(8, "big")
    for part in (_public_key(answer["caller"]), nonce, task.encode(), input):
        request.update(len(part).to_bytes(8, "big")).update(part)
    if body[2] != request.digest():
        raise ReceiptError("invalid receipt: it was signed for another request")
    if body[3] != blake3(output).digest():
        raise ReceiptError("invalid receipt: it was signed for another output")

    head = _VERSION.to_bytes(4, "big") + subnet + _RECEIPT_KIND.to_bytes(4, "big")
    digest = blake3(b"ganglion/item" + head + item[4]).digest()
    try:
        VerifyKey(body[1]).verify(b"ganglion/1 " + digest, item[5])
    except BadSignatureError:
        raise ReceiptError("invalid receipt: the signature does not match") from None
    return int(body.get(4, 0))


def _public_key(address: str) -> bytes:
    """Decodes an SS58 address."""
    if len(address) > _SS58_LENGTH_MAX or not set(address) <= set(_BASE58):
        raise ValueError("invalid SS58 address")
    number = 0
    for character in address:
        number = number * 58 + _BASE58.index(character)
    data = number.to_bytes(35, "big")
    checksum = hashlib.blake2b(b"SS58PRE" + data[:33]).digest()[:2]
    if data[0] != _SS58_PREFIX or data[33:] != checksum:
        raise ValueError("invalid SS58 address")
    return data[1:33]


def _fields(data: bytes) -> dict[int, Any]:
    """Decodes a protobuf message of integer and bytes fields in ascending order."""
    fields: dict[int, Any] = {}
    position = 0
    while position < len(data):
        key, position = _varint(data, position)
        value, position = _varint(data, position)
        number, wire_type = key >> 3, key & 7
        if wire_type not in (0, 2) or number <= max(fields, default=0):
            raise ValueError("the receipt is not canonical protobuf")
        if wire_type == 0:
            fields[number] = value
        elif position + value <= len(data):
            fields[number] = data[position : position + value]
            position += value
        else:
            raise ValueError("the receipt is truncated")
    return fields


def _varint(data: bytes, position: int) -> tuple[int, int]:
    value = 0
    for count, byte in enumerate(data[position : position + 10]):
        value |= (byte & 0x7F) << 7 * count
        if byte < 0x80:
            return value, position + count + 1
    raise ValueError("the receipt is truncated")
