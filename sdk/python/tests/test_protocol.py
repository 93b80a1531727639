"""Handshake, framing, hooks and the life cycle of a worker."""

import os
import pty
import subprocess
import sys
from pipes import environment

import pytest

from tests.harness.checks import WATCHDOG_SECONDS

ECHO = """
@g.miner
def echo(value):
    return value
"""


def run(path, stdin):
    return subprocess.run(
        [sys.executable, path],
        stdin=stdin,
        capture_output=True,
        text=True,
        env=environment(),
        timeout=WATCHDOG_SECONDS,
    )


def test_hello_serves_the_task_that_the_node_names(start):
    assert start(ECHO, task="anything").info == {
        "name": "worker0",
        "version": "",
        "tasks": ["anything"],
        "max_concurrency": 1,
        "features": [],
    }


def test_hello_reports_the_options_and_loads_no_model_for_another_task(start):
    worker = start(
        ECHO + "@g.setup\ndef load(): raise RuntimeError",
        "g.serve(task='mine', name='a\\x1b[2Jb', version='2', concurrency=3)",
    )
    assert worker.info["tasks"] == ["mine"]
    assert (worker.info["name"], worker.info["version"]) == ("a [2Jb", "2")
    assert worker.info["max_concurrency"] == 3


def test_protocol_errors_leave_the_worker_running(script, launch):
    worker = launch(script(ECHO))
    assert worker.forward(1)["error"]["code"] == -32600
    assert worker.hello(protocol=2)["error"]["code"] == -32602
    assert "no @score function" in worker.hello(role="validator")["error"]["message"]
    assert "result" in worker.hello(future_field=True)
    for method in ("unknown", "make_task", "score", "feedback", "configure"):
        assert worker.call(method)["error"]["code"] == -32601
    assert worker.call("forward")["error"]["code"] == -32602
    worker.write("{not json")
    assert worker.reply(None)["error"]["code"] == -32700
    worker.write("[1]")
    assert worker.reply(None)["error"]["code"] == -32600
    worker.write("")
    worker.write('{"jsonrpc":"2.0","method":"some_notification"}')
    assert worker.call("health")["result"] == {"ok": True}
    assert worker.output("still here") == "still here"


def test_serve_answers_pending_calls_and_returns_at_the_end_of_input(start):
    worker = start(ECHO, "g.serve(concurrency=2); print('saved')")
    ids = [worker.submit(number) for number in range(20)]
    assert worker.finish() == 0
    assert [worker.reply(call_id)["result"]["output"] for call_id in ids] == list(range(20))
    assert "saved" in worker.log()


def test_setup_and_configure_set_params_and_state(start):
    source = """
    from typing import TypedDict

    class Params(TypedDict):
        factor: int

    @g.setup
    @g.configure
    async def load(params: Params):
        return params["factor"] * 10

    @g.miner
    def answer(_, ctx):
        return [ctx.state, ctx.params]
    """
    worker = start(source, params={"factor": 2})
    assert worker.info["features"] == ["configure"]
    assert worker.output(0) == [20, {"factor": 2}]
    assert worker.call("configure", params={"factor": 3})["result"] is None
    assert worker.output(0) == [30, {"factor": 3}]
    rejected = worker.call("configure", params={"factor": "x"})
    assert "task params.factor: expected an integer" in rejected["error"]["message"]
    assert worker.output(0) == [30, {"factor": 3}]


def test_a_setup_hook_alone_does_not_declare_configure(start):
    assert start(ECHO + "@g.setup\ndef load(params): pass").info["features"] == []


def test_a_failed_setup_refuses_hello_with_the_exception(script, launch):
    worker = launch(script(ECHO + "@g.setup\ndef load(): import no_such_package"))
    assert "No module named 'no_such_package'" in worker.hello()["error"]["message"]


def test_feedback_and_health_hooks(start):
    source = """
reports = []

@g.feedback
def learn(report: g.Feedback):
    reports.append(report)

@g.health
def check():
    if len(reports) == 2:
        raise OSError(f"{reports[0].field[0].hotkey} has rank {reports[0].rank}")
    return not reports
"""
    worker = start(ECHO + source)
    peer = {"uid": 1, "hotkey": "5Abc", "score": None, "incentive": 1, "rank": 1}
    report = {**peer, "epoch": 4, "consensus_weight": 0.5, "field": [peer]}
    assert worker.call("health")["result"] == {"ok": True}
    assert worker.call("feedback", **report)["result"] is None
    assert worker.call("health")["result"] == {"ok": False}
    worker.call("feedback", **report)
    assert worker.call("health")["result"] == {"ok": False, "message": "OSError: 5Abc has rank 1"}


def test_feedback_carries_the_validators_scores_and_reasons(start):
    source = """
@g.feedback
def learn(report: g.Feedback):
    first = report.latest_scores.scores[0]
    print(f"epoch {report.latest_scores.epoch}: {first.mean}, {first.reasons[0].text}", flush=True)
"""
    worker = start(ECHO + source)
    reasons = [{"text": "too short", "count": 2}]
    row = {"validator": "5Abc", "uid": 0, "mean": 0.25, "tasks": 2, "reasons": reasons}
    report = {"epoch": 4, "uid": 1, "incentive": 1, "rank": 1, "consensus_weight": 0.5}
    latest = {"epoch": 2, "median": 0.25, "scores": [row]}
    assert worker.call("feedback", **report, latest_scores=latest)["result"] is None
    assert "epoch 2: 0.25, too short" in worker.log()


def test_methods_and_local_functions_can_be_served(start):
    source = """
    class Model:
        def answer(self, number: int) -> int:
            return number + 1

    def main():
        answer = g.miner(Model().answer)
        g.serve()
    """
    worker = start(source, "main()")
    assert worker.output(1) == 2
    assert worker.forward("1")["error"]["code"] == -32602


def test_explicit_arguments_choose_among_several_miners(start):
    assert start(ECHO + "@g.miner\ndef other(_): return 2", "g.serve(other)").output(1) == 2


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("", "found no function"),
        (ECHO + "@g.miner\ndef other(x): pass", "several functions are decorated with @miner"),
        ("@g.score\ndef score(a, b): pass", "needs both a @make_task and a @score"),
        ("@g.miner\ndef f(a, b): pass", "@miner f() must take (input)"),
        ("@g.miner\ndef f(a: complex): pass", "the type complex has no JSON form"),
        ("@g.miner\ndef f(a: 'Missing'): pass", "name 'Missing' is not defined"),
        ("@g.miner(batch=2)\ndef f(a: str): pass", "must take a list"),
    ],
)
def test_a_wrong_definition_is_explained_at_start(script, source, message):
    done = run(script(source), subprocess.DEVNULL)
    assert done.returncode == 1
    assert message in done.stderr.splitlines()[-1]


def test_a_forgotten_serve_call_is_named(script, launch):
    worker = launch(script(ECHO, serve=""))
    worker.finish()
    assert "ganglion_sdk.serve()" in worker.log().splitlines()[-1]


def test_a_crash_before_serve_keeps_its_exception_as_the_last_line(script, launch):
    worker = launch(script("import no_such_package"))
    assert worker.finish() == 1
    assert "no_such_package" in worker.log().splitlines()[-1]


def test_in_a_terminal_the_worker_explains_itself(script):
    controller, terminal = pty.openpty()
    try:
        done = run(script(ECHO), terminal)
    finally:
        os.close(controller)
        os.close(terminal)
    assert done.returncode == 2
    assert "ganglion worker check" in done.stderr


def test_importing_the_sdk_loads_no_heavy_module_and_keeps_stdout(script):
    heavy = "{'asyncio', 'blake3', 'http', 'nacl', 'numpy', 'pydantic'}"
    done = run(script(ECHO, f"import sys; print({heavy} & set(sys.modules))"), subprocess.DEVNULL)
    assert done.stdout == "set()\n"
