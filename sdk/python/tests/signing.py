"""Signs gateway receipts as a miner would, and makes altered copies of JSON values."""

import hashlib
import struct

from blake3 import blake3
from nacl.signing import SigningKey

SUBNET = b"\x5f" * 32
MINER, CALLER = SigningKey(b"m" * 32), SigningKey(b"c" * 32)
NONCE = 2**64 - 2
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


def address(key):
    data = b"\x2a" + bytes(key.verify_key)
    number = int.from_bytes(data + hashlib.blake2b(b"SS58PRE" + data).digest()[:2], "big")
    return "".join(BASE58[number // 58**power % 58] for power in reversed(range(48)))


def size(value):
    return len(value).to_bytes(8, "big")


def canonical(value):
    match value:
        case bytes():  # Already encoded.
            return value
        case str():
            return b"s" + size(value.encode()) + value.encode()
        case list():
            return b"a" + size(value) + b"".join(map(canonical, value))
        case dict():
            members = (canonical(key) + canonical(value[key]) for key in sorted(value))
            return b"o" + size(value) + b"".join(members)
    return b"d" + struct.pack(">d", value)


def field(number, data):
    assert len(data) < 128
    return bytes([number << 3 | 2, len(data)]) + data


def sign(route, request, output):
    """Returns the `ganglion` field of a response."""
    parts = bytes(CALLER.verify_key), NONCE.to_bytes(8, "big"), route.encode(), canonical(request)
    hashed = b"ganglion/task-request\0" + b"".join(size(part) + part for part in parts)
    values = bytes(MINER.verify_key), blake3(hashed).digest(), blake3(canonical(output)).digest()
    body = b"".join(field(number, value) for number, value in enumerate(values, 1)) + b"\x20\x07"
    digest = blake3(b"ganglion/item\0\0\0\1" + SUBNET + b"\0\0\0\x17" + body).digest()
    signature = MINER.sign(b"ganglion/1 " + digest).signature
    item = b"\x08\x01" + field(2, SUBNET) + b"\x18\x17" + field(4, body) + field(5, signature)
    return {
        "uid": 1,
        "hotkey": address(MINER),
        "caller": address(CALLER),
        "nonce": str(NONCE),
        "subnet": SUBNET.hex(),
        "receipt": item.hex(),
    }


def variants(value, change, path=()):
    """Yields (path, copy) with each nested value in turn replaced by each of `change(value)`."""
    for changed in change(value):
        yield path, changed
    if isinstance(value, dict | list):
        for key in value if isinstance(value, dict) else range(len(value)):
            for where, changed in variants(value[key], change, (*path, key)):
                copy = value.copy()
                copy[key] = changed
                yield where, copy


def altered(value):
    """The `change` that alters strings and numbers."""
    if isinstance(value, str):
        return [value[:-1] + ("1" if value.endswith("0") else "0")]
    return [value + 1] if type(value) in (int, float) else []
