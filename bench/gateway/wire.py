"""The OpenAI requests and responses that the benchmark sends, serves and checks."""

import http.client
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from .processes import BenchError

Json = dict[str, Any]

MODEL = "bench"
ROUTE = "/v1/chat/completions"
PROMPT = "Count from zero, one number per token."
DONE = "data: [DONE]\n\n"
COMMON = {"id": "chatcmpl-bench", "created": 1_700_000_000, "model": MODEL}


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


MODELS = compact(
    {
        "object": "list",
        "data": [{"id": MODEL, "object": "model", "created": 0, "owned_by": "bench"}],
    }
)


def request_body(stream: bool, prompt: str = PROMPT, model: str = MODEL) -> str:
    body: Json = {"model": model, "messages": [{"role": "user", "content": prompt}]}
    if stream:
        body |= {"stream": True, "stream_options": {"include_usage": True}}
    return compact(body)


def _usage(tokens: int) -> Json:
    return {"prompt_tokens": 16, "completion_tokens": tokens, "total_tokens": 16 + tokens}


def _event(**fields: object) -> str:
    return f"data: {compact({**COMMON, 'object': 'chat.completion.chunk', **fields})}\n\n"


def delta_event(finish_reason: str | None = None, **delta: str) -> str:
    return _event(choices=[{"index": 0, "delta": delta, "finish_reason": finish_reason}])


def closing_events(tokens: int) -> str:
    return delta_event("stop") + _event(choices=[], usage=_usage(tokens)) + DONE


def event_stream(tokens: Sequence[str]) -> str:
    content = "".join(delta_event(content=token) for token in tokens)
    return delta_event(role="assistant") + content + closing_events(len(tokens))


def completion(tokens: Sequence[str]) -> str:
    message = {"role": "assistant", "content": "".join(tokens)}
    choices = [{"index": 0, "message": message, "finish_reason": "stop"}]
    usage = _usage(len(tokens))
    return compact({**COMMON, "object": "chat.completion", "choices": choices, "usage": usage})


def check_answer(body: str, stream: bool, tokens: Sequence[str]) -> None:
    """Fails unless `body` is a complete answer with exactly this text and token count."""
    try:
        if stream:
            if not body.endswith(DONE):
                raise BenchError(f"the stream ends without [DONE]: {body[-200:]!r}")
            lines = body.removesuffix(DONE).split("\n")
            parts = [json.loads(line[5:]) for line in lines if line.startswith("data:")]
        else:
            parts = [json.loads(body)]
        choices = [choice for part in parts for choice in part["choices"]]
        member = "delta" if stream else "message"
        text = "".join(choice[member].get("content") or "" for choice in choices)
        reasons = [choice["finish_reason"] for choice in choices if choice.get("finish_reason")]
        counted = parts[-1]["usage"]["completion_tokens"]
    except (ValueError, LookupError, TypeError) as error:
        raise BenchError(f"malformed answer ({error!r}): {body[-200:]!r}") from error
    if (text, reasons, counted) != ("".join(tokens), ["stop"], len(tokens)):
        raise BenchError(f"wrong answer: {text[:80]!r}, finish {reasons}, {counted} tokens")


def fetch(url: str, body: str | None = None, headers: Mapping[str, str] | None = None) -> str:
    """Sends a GET, or a POST if there is a body. Any status but 200 is an error."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=30)
    try:
        connection.request("GET" if body is None else "POST", parts.path, body, headers or {})
        response = connection.getresponse()
        text = response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        raise BenchError(f"request to {url} failed: {error}") from error
    finally:
        connection.close()
    if response.status != 200:
        raise BenchError(f"{url} returned {response.status}: {text[:200]!r}")
    return text


@dataclass(frozen=True)
class Request:
    url: str
    body: str
    key: str = "unchecked"

    def send(self) -> str:
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.key}"}
        return fetch(self.url, self.body, headers)


@dataclass(frozen=True)
class Target:
    """A path to the upstream: its request for each mode, and the root pid of each server."""

    name: str
    requests: Mapping[str, Request]
    pids: Mapping[str, int]
    version: str
