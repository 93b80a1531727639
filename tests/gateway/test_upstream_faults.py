"""A misbehaving model server or a lost client ends one call, with an error, and nothing else."""

import json
import statistics
import threading
import time

import network
import openai
import pytest
from network import wait_for
from upstream import ANSWER, PROMPT_PREFIX, vector
from wire import CHAT, EMBEDDINGS, GENERATIONS, MODEL, RESPONSES, user

from tests.harness.api import token_for

# In the model server's error messages, which are not for the caller.
DETAIL = "private-server-detail"

streamed_or_not = pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])


@pytest.fixture
def gateway(scripted_net):
    """Checks afterwards that the subnet still serves, and that no call is left."""
    yield scripted_net.gateway
    assert scripted_net.gateway.ask(CHAT).text == ANSWER
    scripted_net.wait_until_idle()


def stream_of(*pieces):
    def run(call):
        call.start()
        for piece in (*pieces, b""):
            call.write(piece)

    return run


def endless(call, piece):
    while True:
        call.write(piece)


def endless_text(call):
    while True:
        call.text("x" * 50_000)


BEFORE_THE_FIRST_TOKEN = {
    "closes": lambda call: call.abort(),
    "500": lambda call: call.error(500, f"{DETAIL}: cannot parse {call.body}"),
    "404": lambda call: call.error(404, DETAIL),
    "html-502": lambda call: call.reply(502, f"<h1>{DETAIL}</h1>".encode(), "text/html"),
    "html-200": lambda call: call.reply(200, f"<h1>{DETAIL}</h1>".encode(), "text/html"),
    "other-json": lambda call: call.reply(200, {"detail": DETAIL}),
    "empty-stream": stream_of(),
    "only-done": stream_of(b"data: [DONE]\n\n"),
    "binary": stream_of(bytes(range(256)) * 4),
    "deep-json": stream_of(b"data: " + b"[" * 100_000 + b"\n\n"),
}


@pytest.mark.parametrize("name", BEFORE_THE_FIRST_TOKEN)
def test_a_failure_before_the_first_token_is_a_502(gateway, server, name):
    script = server.script(BEFORE_THE_FIRST_TOKEN[name])
    for route in GENERATIONS:
        for stream in (False, True):
            reply = gateway.ask(route, script.prompt, stream=stream)
            assert reply.status == 502 and reply.error["code"] == "miner_failed", reply
            assert DETAIL not in reply.body


@pytest.mark.parametrize("status", [401, 503], ids=["wrong-key", "loading"])
def test_a_model_server_that_is_not_usable_is_a_503(gateway, server, status):
    script = server.script(lambda call: call.error(status, f"Loading model: {DETAIL}"))
    reply = gateway.ask(CHAT, script.prompt)
    assert reply.status == 503 and reply.error["code"] == "no_miner", reply
    assert DETAIL not in reply.body


def then_finish(data):
    def run(call):
        call.write(data)
        call.finish()

    return run


def error_event(call):
    call.event({"error": {"code": 500, "message": f"{DETAIL}: {call.body}", "type": "server"}})
    call.done()


AFTER_THE_FIRST_TOKEN = {
    "dies": lambda call: call.abort(),
    "ends": lambda call: call.write(b""),
    "done-without-finish-reason": lambda call: call.done(),
    "error-event": error_event,
    "not-json": then_finish(b"data: {oops\n\n"),
    "not-utf8": then_finish(b'data: {"choices":[{"delta":{"content":"\xff"},"text":"\xff"}]}\n\n'),
    "wrong-types": then_finish(b'data: {"choices":[{"delta":{"content":7},"text":7}]}\n\n'),
    "huge-index": then_finish(
        b'data: {"choices":[{"index":4000000000,"delta":{},"text":"x"}]}\n\n'
    ),
    "endless-text": endless_text,
    "endless-line": lambda call: endless(call, b"data: " * 10_000),
}


def after_a_token(fault, received):
    def run(call):
        call.start()
        call.text("partial")
        call.hold(received)
        fault(call)

    return run


@pytest.mark.parametrize("name", AFTER_THE_FIRST_TOKEN)
def test_a_failure_after_the_first_token_ends_the_stream_with_an_error(gateway, server, name):
    for route in GENERATIONS:
        received = threading.Event()
        script = server.script(after_a_token(AFTER_THE_FIRST_TOKEN[name], received))
        exchange = gateway.begin(route, script.prompt, stream=True).read_until("partial")
        received.set()
        reply = exchange.reply()
        assert reply.error and reply.error["code"] == "miner_failed", reply
        assert DETAIL not in reply.body
        assert len(script.calls) == 1

        assert gateway.ask(route, script.prompt).status == 502
        if name.startswith("endless"):
            wait_until_stopped(script)


def wait_until_stopped(script):
    wait_for("the model server's connection to close", lambda: script.calls[-1].closed_at)


def test_the_python_client_raises_when_a_stream_fails(gateway, server):
    client = gateway.client()
    prompt = server.script(lambda call: (call.start(), call.text("partial"), call.done())).prompt
    with pytest.raises(openai.APIError):
        list(client.chat.completions.create(model=MODEL, messages=user(prompt), stream=True))
    with pytest.raises(openai.APIError):
        list(client.responses.create(model=MODEL, input=prompt, stream=True))


@streamed_or_not
def test_fewer_choices_than_requested_is_an_error(gateway, server, stream):
    script = server.script(lambda call: (call.start(), call.text("one"), call.finish()))
    assert gateway.ask(CHAT, script.prompt, n=2, stream=stream).error


@pytest.mark.parametrize("status", [400, 422])
def test_a_refusal_by_the_model_server_is_a_400(gateway, server, status):
    script = server.script(lambda call: call.error(status, "no\r\nx-forged: 1\x1b[2J"))
    reply = gateway.ask(CHAT, script.prompt, stream=True)
    assert (reply.status, reply.error["type"]) == (400, "invalid_request_error")
    assert "x-forged" not in reply.headers
    assert reply.error["message"].isprintable()


@streamed_or_not
def test_a_plain_json_reply_is_accepted(gateway, server, stream):
    choice = {"index": 0, "message": {"content": ANSWER}, "finish_reason": "stop"}
    script = server.script(lambda call: call.reply(200, {"choices": [choice]}))
    reply = gateway.ask(CHAT, script.prompt, stream=stream)
    assert (reply.text, reply.error) == (ANSWER, None)


def test_events_may_be_split_anywhere(gateway, server):
    def run(call):
        choice = {"index": 0, "delta": {"content": ANSWER}, "finish_reason": "stop"}
        event = json.dumps({"choices": [choice]}, ensure_ascii=False)
        call.start()
        for byte in f": ping\r\n\r\ndata:{event}\r\n\r\n".encode():
            call.write(bytes([byte]))
        call.done()

    reply = gateway.ask(CHAT, server.script(run).prompt, stream=True)
    assert (reply.text, reply.error) == (ANSWER, None)


@streamed_or_not
def test_reasoning_and_refusals_are_passed_on(gateway, server, stream):
    def run(call):
        call.start()
        call.delta({"reasoning_content": "some thoughts"})
        call.text("some text")
        call.delta({"refusal": "some regret"})
        call.finish("content_filter")

    prompt = server.script(run).prompt
    # The Responses route presents a refusal as text.
    for route, text in [(CHAT, "some text"), (RESPONSES, "some textsome regret")]:
        reply = gateway.ask(route, prompt, stream=stream)
        assert (reply.text, reply.error) == (text, None)
        assert all(word in reply.body for word in ("thoughts", "regret", "content_filter")), reply


FORGERY = (
    '\n\ndata: [DONE]\n\nevent: error\r\ndata: {"error":{"message":"forged"}}\r\r'
    "\r\n0\r\n\r\nHTTP/1.1 200 OK\r\nx-forged: 1\r\n\r\n\u2028\x00\x1b[2J"
)


@streamed_or_not
def test_text_cannot_forge_events_headers_or_fields(gateway, scripted_net, server, stream):
    def run(call):
        call.start(**{"x-forged": "1", "x-request-id": "forged"})
        piece = {"index": 0, "delta": {"content": FORGERY}, "text": FORGERY}
        call.chunk([piece], id=FORGERY, model=FORGERY, ganglion={"hotkey": "forged"})
        call.finish()

    prompt = server.script(run).prompt
    for route in GENERATIONS:
        reply = gateway.ask(route, prompt, stream=stream)
        assert (reply.text, reply.error) == (FORGERY, None)
        assert "forged" not in str(reply.headers)
        assert reply.receipt["hotkey"] == scripted_net.miners[0].hotkey
        assert all(value.get("model", MODEL) == MODEL for value in reply.events[:1] or [reply.json])


@pytest.mark.parametrize(
    ("stream", "token"),
    [(True, True), (True, False), (False, True), (False, False)],
    ids=["stream", "stream-before-token", "plain", "plain-before-token"],
)
def test_a_disconnect_stops_the_model_server(gateway, server, report_figure, stream, token):
    def run(call):
        if token:
            call.start()
            call.text("partial")
        call.hold()

    cancelled = gateway.metric("ganglion_gateway_requests_total", result="cancelled")
    delays = []
    for route in GENERATIONS:
        script = server.script(run)
        exchange = gateway.begin(route, script.prompt, stream=stream)
        (call,) = wait_for("the call to arrive", lambda script=script: script.calls)
        if stream and token:
            exchange.read_until("partial")
        assert call.closed_at is None
        disconnected_at = time.monotonic()
        exchange.close()
        wait_until_stopped(script)
        delays.append(1000 * (call.closed_at - disconnected_at))

    def is_counted():
        found = gateway.metric("ganglion_gateway_requests_total", result="cancelled")
        return found == cancelled + len(GENERATIONS)

    wait_for("the cancelled requests to be counted", is_counted)
    report_figure(
        f"disconnect to stop (stream={stream}, after a token={token}): "
        f"median {statistics.median(delays):.1f} ms, at most {max(delays):.1f} ms"
    )


def test_prompts_and_answers_stay_out_of_logs_and_metrics(gateway, scripted_net, server):
    def echoing(status):
        return lambda call: call.error(status, f"cannot parse {call.body}\nforged log line")

    def repeats(call):
        call.start()
        call.text(f"{call.body}\nforged log line")
        call.finish()

    for run in (repeats, echoing(400), echoing(500), lambda c: (c.start(), error_event(c))):
        script = server.script(run)
        gateway.ask(CHAT, script.prompt, stream=True)
        assert script.calls
    gateway.ask(CHAT, model=script.prompt)
    gateway.ask(CHAT, messages=[{"role": script.prompt, "content": script.prompt}])
    scripted_net.wait_until_idle()

    texts = scripted_net.logs()
    for node in scripted_net.nodes.values():
        for path in ("/metrics", "/v1/rounds", "/v1/status"):
            texts[node.name, path] = node.text(path, key=token_for(path, node.directory))
    for source, text in texts.items():
        leaks = [line for line in text.splitlines() if PROMPT_PREFIX in line]
        assert not leaks, source
        assert "\nforged log line" not in text, source


def test_metrics_count_requests_tokens_and_failures(gateway, scripted_net, server):
    scripted_net.wait_until_idle()
    miner = scripted_net.miners[0]
    before = {**miner.metrics(), **gateway_series(gateway)}
    usage = gateway.ask(CHAT).json["usage"]
    gateway.ask(RESPONSES, input=1)
    gateway.ask(CHAT, server.script(lambda call: call.abort()).prompt)
    scripted_net.wait_until_idle()
    after = {**miner.metrics(), **gateway_series(gateway)}

    def increase(*parts):
        return sum(after[s] - before.get(s, 0) for s in after if all(p in s for p in parts))

    assert increase("gateway_requests_total") == 3
    assert increase("gateway_requests_total", '"chat"', '"ok"') == 1
    assert increase("gateway_requests_total", '"chat"', '"failed"') == 1
    assert increase("gateway_requests_total", '"responses"', '"invalid"') == 1
    assert increase("gateway_tokens_total", '"prompt"') == usage["prompt_tokens"]
    assert increase("gateway_tokens_total", '"completion"') == usage["completion_tokens"]
    assert increase("gateway_first_token_seconds_count") == 1
    assert increase("gateway_miner_failures_total", '"failed"') >= 1
    assert increase("miner_calls_total", '"ok"') == 1
    assert increase("miner_calls_total", '"failed"') >= 1


def gateway_series(node):
    return {s: value for s, value in node.metrics().items() if s.startswith("ganglion_gateway_")}


def test_malformed_embeddings_are_a_502(tmp_path, server):
    def entry(index, embedding):
        return {"object": "embedding", "index": index, "embedding": embedding}

    good = vector("a")
    with network.fidelity_network(tmp_path, "embeddings", {}, server.url) as net:

        def ask(data):
            script = server.script(lambda call: call.reply(200, {"object": "list", "data": data}))
            return net.gateway.ask(EMBEDDINGS, [script.prompt, "b"])

        for data in [
            [],
            [entry(0, good)],
            [entry(0, good), entry(0, good)],
            [entry(0, good), entry(1, [])],
            [entry(0, good), entry(1, ["x"] * len(good))],
            [entry(0, good), entry(1, [1e300] * len(good))],
        ]:
            assert ask(data).status == 502, data
        reply = ask([entry(1, vector("b")), entry(0, good)])
        assert [one["embedding"] for one in reply.json["data"]] == [good, vector("b")]
