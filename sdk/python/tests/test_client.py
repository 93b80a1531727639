"""The client's HTTP behavior, against a mock server."""

import json
import socket
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from ganglion_sdk import (
    Answer,
    ApiError,
    Client,
    ReceiptError,
    Testnet,
    TestnetError,
    verify_receipt,
)
from signing import SUBNET, sign
from tests.harness.api import in_thread


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.requests.append((self.path, self.headers.get("authorization"), body))
        status, response = self.server.routes[self.path]
        data = response if isinstance(response, bytes) else json.dumps(response).encode()
        self.send_response(status)
        self.send_header("content-length", str(len(data)))
        self.send_header("location", "/elsewhere")
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def server():
    with in_thread(HTTPServer(("127.0.0.1", 0), Handler)) as server:
        server.requests, server.routes = [], {"/v1/status": (200, {"task": "t", "subnet": "00"})}
        server.address = f"127.0.0.1:{server.server_port}"
        yield server


def test_the_token_is_sent_with_get_and_post_and_never_redirected(server):
    server.routes["/v1/ops"] = (307, {})
    client = Client(server.address, token="secret-secret-secret\n")
    client.status()
    with pytest.raises(ApiError, match="HTTP 307"):
        client.post("/v1/ops", {})
    assert [token for _, token, _ in server.requests] == ["Bearer secret-secret-secret"] * 2
    assert "secret" not in repr(client)


def test_a_get_needs_no_token_file_but_uses_one_that_appears(server, tmp_path):
    (tmp_path / "api.addr").write_text(server.address)
    server.routes["/v1/rounds"] = (200, {})
    client = Client.from_data_dir(tmp_path)
    client.rounds()
    (tmp_path / "api.token").write_text("secret-secret-secret")
    client.rounds()
    assert [token for _, token, _ in server.requests] == [None, "Bearer secret-secret-secret"]


def test_a_token_file_may_have_a_tilde_and_a_byte_order_mark(server, tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / "token").write_text("secret-secret-secret\r\n", encoding="utf-8-sig")
    server.routes["/v1/ops"] = (200, {})
    Client(server.address, token_file="~/token").post("/v1/ops", {})
    assert [token for _, token, _ in server.requests] == ["Bearer secret-secret-secret"]


def test_a_refusal_becomes_an_error_without_control_characters(server):
    server.routes["/v1/rounds?limit=2"] = (404, {"code": "c", "message": "a\x1bb", "cure": "Do."})
    with pytest.raises(ApiError) as caught:
        Client(server.address).rounds(2)
    error = caught.value
    assert (error.status, error.code, error.message, error.hint) == (404, "c", "a b", "Do.")


@pytest.mark.parametrize("response", [b"<html>", [], {"answers": [], "failures": []}])
def test_a_malformed_response_is_an_api_error(server, response):
    server.routes["/v1/tasks"] = (200, response)
    with pytest.raises(ApiError):
        Client(server.address).submit(1)


def test_an_older_node_is_trusted_only_on_request(server):
    answer = {"output": 2, "uid": 1, "hotkey": "5A", "latency_ms": 1.0, "receipt": "00"}
    server.routes["/v1/tasks"] = (200, {"answers": [answer], "failures": []})
    client = Client(server.address)
    with pytest.raises(ReceiptError, match="verify=False"):
        client.submit(b"a")
    unverified = client.submit(b"a", miners=2, timeout=1.5, verify=False).answers[0]
    assert (unverified.output, unverified.receipt) == (2, None)
    body = b'{"input":"YQ==","miners":2,"timeout_ms":1500,"omit_output":true}'
    assert server.requests[-1][2] == body


def test_a_hosted_answer_is_bound_to_its_submission(server: Any) -> None:
    commitment = "ab" * 32
    answer = {**sign(f"t@{commitment}", b"1", b"2"), "output_json": "2", "latency_ms": 1.0}
    client = Client(server.address, subnet=SUBNET.hex())

    def ask(submission: object) -> Answer:
        answers = [{**answer, "submission": submission}]
        server.routes["/v1/tasks"] = (200, {"answers": answers, "failures": []})
        return client.submit(1).answers[0]

    hosted = ask(commitment)
    assert hosted.receipt is not None
    assert (hosted.output, hosted.submission) == (2, commitment)
    assert hosted.receipt.submission == commitment
    for other in ("cd" * 32, None):
        with pytest.raises(ReceiptError, match="another request"):
            ask(other)
    for malformed in ("", "ab", 7):
        with pytest.raises(ReceiptError, match="malformed answer"):
            ask(malformed)


def test_an_unreachable_node_is_named():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(ApiError, match="cannot reach the node at http"):
            Client(f"127.0.0.1:{closed.getsockname()[1]}").status()


def test_a_missing_binary_is_explained(tmp_path):
    with pytest.raises(TestnetError, match="install the ganglion-node wheel"):
        Testnet(binary=tmp_path / "missing")


def test_the_leaderboard_names_a_track_only_if_asked(server):
    server.routes["/v1/competition"] = (200, {"leader": 1})
    server.routes["/v1/competition?track=b"] = (200, {"leader": 2})
    client = Client(server.address)
    assert (client.competition(), client.competition("b")) == ({"leader": 1}, {"leader": 2})


PAIR = {"$array": "yAE=", "dtype": "uint8", "shape": [2]}


def answer_with(server: Any, input: object, *outputs: object) -> None:
    """Makes the server answer as a node that knows `omit_output`."""
    request, *texts = (json.dumps(one, separators=(",", ":")) for one in (input, *outputs))
    answers = [
        {**sign("t", request.encode(), text.encode()), "output_json": text, "latency_ms": 1.0}
        for text in texts
    ]
    server.routes["/v1/status"] = (200, {"task": "t", "subnet": SUBNET.hex()})
    server.routes["/v1/tasks"] = (200, {"answers": answers, "failures": []})


@pytest.mark.parametrize("verify", [True, False])
def test_raw_has_the_output_that_the_node_omits(server: Any, verify: bool) -> None:
    answer_with(server, 1, {"a": [[2]]})
    answer = Client(server.address).submit(1, verify=verify).answers[0]
    assert answer.output == answer.raw["output"] == {"a": [[2]]}
    if verify:
        answer.output["a"][0].clear()
    receipt = verify_receipt(answer.raw, input_json="1", task="t", subnet=SUBNET.hex())
    assert receipt.output == answer.raw["output"]
    server.routes["/v1/tasks"][1]["answers"][0]["output_json"] = "{"
    with pytest.raises(ReceiptError if verify else ApiError):
        Client(server.address).submit(1, verify=verify)


def test_a_client_packs_and_unpacks_arrays_on_request(server: Any, tmp_path: Path) -> None:
    (tmp_path / "api.addr").write_text(server.address)
    client = Client.from_data_dir(tmp_path, packed_arrays=True)
    pair = np.array([200, 1], np.uint8)
    answer_with(server, PAIR, PAIR, {"$array": 1})
    assert (client.ask(pair).dtype, client.ask(pair, list[int])) == (np.uint8, [200, 1])
    result = client.submit(pair, miners=2)
    [answer], [failure] = result.answers, result.failures
    assert (answer.output.tolist(), answer.raw["output"]) == ([200, 1], PAIR)
    assert failure.reason.startswith("invalid output")
    answer_with(server, PAIR, {"$array": 1})
    with pytest.raises(ApiError, match="no miner gave a readable answer"):
        client.submit(pair)


def test_an_array_is_unpacked_even_if_its_key_is_escaped(server: Any) -> None:
    answer_with(server, 1, None)
    text = json.dumps([PAIR]).replace("$", "\\u0024")
    answer = {**sign("t", b"1", text.encode()), "output_json": text, "latency_ms": 1.0}
    server.routes["/v1/tasks"][1]["answers"] = [answer]
    assert Client(server.address, packed_arrays=True).ask(1)[0].tolist() == [200, 1]


def test_without_the_option_only_a_type_unpacks_an_answer(server: Any) -> None:
    client, pair = Client(server.address), np.array([200, 1], np.uint8)
    answer_with(server, [200, 1], PAIR)
    assert client.ask(pair) == client.ask(pair, dict) == PAIR
    assert client.ask(pair, np.ndarray).tolist() == [200, 1]
