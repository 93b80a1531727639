"""`ganglion receipt verify`, `ganglion chat` and the services of `ganglion testnet up`."""

import json
import re
import socket
import sys

import network
import pytest
from upstream import ANSWER, text_of
from wire import CHAT, COMPLETIONS, EMBEDDINGS, GENERATIONS, RESPONSES, request_for

FUNCTION = {"name": "weather", "parameters": {"type": "object"}}


@pytest.fixture
def verify(chat_net, tmp_path):
    def verify(request, response, *options, code=0):
        files = {"--request": tmp_path / "request", "--response": tmp_path / "response"}
        # The signature covers values, not their spelling or order.
        files["--request"].write_text(json.dumps(request, indent=2, sort_keys=True))
        files["--response"].write_bytes(response.encode())
        flags = [word for pair in files.items() for word in pair]
        return chat_net.cli("receipt", "verify", *flags, *options, code=code)

    return verify


@pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])
@pytest.mark.parametrize("route", GENERATIONS)
def test_a_receipt_covers_request_and_answer(chat_net, verify, route, stream):
    request = request_for(route, "Grüezi", temperature=0.7, stream=stream, unknown={"a": [1.0]})
    reply = chat_net.gateway.post(route, request)
    hotkey = chat_net.miners[0].hotkey
    assert (reply.receipt["hotkey"], reply.receipt["subnet"]) == (hotkey, chat_net.subnet)
    assert hotkey in verify(request, reply.body, "--subnet", chat_net.subnet).stdout

    verify({**request, "temperature": 0.8}, reply.body, code=1)
    verify({**request, **request_for(route, "Bye")}, reply.body, code=1)
    verify(request, reply.body.replace("friend", "enemy"), code=1)


@pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])
@pytest.mark.parametrize(
    ("route", "fields", "signed", "changed"),
    [
        (CHAT, {"tools": [{"type": "function", "function": FUNCTION}]}, "city", "town"),
        (RESPONSES, {"tools": [{"type": "function", **FUNCTION}]}, "city", "town"),
        (CHAT, {"logprobs": True, "n": 2}, "-0.25", "-0.5"),
        (COMPLETIONS, {"logprobs": 1}, "-0.25", "-0.5"),
        (CHAT, {"max_tokens": 2}, '"length"', '"stop"'),
        (RESPONSES, {"max_output_tokens": 2}, "Hello", "Howdy"),
    ],
    ids=["tools", "responses-tools", "logprobs", "legacy-logprobs", "length", "incomplete"],
)
def test_a_receipt_covers_every_kind_of_output(
    chat_net, verify, route, fields, signed, changed, stream
):
    request = request_for(route, "Hi", stream=stream, **fields)
    body = chat_net.gateway.post(route, request).body
    verify(request, body)
    verify(request, body.replace(signed, changed), code=1)


@pytest.mark.parametrize("encoding", ["float", "base64"])
def test_a_receipt_covers_embeddings(embeddings_net, verify, encoding):
    request = request_for(EMBEDDINGS, ["one", "two"], encoding_format=encoding)
    response = embeddings_net.gateway.post(EMBEDDINGS, request).json
    verify(request, json.dumps(response))
    response["data"][0]["embedding"] = response["data"][1]["embedding"]
    verify(request, json.dumps(response), code=1)


def test_a_receipt_cannot_be_reassigned(chat_net, embeddings_net, verify):
    request = request_for(CHAT, "Hi")
    reply = chat_net.gateway.post(CHAT, request)
    assert reply.receipt["hotkey"] in json.dumps(
        json.loads(verify(request, reply.body, "--json").stdout)
    )
    verify(request, reply.body, "--subnet", embeddings_net.subnet, code=1)
    signed, other = reply.receipt["receipt"], chat_net.nodes["validator"].hotkey
    for change in [
        {"hotkey": other},
        {"caller": other},
        {"nonce": str(int(reply.receipt["nonce"]) ^ 1)},
        {"subnet": embeddings_net.subnet},
        {"receipt": signed[:-1] + ("1" if signed[-1] == "0" else "0")},
        {"receipt": signed[:40]},
    ]:
        verify(request, json.dumps({**reply.json, "ganglion": reply.receipt | change}), code=1)
    verify(request, json.dumps({**reply.json, "ganglion": None}), code=1)


def conversation(call):
    return [(message["role"], text_of(message)) for message in call.body["messages"]]


def test_chat_with_a_prompt(scripted_net, server):
    script = server.script()
    options = ["--system", "Be brief.", "--temperature", "0.5", "--max-tokens", "2"]
    api = f"http://127.0.0.1:{scripted_net.gateway.port}"
    assert scripted_net.cli("chat", script.prompt, "--api", api, *options).stdout == "Hello from\n"
    (call,) = script.calls
    assert conversation(call) == [("system", "Be brief."), ("user", script.prompt)]
    assert call.body["temperature"] == 0.5


def test_interactive_chat_keeps_the_history(scripted_net, server):
    script = server.script()
    result = scripted_net.cli("chat", "--node", "gateway", stdin=f"{script.prompt}\nAgain\n")
    assert result.stdout.count(ANSWER) == 2
    history = [("user", script.prompt), ("assistant", ANSWER), ("user", "Again")]
    assert conversation(script.calls[-1]) == history


def test_chat_prints_no_control_characters_and_fails_with_the_stream(scripted_net, server):
    def run(call):
        call.start()
        call.text("one\x1b[2J\x07\x9b\ntwo")
        call.finish() if "complete" in text_of(call.body["messages"][0]) else call.done()

    prompt = server.script(run).prompt
    output = scripted_net.cli("chat", f"{prompt} complete", "--node", "gateway").stdout
    assert re.fullmatch("one.*\ntwo\n", output) and output.replace("\n", "").isprintable()
    assert "miner" in scripted_net.cli("chat", prompt, "--node", "gateway", code=1).stderr


def test_testnet_up_prints_the_base_url(chat_net):
    url = chat_net.gateway.base_url
    network.wait_for("the base URL", lambda: url in chat_net.output.read_text())


def test_a_service_stops_with_its_testnet(tmp_path):
    # The wrapper prints its arguments, which tells the test the port.
    script = 'echo "$@"; exec "$@"'
    service = dict(network.SCRIPTED_SERVICE)
    service["command"] = ["sh", "-c", script, "sh", *service["command"]]
    with network.chat_network(tmp_path, ["{model}"], services=[service]) as net:
        (log,) = net.home.glob("**/service-model.log")
        address = ("127.0.0.1", int(re.search(r"--port (\d+)", log.read_text())[1]))
        socket.create_connection(address).close()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(address)


def test_a_service_that_exits_fails_the_testnet_with_its_log(tmp_path):
    command = [sys.executable, "-c", "raise SystemExit('no such ' + 'model file')", "{port}"]
    services = [{"name": "model", "command": command}]
    with (
        pytest.raises(AssertionError, match="exited with"),
        network.chat_network(tmp_path, ["{model}"], services=services),
    ):
        pass
    assert "no such model file" in (tmp_path / "testnet.log").read_text()
