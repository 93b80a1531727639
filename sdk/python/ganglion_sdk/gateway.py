"""Verification of the receipts in the responses of a node's OpenAI-compatible routes."""

import json
import math
import re
import struct
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from . import _signed_output
from ._text import describe
from .errors import ReceiptError
from .receipt import MALFORMED, Receipt, verify_signed

_UNSIGNED_MEMBERS = ("stream", "stream_options", "encoding_format")
_DONE = "[DONE]"


def verify_gateway_receipt(
    request: Mapping[str, Any], response: object, *, subnet: str | None = None
) -> Receipt:
    """Verifies a response of chat completions, completions, Responses or embeddings, offline.

    Args:
        request: The request's body, as it was sent.
        response: A dict, an `openai` response object, all chunks or events of a stream, or the
            body as text (JSON or an event stream).
        subnet: The subnet id that the receipt must name. Default: any; see `Receipt.subnet`.

    Returns a receipt whose `output` is the signed form of the response: for each choice
    `[content, reasoning, refusal, tool calls, logprobs, finish_reason]`, or for each embedding
    its float32 values in base64. Usage, `top_logprobs` and the uid are not signed.

    Raises ReceiptError unless the receipt's hotkey signed this complete output for this request.
    """
    try:
        signed = _signed_output.read(_parse(response))
        body = {name: value for name, value in request.items() if name not in _UNSIGNED_MEMBERS}
        subnet_id = bytes.fromhex(signed.proof["subnet"])
        if subnet is not None and bytes.fromhex(subnet) != subnet_id:
            raise ReceiptError("invalid receipt: it belongs to another subnet")
        input, output = _canonical(body), _canonical(signed.output)
        time_ms = verify_signed(signed.proof, subnet_id, signed.route, input, output)
        return Receipt(signed.proof["hotkey"], signed.output, time_ms, subnet_id.hex())
    except MALFORMED as error:
        raise ReceiptError(f"malformed request or response: {describe(error)}") from None


def _parse(response: object) -> Mapping[str, Any] | list[Any]:
    """Returns the body of a plain response, or the list of a stream's events."""
    if isinstance(response, bytes | bytearray):
        response = response.decode()
    if isinstance(response, str):
        response = response.removeprefix("\ufeff")
        is_json = response.lstrip().startswith(("{", "["))
        response = json.loads(response) if is_json else _parse_stream(response)
    response = _plain(response)
    if isinstance(response, Mapping):
        return response
    if isinstance(response, Iterable):
        return [_plain(event) for event in response]
    raise TypeError(f"expected a response or a stream, got {type(response).__name__}")


def _plain(value: Any) -> Any:
    """Converts an object of the `openai` package to the JSON that it stands for."""
    if hasattr(value, "model_dump"):
        return value.model_dump(mode="json", by_alias=True, exclude_unset=True, warnings=False)
    return value


def _parse_stream(text: str) -> list[Any]:
    payloads = list(_event_data(text))
    done = payloads[-1:] == [_DONE]
    events = [json.loads(payload) for payload in (payloads[:-1] if done else payloads)]
    # Only Responses streams end without [DONE]; a stream with an error is reported as such later.
    if events and not done and "choices" in events[-1]:
        raise ReceiptError(f"incomplete stream: it does not end with {_DONE}")
    return events


def _event_data(text: str) -> Iterator[str]:
    data: list[str] = []
    # str.splitlines would also split at characters that JSON strings may contain, like U+2028.
    for line in [*re.split(r"\r\n|\r|\n", text), ""]:
        if line.startswith("data:"):
            data.append(line.removeprefix("data:").removeprefix(" "))
        elif not line and data:
            yield "\n".join(data)
            data = []


def _canonical(value: Any) -> bytes:
    """Encodes a JSON value so that key order, spacing and number notation do not matter."""
    if value is None:
        return b"n"
    if isinstance(value, bool):
        return b"t" if value else b"f"
    if isinstance(value, int | float):
        if not math.isfinite(value):
            raise ValueError("NaN and infinity are not JSON")
        return b"d" + struct.pack(">d", float(value) or 0.0)  # -0 is encoded as 0.
    if isinstance(value, str):
        data = value.encode()
        return b"s" + struct.pack(">Q", len(data)) + data
    if isinstance(value, list | tuple):
        return b"a" + struct.pack(">Q", len(value)) + b"".join(map(_canonical, value))
    if isinstance(value, Mapping):
        keys = sorted(value, key=str.encode)
        members = (_canonical(key) + _canonical(value[key]) for key in keys)
        return b"o" + struct.pack(">Q", len(keys)) + b"".join(members)
    if hasattr(value, "model_dump"):  # For example an earlier answer, appended to `messages`.
        return _canonical(_plain(value))
    raise TypeError(f"a value of type {type(value).__name__} is not JSON")
