"""A hosted provider in front of anvil, which counts requests and has a free plan's faults."""

import json
import random
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.harness.api import Json
from tests.prizes.chain import Chain

BALANCE_OF = "0x70a08231"
# The position of the block among the parameters of each method that names one.
BLOCK_PARAMETER = {
    "eth_call": 1,
    "eth_estimateGas": 1,
    "eth_getBalance": 1,
    "eth_getBlockByNumber": 0,
    "eth_getCode": 1,
    "eth_getTransactionCount": 1,
}


class Provider:
    """Its faults can be switched while it runs."""

    def __init__(self, chain: Chain) -> None:
        self.chain = chain
        self.url = ""
        self.requests: Counter[str] = Counter()
        self.is_down = False
        # The part of all requests that a server answers which lacks the newest block.
        self.late_share = 0.0
        # How many blocks follow the final one, and how many states are kept behind the newest.
        self.final_depth = 2
        self.kept_states: int | None = None
        # What it suggests as a tip, in wei, instead of anvil's figure.
        self.tip: int | None = None
        # How many more transactions it refuses, as a rollup does that charges for their data.
        self.unaffordable = 0
        # Whether it reads, but takes no transaction.
        self.is_read_only = False
        # Whether every token reverts when it is asked for a balance.
        self.hides_balances = False
        self.random = random.Random(1)

    def answer(self, request: Json) -> Json:
        method, params = request["method"], list(request.get("params") or [])
        self.requests[method] += 1

        def reply(**body: object) -> Json:
            return {"jsonrpc": "2.0", "id": request["id"], **body}

        def refuse(message: str) -> Json:
            return reply(error={"code": -32000, "message": message})

        if self.is_down:
            return refuse("no backend is available")
        if method == "eth_maxPriorityFeePerGas" and self.tip is not None:
            return reply(result=hex(self.tip))
        if method == "eth_sendRawTransaction" and self.is_read_only:
            return refuse("sending is switched off")
        if method == "eth_call" and self.hides_balances and BALANCE_OF in json.dumps(params):
            return refuse("execution reverted")
        if method == "eth_sendRawTransaction" and self.unaffordable:
            self.unaffordable -= 1
            return refuse("insufficient funds for gas * price + value")

        newest = int(self.chain.call("eth_blockNumber"), 16)
        newest -= self.random.random() < self.late_share
        if method == "eth_blockNumber":
            return reply(result=hex(newest))

        position = BLOCK_PARAMETER.get(method)
        if position is not None and params[position] != "pending":
            tags = {"latest": newest, "finalized": max(newest - self.final_depth, 0)}
            height = tags[tag] if (tag := params[position]) in tags else int(tag, 16)
            is_state = method != "eth_getBlockByNumber"
            if height > newest:
                return refuse("header not found") if is_state else reply(result=None)
            if is_state and self.kept_states is not None and height < newest - self.kept_states:
                return refuse("missing trie node")
            params[position] = hex(height)
        return dict(json.loads(self.chain.text("/", {**request, "params": params})))


@contextmanager
def provider_of(chain: Chain) -> Iterator[Provider]:
    provider = Provider(chain)

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            asked = json.loads(self.rfile.read(int(self.headers["content-length"])))
            is_batch = isinstance(asked, list)
            answer = list(map(provider.answer, asked)) if is_batch else provider.answer(asked)
            body = json.dumps(answer).encode()
            self.send_response(200)
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        provider.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield provider
        finally:
            server.shutdown()
