"""The OpenAI requests and responses that the benchmark sends, serves and checks."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from tests.harness.api import Api, Json
from tests.harness.checks import CheckError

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
                raise CheckError(f"the stream ends without [DONE]: {body[-200:]!r}")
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
        raise CheckError(f"malformed answer ({error!r}): {body[-200:]!r}") from error
    if (text, reasons, counted) != ("".join(tokens), ["stop"], len(tokens)):
        raise CheckError(f"wrong answer: {text[:80]!r}, finish {reasons}, {counted} tokens")


@dataclass(frozen=True)
class Request:
    url: str
    body: str
    key: str = "unchecked"

    def send(self) -> str:
        url = urlsplit(self.url)
        return Api(url.netloc, timeout=30).text(url.path, self.body, self.key)


@dataclass(frozen=True)
class Target:
    """A path to the upstream: its request for each mode, and the root pid of each server."""

    name: str
    requests: Mapping[str, Request]
    pids: Mapping[str, int]
    version: str
