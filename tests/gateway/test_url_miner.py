"""For task types other than chat and embeddings, a miner posts each input to its URL."""

import json
import sys
import threading

import network
import pytest
from network import wait_for
from upstream import answer
from wire import CHAT, TIMEOUT, Exchange

from tests.harness import REPOSITORY
from tests.harness.checks import CommandError


def begin_task(net, value, **fields):
    task = {"input": value, "timeout_ms": 1000 * TIMEOUT, **fields}
    return Exchange(net.gateway.port, "POST", "/v1/tasks", task)


def outputs(exchange):
    return [answer["output"] for answer in json.loads(exchange.read()).get("answers", [])]


@pytest.fixture(scope="module")
def net(tmp_path_factory, server):
    validator = [sys.executable, "-I", "-S", str(REPOSITORY / "tests/workloads/worker.py")]
    nodes = [
        {"name": "validator", "role": "validator", "command": validator},
        {"name": "miner", "role": "miner", "url": f"{server.url}/predict"},
    ]
    task = {"type": "synthetic", "scorer": "synthetic-scorer", "max_output_bytes": 65_536}
    options = {
        "times": {"answer_time": "2s", "scoring_time": "1s"},
        "settings": {"worker_concurrency": "256"},
    }
    with network.running(tmp_path_factory.mktemp("url"), task, {}, nodes, **options) as net:
        net.wait_for("the miner", lambda: outputs(begin_task(net, "Hi")))
        yield net


def test_the_reply_is_the_output(net):
    value = {"text": "café 🦀", "numbers": [1, 2.5, None]}
    (answer,) = json.loads(begin_task(net, value).read())["answers"]
    assert (answer["output"], answer["hotkey"]) == ({"echo": value}, net.miners[0].hotkey)
    assert answer["receipt"]


def test_a_hundred_calls_run_at_once(net, server):
    release = threading.Event()
    script = server.script(lambda call: (call.hold(release), answer(call)))
    exchanges = [begin_task(net, [script.prompt, index]) for index in range(100)]
    wait_for("all calls to arrive", lambda: len(script.calls) == len(exchanges))
    release.set()
    for index, exchange in enumerate(exchanges):
        assert outputs(exchange) == [{"echo": [script.prompt, index]}]


FAULTS = {
    "500": lambda call: call.error(500, "private-server-detail"),
    "not-json": lambda call: call.reply(200, b"private-server-detail"),
    "too-large": lambda call: call.reply(200, "x" * 70_000),
    "closes": lambda call: call.abort(),
}


@pytest.mark.parametrize("name", FAULTS)
def test_a_bad_reply_fails_one_call(net, server, name):
    exchange = begin_task(net, server.script(FAULTS[name]).prompt)
    error = json.loads(exchange.read())
    assert exchange.response.status == 502, error
    assert "private-server-detail" not in error["message"]
    assert outputs(begin_task(net, 1)) == [{"echo": 1}]


def test_task_submit_does_not_call_a_models_error_a_timeout(net, server):
    task = json.dumps(server.script(FAULTS["500"]).prompt)
    with pytest.raises(CommandError, match=r"error\[nobody-answered\]") as raised:
        net.gateway.cli("task", "submit", "--input", task, "--timeout", f"{TIMEOUT}s")
    assert "more time does not help" in str(raised.value)


def test_a_timeout_or_a_disconnect_closes_the_request(net, server):
    script = server.script(lambda call: call.hold())
    exchange = begin_task(net, script.prompt)
    (call,) = wait_for("the call to arrive", lambda: script.calls)
    exchange.close()
    # Shorter than the task's own timeout, which would also close it.
    wait_for("the disconnect to reach the server", lambda: call.closed_at, TIMEOUT / 2)

    exchange = begin_task(net, script.prompt, timeout_ms=1000)
    assert not outputs(exchange) and exchange.response.status == 504
    wait_for("the timeout to arrive", lambda: all(c.closed_at for c in script.calls), TIMEOUT / 2)


def test_openai_routes_are_refused(net):
    assert net.gateway.ask(CHAT, model="synthetic").status in (400, 404)


def test_round_tasks_reach_the_url(net):
    results = net.nodes["validator"].round_results
    net.wait_for("a round with all answers", lambda: any(r["answered"] == 2 for r in results()))
