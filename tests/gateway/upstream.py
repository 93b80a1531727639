"""A scripted OpenAI-compatible model server for the gateway's tests.

It deviates from OpenAI's schema as llama-server does: required fields are missing, error codes
are numbers, any model name is accepted, and an overlong embedding input is a 500.

Run as a program, it always answers well. Tests import it to replace the answer to some prompts.
"""

import argparse
import hashlib
import json
import re
import select
import socket
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Json = dict[str, Any]

MODEL = "upstream-model.gguf"
# It answers no quiz question, so no miner earns incentive and all of them get traffic.
ANSWER = "Hello from the café 🦀, friend."
TOOL_ARGUMENTS = {"city": "Zürich"}
LOGPROB = -0.25
# One word is one token.
CONTEXT_LENGTH = 512
PROMPT_TOKENS = 7
DIMENSIONS = 8
SLOTS = 8
PROMPT_PREFIX = "private-prompt-"
# The longest time for which a script waits for its client. It outlasts a test's watchdog.
HOLD_SECONDS = 3600.0


class Call:
    """One POST request, and the means to answer it well or badly."""

    def __init__(self, handler: "Handler", body: Any) -> None:
        self._handler = handler
        self.server = handler.server
        self.path = handler.path
        self.headers = handler.headers
        self.body = body
        self.sent_bytes = 0
        self.closed_at: float | None = None
        """When the client was seen to close the connection, by `time.monotonic`."""

    def reply(self, status: int, body: object, content_type: str = "application/json") -> None:
        self._handler.reply(status, body, content_type)

    def error(self, status: int, message: str, kind: str | None = None) -> None:
        kind = kind or ("invalid_request_error" if status == 400 else "server_error")
        self.reply(status, {"error": {"code": status, "message": message, "type": kind}})

    def start(self, **headers: str) -> None:
        """Sends the headers of an event stream."""
        self._handler.send_response(200)
        self._handler.send_header("content-type", "text/event-stream")
        self._handler.send_header("transfer-encoding", "chunked")
        for name, value in headers.items():
            self._handler.send_header(name, value)
        self._handler.end_headers()

    def write(self, data: bytes) -> None:
        """Sends one HTTP chunk. An empty one ends the body."""
        self._handler.wfile.write(b"%x\r\n%b\r\n" % (len(data), data))
        self.sent_bytes += len(data)

    def event(self, data: Json) -> None:
        self.write(f"data: {json.dumps(data, ensure_ascii=False)}\n\n".encode())

    def chunk(self, choices: list[Json], **fields: object) -> None:
        kind = "chat.completion.chunk" if "messages" in self.body else "text_completion"
        head = {"id": "chatcmpl-upstream", "created": 1, "model": MODEL, "object": kind}
        self.event({**head, "choices": choices, **fields})

    def delta(self, delta: Json, index: int = 0, **fields: object) -> None:
        piece = {"delta": delta} if "messages" in self.body else {"text": delta.get("content", "")}
        self.chunk([{"finish_reason": None, "index": index, **piece, **fields}])

    def text(self, text: str) -> None:
        self.delta({"content": text})

    def done(self) -> None:
        self.write(b"data: [DONE]\n\n")
        self.write(b"")

    def finish(self, reason: str = "stop") -> None:
        self.delta({}, finish_reason=reason)
        self.done()

    def abort(self) -> None:
        """Closes the connection, as a crash would."""
        self._handler.close_connection = True
        self._handler.connection.shutdown(socket.SHUT_RDWR)

    def hold(self, until: threading.Event | None = None, seconds: float = HOLD_SECONDS) -> None:
        """Waits for an event or a time. Raises ConnectionError when the client closes."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline and not (until and until.is_set()):
            # A client sends nothing while it waits, so a readable socket is a closed one.
            if select.select([self._handler.connection], [], [], 0.02)[0]:
                raise ConnectionResetError


def tokens(text: str) -> list[str]:
    return re.findall(r"\s*\S+", text)


def text_of(message: Json) -> str:
    content = message.get("content") or ""
    return content if isinstance(content, str) else "".join(p.get("text", "") for p in content)


def instance(schema: Json) -> object:
    """Returns a value for a simple JSON schema."""
    if schema["type"] == "object":
        return {name: instance(inner) for name, inner in schema["properties"].items()}
    return {"string": "Zürich", "integer": 42}[schema["type"]]


def answer_text(body: Json) -> str:
    messages = body.get("messages") or [{}]
    if messages[-1].get("role") == "tool":
        calls = [call for message in messages for call in message.get("tool_calls") or []]
        names = {call["id"]: call["function"]["name"] for call in calls}
        results = [message for message in messages if message["role"] == "tool"]
        return "; ".join(f"{names.get(r['tool_call_id'])} said {text_of(r)}" for r in results)
    if schema := (body.get("response_format") or {}).get("json_schema"):
        return json.dumps(instance(schema["schema"]), ensure_ascii=False)
    return ANSWER


def deltas(body: Json) -> Iterator[Json]:
    """Yields one call of each tool if the user spoke last, and otherwise text."""
    if not body.get("tools") or body["messages"][-1]["role"] == "tool":
        yield from ({"content": token} for token in tokens(answer_text(body)))
        return
    for index, tool in enumerate(body["tools"]):
        head = {"index": index, "id": f"call{index}", "type": "function"}
        function = {"name": tool["function"]["name"], "arguments": ""}
        yield {"tool_calls": [{**head, "function": function}]}
        for token in tokens(json.dumps(TOOL_ARGUMENTS, ensure_ascii=False)):
            yield {"tool_calls": [{"index": index, "function": {"arguments": token}}]}


def logprobs(token: str) -> Json:
    """Returns the chat form, which llama-server also uses for legacy completions."""
    entry = {"id": 1, "token": token, "bytes": list(token.encode()), "logprob": LOGPROB}
    return {"content": [{**entry, "top_logprobs": [entry]}]}


def generate(call: Call) -> None:
    body = call.body
    prompt = " ".join(map(text_of, body["messages"])) if "messages" in body else body["prompt"]
    if (count := len(tokens(prompt))) > CONTEXT_LENGTH:
        message = f"request ({count} tokens) exceeds the available context size, try increasing it"
        return call.error(400, message, "exceed_context_size_error")

    pieces = list(deltas(body))
    limit = body.get("max_completion_tokens") or body.get("max_tokens") or len(pieces)
    reason = "tool_calls" if "tool_calls" in pieces[0] else "stop"
    if limit < len(pieces):
        pieces, reason = pieces[:limit], "length"
    usage = {"prompt_tokens": PROMPT_TOKENS, "completion_tokens": len(pieces)}
    usage["total_tokens"] = sum(usage.values())

    call.start()
    # llama-server may send a later choice first, and sends usage after each choice.
    for index in reversed(range(body.get("n") or 1)):
        if "messages" in body:
            call.delta({"role": "assistant", "content": None}, index)
        for piece in pieces:
            if body.get("logprobs") and "content" in piece:
                call.delta(piece, index, logprobs=logprobs(piece["content"]))
            else:
                call.delta(piece, index)
        call.delta({}, index, finish_reason=reason)
        call.chunk([], usage=usage, timings={"predicted_ms": 1.5})
    call.done()


def vector(text: str) -> list[float]:
    """Returns values that are exact both as float32 and with seven decimal digits."""
    return [(byte - 127.5) / 8 for byte in hashlib.sha256(text.encode()).digest()[:DIMENSIONS]]


def embed(call: Call) -> None:
    texts = call.body["input"]
    texts = [texts] if isinstance(texts, str) else texts
    counts = [len(tokens(text)) for text in texts]
    if max(counts) > CONTEXT_LENGTH:
        advice = "increase the physical batch size (current batch size: 512)"
        return call.error(500, f"input ({max(counts)} tokens) is too large to process. {advice}")
    data = [
        {"embedding": vector(text), "index": index, "object": "embedding"}
        for index, text in enumerate(texts)
    ]
    usage = {"prompt_tokens": sum(counts), "total_tokens": sum(counts)}
    call.reply(200, {"model": MODEL, "object": "list", "usage": usage, "data": data})


def answer(call: Call) -> None:
    """Answers as a healthy server."""
    if call.path in ("/v1/chat/completions", "/v1/completions"):
        generate(call)
    elif call.path == "/v1/embeddings":
        embed(call)
    elif call.path == "/predict":
        call.reply(200, {"echo": call.body})
    else:
        call.error(404, "File Not Found", "not_found_error")


@dataclass
class Script:
    """Answers the requests that contain `prompt`, and records them."""

    run: Callable[[Call], None] = answer
    prompt: str = field(default_factory=lambda: PROMPT_PREFIX + uuid.uuid4().hex)
    calls: list[Call] = field(default_factory=list)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Upstream"

    def log_message(self, *_: object, **__: object) -> None:
        pass

    def reply(self, status: int, body: object, content_type: str = "application/json") -> None:
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("content-type", content_type)
        self.send_header("content-length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self) -> None:
        model = {"id": MODEL, "object": "model", "created": 1, "meta": {"n_ctx": CONTEXT_LENGTH}}
        settings = {"n_ctx": CONTEXT_LENGTH}
        pages = {
            "/health": {"status": "ok"},
            "/props": {"total_slots": SLOTS, "default_generation_settings": settings},
            "/v1/models": {"object": "list", "data": [model]},
        }
        self.server.fetched.add(self.path)
        if self.path in pages:
            self.reply(200, pages[self.path])
        else:
            self.reply(404, {"error": {"code": 404, "message": "File Not Found"}})

    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers["content-length"])).decode()
        call = Call(self, json.loads(text))
        script = next((s for s in list(self.server.scripts) if s.prompt in text), None) or Script()
        script.calls.append(call)
        try:
            script.run(call)
        except ConnectionError:
            call.closed_at = time.monotonic()
            self.close_connection = True


class Upstream(ThreadingHTTPServer):
    """Listens on loopback. Servers can share one list of scripts."""

    request_queue_size = 256

    def __init__(self, port: int = 0, scripts: list[Script] | None = None) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.scripts = [] if scripts is None else scripts
        self.fetched: set[str] = set()
        """The paths of all GET requests."""

    def script(self, run: Callable[[Call], None] = answer) -> Script:
        script = Script(run)
        self.scripts.append(script)
        return script

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, required=True, help="port on 127.0.0.1")
    Upstream(parser.parse_args().port).serve_forever()


if __name__ == "__main__":
    main()
