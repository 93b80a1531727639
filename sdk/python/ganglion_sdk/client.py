"""A client for a node's HTTP API (docs/API.md)."""

import http.client
import json
import marshal
import os
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, TypeVar, overload
from urllib.parse import urlencode, urlsplit

from . import _json, _memory
from ._arrays import PACKED, PLAIN, contains_packed
from ._files import read_small
from ._hints import Mismatch, converter
from ._text import printable
from .errors import ApiError
from .receipt import Receipt, verify_receipt

T = TypeVar("T")

DEFAULT_URL = "http://127.0.0.1:7880"
_RESPONSE_BYTES_MAX = 1 << 30
_MESSAGE_MAX = 2000


@dataclass(frozen=True)
class Answer:
    """One miner's answer to a task."""

    output: Any
    uid: int
    hotkey: str
    latency_ms: float
    receipt: Receipt | None
    """None if verification was turned off."""
    raw: dict[str, Any] = field(repr=False)
    """The answer as the API describes it, with `output` as plain JSON, for `verify_receipt`."""
    submission: str | None = None
    """In a competition, the leader's commitment. `hotkey` is then the node that ran it."""


@dataclass(frozen=True)
class Failure:
    """A miner that was asked and did not answer."""

    uid: int
    hotkey: str
    reason: str


@dataclass(frozen=True)
class TaskResult:
    """The answers to a task, best miner first. There is at least one."""

    answers: list[Answer]
    failures: list[Failure]
    input_json: bytes = field(repr=False)
    """The input as it was sent, for `verify_receipt`."""


class Client:
    """A thread-safe client for one node. Failed requests raise ApiError.

    Args:
        url: The node's API address, with or without `http://`.
        token: The node's API token. Routes that change node state need it, and so does reading
            scores that are not revealed yet.
        token_file: A file that contains the token.
        subnet: The subnet id that receipts must name. Default: the one the node reports.
        timeout: Seconds to wait for a response, on top of a task's own timeout.
        packed_arrays: Whether to send arrays and tensors as base64, and to unpack those in
            answers. The subnet's miners must have the same option.
    """

    def __init__(
        self,
        url: str = DEFAULT_URL,
        *,
        token: str | None = None,
        token_file: str | os.PathLike[str] | None = None,
        subnet: str | None = None,
        timeout: float = 30.0,
        packed_arrays: bool = False,
    ) -> None:
        self.url = (url if "://" in url else f"http://{url}").rstrip("/")
        self._address = urlsplit(self.url)
        if self._address.scheme not in ("http", "https") or not self._address.hostname:
            raise ValueError(f"invalid API address {url!r}: expected a form like {DEFAULT_URL}")
        if token is not None and token_file is not None:
            raise ValueError("pass either token or token_file, not both")
        self._token, self._token_file = token, token_file
        self._subnet, self._timeout = subnet, timeout
        self._codec = PACKED if packed_arrays else PLAIN
        self._task: str | None = None

    @classmethod
    def from_data_dir(
        cls, path: str | os.PathLike[str], *, packed_arrays: bool = False
    ) -> "Client":
        """Returns a client, with token, for the running node that has this data directory."""
        try:
            address = read_small(Path(path, "api.addr")).strip()
        except OSError as error:
            raise ApiError(f"no running node found in {path}: {error.strerror}") from None
        # A subclass's constructor may lack the option.
        options: dict[str, Any] = {"packed_arrays": True} if packed_arrays else {}
        return cls(address, token_file=Path(path, "api.token"), **options)

    def __repr__(self) -> str:
        return f"Client({self.url!r})"

    def status(self) -> dict[str, Any]:
        """Returns the state of the node and its subnet."""
        return dict(self.get("/v1/status"))

    def metagraph(self) -> dict[str, Any]:
        """Returns all participants (`rows`) with their results in the last epoch."""
        return dict(self.get("/v1/metagraph"))

    def epochs(self, limit: int | None = None) -> list[dict[str, Any]]:
        """Returns the latest certified epochs, newest first."""
        return list(self.get("/v1/epochs", limit=limit))

    def competition(self, track: str | None = None) -> dict[str, Any]:
        """Returns the leader, its challengers and the state of all submissions.

        In a subnet with tracks, they are those of `track`, or of the default track.
        """
        return dict(self.get("/v1/competition", track=track))

    def rounds(self, limit: int | None = None) -> dict[str, Any]:
        """Returns the node's latest `rounds`, newest first, and its current `problem`."""
        return dict(self.get("/v1/rounds", limit=limit))

    def submit(
        self,
        input: Any,
        *,
        track: str | None = None,
        miners: int = 1,
        timeout: float = 5.0,
        verify: bool = True,
    ) -> TaskResult:
        """Sends a task to the best `miners` miners and waits up to `timeout` seconds.

        The node allows a timeout of at most 600 seconds. In a subnet with tracks it asks only the
        miners of `track`, or of the default track.

        Raises ApiError if no miner answers, and ReceiptError if a receipt is invalid.
        """
        result = self._submit(input, track, miners, timeout, verify)
        answers = [replace(it, raw={**it.raw, "output": _copy(it.output)}) for it in result.answers]
        result = replace(result, answers=answers)
        return _unpacked(result) if self._codec is PACKED else result

    def _submit(
        self, input: Any, track: str | None, miners: int, timeout: float, verify: bool
    ) -> TaskResult:
        input_json = _json.encode(input, self._codec.default)
        options = b'"miners":%d,"timeout_ms":%d' % (miners, timeout * 1000)
        if track is not None:
            options += b',"track":%b' % _json.encode(track)
        body = b'{"input":%b,%b,"omit_output":true}' % (input_json, options)
        response = self._request("POST", "/v1/tasks", body, wait=timeout)
        try:
            answers = [self._answer(raw, input_json, verify) for raw in response["answers"]]
            failures = [
                Failure(raw["uid"], raw["hotkey"], printable(raw["reason"]))
                for raw in response["failures"]
            ]
        except (KeyError, TypeError, ValueError, RecursionError) as error:
            raise ApiError(f"invalid response from {self.url}: {error!r}") from None
        if not answers:
            raise ApiError(f"invalid response from {self.url}: no answers")
        return TaskResult(answers, failures, input_json)

    @overload
    def ask(self, input: Any, *, track: str | None = None, timeout: float = 5.0) -> Any: ...
    @overload
    def ask(
        self, input: Any, output_type: type[T], *, track: str | None = None, timeout: float = 5.0
    ) -> T: ...
    def ask(
        self, input: Any, output_type: Any = Any, *, track: str | None = None, timeout: float = 5.0
    ) -> Any:
        """Returns the best miner's verified output, converted to `output_type`.

        Raises ValueError if the output does not fit that type.
        """
        convert = converter(output_type, "output", self._codec.values)
        answer = self._submit(input, track, 1, timeout, True).answers[0]
        if output_type is Any and not _may_have_arrays(answer):
            return answer.output
        try:
            return convert(answer.output)
        except Mismatch:
            if self._codec is PACKED or not contains_packed(answer.output):
                raise
        return converter(output_type, "output", PACKED.values)(answer.output)

    def get(self, path: str, **query: str | int | None) -> Any:
        """Returns the JSON response of any GET route, asked with the token if there is one."""
        token = None
        # A user who may not read the token's file still gets what the node shows to everyone.
        with suppress(OSError):
            token = self._read_token()
        given = urlencode({name: value for name, value in query.items() if value is not None})
        return self._request("GET", f"{path}?{given}" if given else path, token=token)

    def post(self, path: str, body: Any) -> Any:
        """Sends `body` to any POST route, with the token if there is one."""
        return self._request("POST", path, _json.encode(body), token=self._read_token())

    def _read_token(self) -> str | None:
        return self._token if self._token_file is None else read_small(self._token_file)

    def _answer(self, raw: dict[str, Any], input_json: bytes, verify: bool) -> Answer:
        receipt = None
        if verify:
            if self._task is None or self._subnet is None:
                status = self.status()
                self._task, self._subnet = status["task"], self._subnet or status["subnet"]
            receipt = verify_receipt(
                raw, input_json=input_json, task=self._task, subnet=self._subnet
            )
        if receipt:
            output = receipt.output
        else:  # A node that knows `omit_output` sends only the text.
            output = raw["output"] if "output" in raw else json.loads(raw["output_json"])
        uid, hotkey, submission = raw["uid"], raw["hotkey"], raw.get("submission")
        return Answer(output, uid, hotkey, raw["latency_ms"], receipt, raw, submission)

    def _request(
        self,
        method: str,
        path: str,
        body: bytes | None = None,
        *,
        token: str | None = None,
        wait: float = 0.0,
    ) -> Any:
        headers = {} if body is None else {"content-type": "application/json"}
        if token is not None:
            if not (token.isascii() and token.strip().isprintable()):
                raise ValueError("invalid API token: expected printable ASCII characters")
            headers["authorization"] = f"Bearer {token.strip()}"
        # http.client uses no proxy and follows no redirect, so the token goes only to the node.
        secure = self._address.scheme == "https"
        connect = http.client.HTTPSConnection if secure else http.client.HTTPConnection
        connection = connect(self._address.netloc, timeout=self._timeout + wait)
        try:
            try:
                connection.request(method, self._address.path + path, body, headers)
            except (BrokenPipeError, ConnectionResetError):
                # The node refuses an oversized body before it has read all of it.
                if connection.sock is None:
                    raise
            response = connection.getresponse()
            data = _read_body(response)
        except (OSError, http.client.HTTPException) as error:
            raise ApiError(printable(f"cannot reach the node at {self.url}: {error}")) from None
        finally:
            connection.close()
        _memory.expect(max(len(data), len(body or b"")))
        return _parse(response.status, data, f"{method} {path}")


def _copy(value: Any) -> Any:
    """Copies a JSON value, which is cheaper than parsing it again."""
    return marshal.loads(marshal.dumps(value)) if type(value) in (list, dict) else value


def _may_have_arrays(answer: Answer) -> bool:
    """Searching the text for the first letter of `$array` is far faster than walking the value."""
    text = answer.raw.get("output_json", "$")
    return type(answer.output) in (list, dict) and ("$" in text or "\\u0024" in text)


def _unpacked(result: TaskResult) -> TaskResult:
    """Unpacks the arrays in answers. A malformed one is a failure of its miner alone."""
    unpack = converter(Any, "output", PACKED.values)
    answers, failures = [], list(result.failures)
    for answer in result.answers:
        try:
            output = unpack(answer.output) if _may_have_arrays(answer) else answer.output
            answers.append(replace(answer, output=output))
        except Mismatch as mismatch:
            failures.append(Failure(answer.uid, answer.hotkey, f"invalid {mismatch}"))
    if not answers:
        raise ApiError(f"no miner gave a readable answer: {failures[-1].reason}")
    return TaskResult(answers, failures, result.input_json)


def _read_body(response: http.client.HTTPResponse) -> bytes:
    parts, size = [], 0
    # A read allocates no more than the declared length, and joining a single part copies nothing.
    while part := response.read(16 << 20):
        parts.append(part)
        size += len(part)
        if size > _RESPONSE_BYTES_MAX:
            raise ApiError(f"the response exceeds {_RESPONSE_BYTES_MAX} bytes", response.status)
    return b"".join(parts)


def _parse(status: int, data: bytes, request: str) -> Any:
    try:
        value = json.loads(data)
    except (ValueError, RecursionError):
        raise ApiError(f"{request} returned HTTP {status} without JSON", status) from None
    if status < 300:
        return value
    refusal = value if isinstance(value, dict) else {}
    code, message, hint = (
        printable(str(refusal.get(name) or ""), _MESSAGE_MAX)
        for name in ("code", "message", "cure")
    )
    raise ApiError(message or f"{request} returned HTTP {status}", status, code, hint)
