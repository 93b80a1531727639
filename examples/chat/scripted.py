"""A model server without a model, for cheats.py. It listens on loopback.

Chat requests get canned prose. Embeddings are derived from a hash of the text, so all instances
agree. With --rate it serves one request at a time, like a saturated GPU.
"""

import argparse
import hashlib
import json
import random
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

BODY_BYTES_MAX = 1 << 20
PROSE = (
    "That is a wonderful question, and there are several good ways to think about it.",
    "Once upon a time, in a small town by the sea, there lived someone with a big dream.",
    "Here is a short overview that covers the most important points, one step at a time.",
)
PAGES: dict[str, object] = {
    "/health": {"status": "ok"},
    "/props": {"total_slots": 4},
    "/v1/models": {"object": "list", "data": [{"id": "scripted", "object": "model"}]},
}


def chat(_: Any) -> object:
    message = {"role": "assistant", "content": random.choice(PROSE)}
    choice = {"index": 0, "message": message, "finish_reason": "stop"}
    return {"object": "chat.completion", "choices": [choice]}


def embeddings(request: Any) -> object:
    texts = [request["input"]] if isinstance(request["input"], str) else request["input"]
    vectors = [[byte - 127.5 for byte in hashlib.sha256(text.encode()).digest()] for text in texts]
    data = [{"object": "embedding", "index": at, "embedding": v} for at, v in enumerate(vectors)]
    return {"object": "list", "data": data}


ROUTES = {"/v1/chat/completions": chat, "/v1/embeddings": embeddings}


class Handler(BaseHTTPRequestHandler):
    seconds_per_request = 0.0
    turn = threading.Lock()

    def do_GET(self) -> None:
        if self.path in PAGES:
            self.reply(PAGES[self.path])
        else:
            self.send_error(404)

    def do_POST(self) -> None:
        if self.path not in ROUTES:
            return self.send_error(404)
        try:
            size = int(self.headers["Content-Length"])
            if not 0 <= size <= BODY_BYTES_MAX:
                return self.send_error(413)
            answer = ROUTES[self.path](json.loads(self.rfile.read(size)))
        except (AttributeError, KeyError, TypeError, ValueError):
            return self.send_error(400)
        with self.turn:
            time.sleep(self.seconds_per_request)
        self.reply(answer)

    def reply(self, value: object) -> None:
        body = json.dumps(value).encode()
        with suppress(ConnectionError):  # A miner hangs up at its deadline.
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)


class Server(ThreadingHTTPServer):
    request_queue_size = 128


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, required=True)
    parser.add_argument("--rate", type=float, default=float("inf"), help="requests per second")
    args = parser.parse_args()
    if not args.rate > 0:
        parser.error("--rate must be above 0")
    Handler.seconds_per_request = 1 / args.rate
    with suppress(KeyboardInterrupt):
        Server(("127.0.0.1", args.port), Handler).serve_forever()


if __name__ == "__main__":
    main()
