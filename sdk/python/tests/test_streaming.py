"""Streamed output and cancellation, at the level of the worker protocol."""

import json
import subprocess
import sys
from pipes import environment

import pytest

import ganglion_sdk
from tests.harness.checks import WATCHDOG_SECONDS

CANCELLED = -32800
ECHO = "@g.miner\ndef f(chunks): yield from chunks"
ASYNC_ECHO = "@g.miner\nasync def f(chunks):\n  for chunk in chunks: yield chunk"


@pytest.mark.parametrize(
    ("source", "features"),
    [
        (ECHO, ["stream", "cancel"]),
        (ASYNC_ECHO, ["stream", "cancel"]),
        ("@g.miner\ndef f(x) -> Iterator[str]: return (c for c in x)", ["stream", "cancel"]),
        ("class M:\n  def __call__(self, x): yield x\nf = g.miner(M())", ["stream", "cancel"]),
        ("@g.miner\nasync def f(x): return x", ["cancel"]),
        ("@g.miner\ndef f(x, ctx): return x", []),
        ("@g.miner(cancellable=True)\ndef f(x, ctx): return x", ["cancel"]),
        ("@g.miner(cancellable=False)\ndef f(x): yield x", ["stream"]),
        ("@g.miner(batch=2)\nasync def f(x): yield x", []),
    ],
)
def test_features_follow_the_kind_of_function(start, source, features):
    assert start(f"from typing import Iterator\n{source}").info["features"] == features


def test_a_batched_miner_cannot_be_cancellable():
    with pytest.raises(ValueError, match="batched"):
        ganglion_sdk.miner(batch=2, cancellable=True)


@pytest.mark.parametrize("source", [ECHO, ASYNC_ECHO], ids=["sync", "async"])
def test_chunks_are_sent_only_on_request_and_the_reply_is_complete(start, source):
    worker = start(source, "g.serve(concurrency=4)")
    inputs = [["a", "\n", "é"], [1, {"b": 2}], list("xyz" * 50)]
    ids = [worker.submit(chunks, stream=True) for chunks in inputs]
    plain = worker.submit(["c", "d"])
    outputs = [worker.reply(call_id)["result"]["output"] for call_id in [*ids, plain]]
    assert outputs == ["a\né", [1, {"b": 2}], "xyz" * 50, "cd"]
    assert worker.chunks == dict(zip(ids, inputs, strict=True))


@pytest.mark.parametrize(
    ("chunks", "message"),
    [(["abcd", "efgh", "i"], "exceed 12 bytes"), (["abcd", "efgh", 1], "expected a string")],
)
def test_a_bad_chunk_is_not_sent_and_fails_only_its_call(start, chunks, message):
    source = "import typing\n@g.miner\ndef f(chunks) -> typing.Iterator[str]: yield from chunks"
    worker = start(source, max_output_bytes=12)
    call_id = worker.submit(chunks, stream=True)
    assert message in worker.reply(call_id)["error"]["message"]
    assert worker.chunks[call_id] == ["abcd", "efgh"]
    assert worker.output(["abcd", "efgh"], stream=True) == "abcdefgh"


ENDLESS = """
import asyncio, time

@g.miner(OPTIONS)
PREFIX def f(endless, ctx):
    try:
        print("started")
        while endless:
            STEP
    finally:
        CLEANUP
        print("cleaned up")
"""
KINDS = {
    "generator": ("", "", "yield 'x'; time.sleep(0.01)"),
    "polling": ("cancellable=True", "", "endless = not ctx.cancelled; time.sleep(0.01)"),
    "async": ("", "async ", "await asyncio.Event().wait()"),
    "waiting async generator": ("", "async ", "yield 'x'; await asyncio.Event().wait()"),
    "blocking async generator": ("", "async ", "yield 'x'; time.sleep(0.01)"),
}


def endless(kind):
    options, prefix, step = KINDS[kind]
    source = ENDLESS.replace("OPTIONS", options).replace("PREFIX ", prefix).replace("STEP", step)
    return source.replace("CLEANUP", "await asyncio.sleep(0.02)" if prefix else "pass")


@pytest.mark.parametrize("kind", KINDS)
def test_a_cancelled_call_cleans_up_before_it_replies(start, kind):
    worker = start(endless(kind), max_output_bytes=1 << 30)
    call_id = worker.submit(True, stream="generator" in kind)
    worker.wait_for_log("started")
    if "generator" in kind:
        assert worker.first_chunk(call_id) == "x"
    worker.cancel(call_id)
    worker.cancel(call_id)
    assert worker.reply(call_id)["error"]["code"] == CANCELLED
    assert worker.log() == "started\ncleaned up\n"
    assert "result" in worker.forward(False)


def test_a_queued_call_is_cancelled_while_the_model_is_busy(start):
    worker = start(endless("generator"))
    running, queued, last = worker.submit(True), worker.submit(True), worker.submit(False)
    worker.wait_for_log("started")
    worker.cancel(queued)
    assert worker.reply(queued)["error"]["code"] == CANCELLED
    assert worker.log() == "started\n"
    worker.cancel(running)
    assert worker.reply(running)["error"]["code"] == CANCELLED
    assert "result" in worker.reply(last)
    assert worker.log().count("started") == 2


def test_cancellations_that_race_with_replies_affect_no_other_call(start):
    source = "import asyncio\n@g.miner\nasync def f(x): return await asyncio.sleep(0, x)"
    worker = start(source, "g.serve(concurrency=8)")
    for unknown in (10_000, None, [1], "1"):
        worker.cancel(unknown)
    ids = []
    for number in range(200):
        ids.append(worker.submit(number))
        if number % 2:
            worker.cancel(ids[-1])
    for number, call_id in enumerate(ids):
        reply = worker.reply(call_id)
        if "error" in reply:
            assert (number % 2, reply["error"]["code"]) == (1, CANCELLED)
        else:
            assert reply["result"]["output"] == number
    assert worker.log() == ""


def test_a_generator_stops_when_the_node_is_gone(script):
    hello = {"protocol": 1, "role": "miner", "task": "demo", "max_output_bytes": 1 << 30}
    calls = [("hello", hello), ("forward", {"input": True, "stream": True})]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    command = [sys.executable, script(endless("generator"))]
    with subprocess.Popen(command, env=environment(), text=True, **pipes) as process:
        try:
            for number, (method, params) in enumerate(calls):
                call = {"id": number, "method": method, "params": params}
                print(json.dumps(call), file=process.stdin, flush=True)
                assert process.stdout.readline()
            process.stdout.close()
            assert process.wait(WATCHDOG_SECONDS) == 0
            assert "cleaned up" in process.stderr.read()
        finally:
            process.kill()


def test_the_chunks_of_a_chat_miner_are_merged(start):
    worker = start(ECHO, task="chat")
    assert (worker.output([]), worker.output(["a", "b"])) == ("", "ab")
    assert "must yield strings" in worker.forward([1])["error"]["message"]
    assert "reported an error" in worker.forward(["a", {"error": {}}])["error"]["message"]
    parts = [{"name": "f"}, {"arguments": "{}"}, {"name": "g"}]
    (choice,) = worker.output([{"tool_calls": [{"function": part}]} for part in parts])["choices"]
    functions = [call["function"] for call in choice["message"]["tool_calls"]]
    assert functions == [{"name": "f", "arguments": "{}"}, {"name": "g", "arguments": ""}]

    def calls(*pieces):
        keys = ("index", "id", "name", "arguments")
        pieces = [dict(zip(keys, piece, strict=True)) for piece in pieces]
        deltas = [{"tool_calls": [{**piece, "function": piece}]} for piece in pieces]
        found = worker.output(deltas)["choices"][0]["message"]["tool_calls"]
        return [(call["id"], *call["function"].values()) for call in found]

    two = [("a", "f", "{}"), ("b", "f", "{}")]
    assert calls((0, "a", "f", "{}"), (0, "b", "f", {})) == two
    assert calls((-1, "a", "f", "{"), (-1, "a", "f", "}"), (5, "b", "f", "{}")) == two
    assert calls((0, "a", "f", "{"), (0, "b", "f", "}"), (0, "a", "f", "{}")) == two[:1]

    call = {"id": "c1", "type": "function", "function": {"name": "f", "arguments": "{"}}
    rest = {"index": 0, "function": {"arguments": "}"}}
    deltas = ["a", {"content": "b"}, {"tool_calls": [{"index": 0, **call}]}, {"tool_calls": [rest]}]
    (choice,) = worker.output(deltas)["choices"]
    call["function"]["arguments"] = "{}"
    assert choice["message"] == {"role": "assistant", "content": "ab", "tool_calls": [call]}
    assert choice["finish_reason"] == "tool_calls"

    usage = {"prompt_tokens": 1, "completion_tokens": 2}
    logprobs = {"content": [{"token": "b", "logprob": -1.0}]}
    second = {"index": 1, "delta": {"content": "b"}, "logprobs": logprobs}
    output = worker.output(
        ["a", {"choices": [second]}, {"finish_reason": "length", "usage": usage}]
    )
    assert output["usage"] == usage
    assert [
        (c["message"]["content"], c["logprobs"], c["finish_reason"]) for c in output["choices"]
    ] == [
        ("a", None, "length"),
        ("b", logprobs, "stop"),
    ]
