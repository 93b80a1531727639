"""Calls the validator's language model: $LLM_URL, with $LLM_MODEL and $LLM_API_KEY if set."""

import json
import os
import time
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.request import Request, urlopen

PROMPT_BYTES_MAX = 1000
TOKENS_MAX = 32
REPLY_CHARS_MAX = 1000
RESPONSE_BYTES_MAX = 1 << 20
TIMEOUT_SECONDS = 20
PAUSES = (0, 0.2, 1)  # seconds before each attempt
BAD_REQUEST = (400, 413, 422)


class BadRequest(Exception):
    """The agent is at fault, and reads this message."""


class ServerFailure(Exception):
    """The server failed in every attempt."""


def complete(prompt: str, max_tokens: int) -> str:
    """Returns the model's reply. The agent controls no other field of the request."""
    if (
        not "".join(prompt.split()).isprintable()
        or not 0 < len(prompt.encode()) <= PROMPT_BYTES_MAX
    ):
        raise BadRequest(f"a prompt must be 1 to {PROMPT_BYTES_MAX} bytes of printable text")
    if not 1 <= max_tokens <= TOKENS_MAX:
        raise BadRequest(f"max_tokens must be 1 to {TOKENS_MAX}")
    request = chat_request(prompt, max_tokens)
    for pause in PAUSES:
        time.sleep(pause)
        try:
            with urlopen(request, timeout=TIMEOUT_SECONDS) as response:
                reply = json.loads(response.read(RESPONSE_BYTES_MAX))
            return str(reply["choices"][0]["message"]["content"] or "")[:REPLY_CHARS_MAX]
        except (OSError, HTTPException, ValueError, LookupError, TypeError) as error:
            if isinstance(error, HTTPError) and error.code in BAD_REQUEST:
                raise BadRequest(f"the model rejected the request: status {error.code}") from None
            problem = f"{type(error).__name__}: {error}"
    raise ServerFailure(f"the model server failed {len(PAUSES)} times: {problem}")


def chat_request(prompt: str, max_tokens: int) -> Request:
    url = os.environ.get("LLM_URL", "").rstrip("/")
    if not url.startswith(("http://", "https://")):
        raise ServerFailure("set LLM_URL to a base URL, such as http://127.0.0.1:8080/v1")
    body = {
        "model": os.environ.get("LLM_MODEL", "default"),
        "messages": [{"role": "user", "content": prompt}],
        "max_tokens": max_tokens,
        "temperature": 0,
    }
    headers = {"Content-Type": "application/json"}
    request = Request(f"{url}/chat/completions", json.dumps(body).encode(), headers)
    if key := os.environ.get("LLM_API_KEY"):
        request.add_unredirected_header("Authorization", f"Bearer {key}")
    return request
