"""HTTP requests to a gateway. Every reply is checked against OpenAI's schema and stream rules."""

import base64
import http.client
import json
import re
import struct

import openai
from openai_schema import COMPLETION_CHUNK, validate

from tests.harness.checks import WATCHDOG_SECONDS

MODEL = "test-model"
CHAT = "/v1/chat/completions"
COMPLETIONS = "/v1/completions"
RESPONSES = "/v1/responses"
EMBEDDINGS = "/v1/embeddings"
MODELS = "/v1/models"
GENERATIONS = [CHAT, COMPLETIONS, RESPONSES]
DONE = "[DONE]"
# Bounds every wait; no passing test depends on it.
TIMEOUT = WATCHDOG_SECONDS

BODY_SCHEMAS = {
    CHAT: "CreateChatCompletionResponse",
    COMPLETIONS: "CreateCompletionResponse",
    RESPONSES: "Response",
    EMBEDDINGS: "CreateEmbeddingResponse",
    MODELS: "ListModelsResponse",
}
CHUNK_SCHEMAS = {CHAT: "CreateChatCompletionStreamResponse", COMPLETIONS: COMPLETION_CHUNK}
FINAL_EVENTS = ("response.completed", "response.incomplete")


def user(text):
    return [{"role": "user", "content": text}]


def request_for(route, prompt, **fields):
    content = {CHAT: {"messages": user(prompt)}, COMPLETIONS: {"prompt": prompt}}
    return {"model": MODEL, **content.get(route, {"input": prompt}), **fields}


def decode_vector(text):
    data = base64.b64decode(text, validate=True)
    return list(struct.unpack(f"<{len(data) // 4}f", data))


def parse_events(body):
    """Parses an event stream as a browser does, and refuses fields that OpenAI does not send."""
    *blocks, rest = re.sub("\r\n?", "\n", body).split("\n\n")
    assert not rest, f"the stream ends inside an event: {rest[:200]!r}"
    events = []
    for block in blocks:
        lines = [line.split(": ", 1) for line in block.split("\n") if not line.startswith(":")]
        if lines:
            assert [line[0] for line in lines] in (["data"], ["event", "data"]), block
            fields = dict(lines)
            event = DONE if fields["data"] == DONE else json.loads(fields["data"])
            assert fields.get("event") == (None if event == DONE else event.get("type")), block
            events.append(event)
    return events


class Reply:
    """A complete, valid reply. `error` is its error object, whether streamed or not."""

    def __init__(self, route, status, headers, body):
        self.route, self.status, self.body = route, status, body.decode()
        self.headers = {name.lower(): value for name, value in headers}
        self.json, self.events, self.error = None, [], None
        assert self.headers.get("x-request-id"), f"no x-request-id in {self}"
        content_type = self.headers.get("content-type", "").split(";")[0]
        if status == 200 and content_type == "text/event-stream":
            self.events = parse_events(self.body)
            self._check_response_events() if route == RESPONSES else self._check_chunks()
        else:
            assert content_type == "application/json", self
            self.json = json.loads(self.body)
            self._check_json()

    def __repr__(self):
        return f"<{self.status} from {self.route}: {self.body[-1500:]}>"

    def _check_json(self):
        value = self.json
        if self.status != 200:
            validate("ErrorResponse", value)
            self.error = value["error"]
            assert self.error["message"], self
            return
        if self.route == EMBEDDINGS and isinstance(value["data"][0]["embedding"], str):
            # The document describes the float encoding only.
            data = [{**one, "embedding": decode_vector(one["embedding"])} for one in value["data"]]
            value = {**value, "data": data}
        validate(BODY_SCHEMAS.get(self.route, "Model"), value)

    def _check_chunks(self):
        *chunks, last = self.events
        for chunk in chunks:
            validate(CHUNK_SCHEMAS[self.route], chunk)
        assert len({(chunk["id"], chunk["model"]) for chunk in chunks}) <= 1, self
        choices = [choice for chunk in chunks for choice in chunk["choices"]]
        finished = [choice["index"] for choice in choices if choice["finish_reason"]]
        if last == DONE:
            assert finished and sorted(finished) == sorted({c["index"] for c in choices}), self
        else:
            validate("ErrorResponse", last)
            self.error = last["error"]
            assert not finished, f"a failed stream has a finish_reason: {self}"

    def _check_response_events(self):
        for event in self.events:
            validate("ResponseStreamEvent", event)
        numbers = [event["sequence_number"] for event in self.events]
        assert numbers == list(range(len(numbers))), self
        kinds = [event["type"] for event in self.events]
        assert kinds[0] == "response.created", kinds
        assert not set(kinds[:-1]) & set(FINAL_EVENTS), kinds
        if kinds[-1] not in FINAL_EVENTS:
            assert kinds[-2:] == ["response.failed", "error"], kinds
            self.error = self.events[-1]

    @property
    def text(self):
        """The text of the first choice, as far as it has arrived."""
        if self.route == RESPONSES and self.events:
            deltas = [e for e in self.events if e["type"] == "response.output_text.delta"]
            return "".join(event["delta"] for event in deltas)
        if self.route == RESPONSES:
            messages = [item for item in self.json.get("output", []) if item["type"] == "message"]
            return "".join(part["text"] for item in messages for part in item["content"])
        values = self.events[:-1] if self.events else [self.json]
        choices = [c for value in values for c in value.get("choices", []) if c["index"] == 0]
        if self.route == COMPLETIONS:
            return "".join(choice["text"] for choice in choices)
        return "".join(c.get("delta", c.get("message")).get("content") or "" for c in choices)

    @property
    def receipt(self):
        assert not self.error, self
        values = [event.get("response", event) for event in self.events if event != DONE]
        (receipt,) = [value["ganglion"] for value in values or [self.json] if value.get("ganglion")]
        return receipt


class Exchange:
    """A request in flight."""

    def __init__(self, port, method, route, body=None, headers=None):
        if isinstance(body, dict | list):
            body = json.dumps(body).encode()
        self.route, self.response, self.received = route, None, b""
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
        headers = {**({"content-type": "application/json"} if body else {}), **(headers or {})}
        try:
            self.connection.request(method, route, body, headers)
        except (BrokenPipeError, ConnectionResetError):
            # A server may refuse a large body before all of it is sent.
            self.head()

    def head(self):
        self.response = self.response or self.connection.getresponse()
        return self.response

    def read_until(self, text):
        while text.encode() not in self.received:
            data = self.head().read1()
            assert data, f"the reply ended before {text!r}: {self.received!r}"
            self.received += data
        return self

    def read(self):
        try:
            return self.received + self.head().read()
        finally:
            self.close()

    def reply(self):
        body = self.read()
        return Reply(self.route, self.response.status, self.response.getheaders(), body)

    def close(self):
        if self.response:
            self.response.close()
        self.connection.close()


class Gateway:
    """The OpenAI routes on one port."""

    def __init__(self, port):
        self.port = port
        self.base_url = f"http://127.0.0.1:{port}/v1"

    def fetch(self, route, headers=None):
        return Exchange(self.port, "GET", route, None, headers).reply()

    def post(self, route, body, headers=None):
        return Exchange(self.port, "POST", route, body, headers).reply()

    def begin(self, route, prompt="Hi", headers=None, **fields):
        return Exchange(self.port, "POST", route, request_for(route, prompt, **fields), headers)

    def ask(self, route, prompt="Hi", headers=None, **fields):
        return self.begin(route, prompt, headers, **fields).reply()

    def client(self, api_key="unused"):
        return openai.OpenAI(**self.client_options(api_key))

    def client_options(self, api_key="unused"):
        """Returns arguments for OpenAI's client or LangChain's."""
        return {
            "base_url": self.base_url,
            "api_key": api_key,
            "max_retries": 0,
            "timeout": TIMEOUT,
            "http_client": openai.DefaultHttpxClient(
                trust_env=False, event_hooks={"response": [check_response]}
            ),
        }


def check_response(response):
    Reply(response.url.path, response.status_code, response.headers.items(), response.read())
