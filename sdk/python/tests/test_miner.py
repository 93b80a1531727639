"""The forward method: function kinds, failures, concurrency and batches."""

import base64
import random
from pipes import DEEP_JSON

import pytest

FAULTY = """
import asyncio, sys

def recurse():
    return recurse()

def throw(error):
    raise error

FAULTS = {
    "value": lambda: throw(ValueError("bad\\x1b[2J\\nvalue \\ud800")),
    "exit": lambda: sys.exit(3),
    "recursion": recurse,
    "cancelled": lambda: throw(asyncio.CancelledError()),
    "nan": lambda: [float("nan")],
    "object": object,
    "refused": lambda: throw(g.Refused("no stake")),
    "unsure": lambda: throw(g.NoAnswer("unsure")),
    "invalid": lambda: throw(g.InvalidInput("too short")),
    "fine": lambda: "fine",
}

@g.miner
PREFIX def answer(fault: str):
    return FAULTS[fault]()
"""


@pytest.mark.parametrize("prefix", ["", "async "])
def test_an_exception_fails_only_its_call(start, prefix):
    worker = start(FAULTY.replace("PREFIX ", prefix))
    for fault, code, message in [
        ("value", -32603, "ValueError: bad [2J value  "),
        ("exit", -32603, "SystemExit: 3"),
        ("recursion", -32603, "RecursionError"),
        ("cancelled", -32603, "CancelledError"),
        ("nan", -32603, "NaN and infinity cannot be sent"),
        ("object", -32603, "a value of type object cannot be sent"),
        ("refused", -32001, "no stake"),
        ("unsure", -32000, "unsure"),
        ("invalid", -32602, "too short"),
        (7, -32602, "invalid input: expected a string, got an integer"),
    ]:
        error = worker.forward(fault)["error"]
        assert error["code"] == code
        assert message in error["message"]
        assert worker.output("fine") == "fine"
    assert "Traceback" in worker.log()
    assert "in throw" in worker.log()
    assert "\x1b" not in worker.log()


@pytest.mark.parametrize(
    "raw", [DEEP_JSON, '{"a":' * 200_000 + "1" + "}" * 200_000, "9" * 10_000], ids=len
)
def test_json_beyond_the_parser_limits_fails_only_its_call(start, raw):
    worker = start("@g.miner\ndef echo(value): return value")
    assert worker.forward("RAW", raw=raw)["error"]["code"] == -32602
    assert worker.output(["[[[", 1]) == ["[[[", 1]


@pytest.mark.parametrize(
    ("definition", "input", "output"),
    [
        ("async def f(x): return x", 1, 1),
        ("def f(x): yield from x", ["a", "b"], "ab"),
        ("def f(x): yield from x", [1, {"a": 2}], [1, {"a": 2}]),
        ("def f(x) -> Iterator[str]: yield from x", [], ""),
        ("def f(x: list[bytes]) -> Iterator[bytes]: yield from x", ["YQ==", "Yg=="], "YWI="),
        ("async def f(x) -> AsyncIterator[str]:\n  for c in x: yield c", ["a", "b"], "ab"),
    ],
)
def test_function_kinds(start, definition, input, output):
    assert start(f"from collections.abc import *\n@g.miner\n{definition}").output(input) == output


def test_a_result_that_does_not_fit_its_hint_fails(start):
    worker = start("@g.miner\ndef f(x) -> list[int]: return x")
    assert "output[1]: expected an integer" in worker.forward([1, "2"])["error"]["message"]


def test_an_endless_generator_stops_at_the_deadline(start):
    worker = start("import time\n@g.miner\ndef f(_):\n  while True: yield str(time.sleep(0.01))")
    assert "deadline passed" in worker.forward(0, deadline_ms=50)["error"]["message"]


def test_a_call_past_its_deadline_does_not_reach_the_model(start):
    worker = start("seen = []\n@g.miner\ndef f(x):\n  seen.append(x)\n  return seen")
    assert worker.forward("late", deadline_ms=0)["error"]["code"] == -32000
    assert worker.output("in time") == ["in time"]


def test_the_context_describes_the_call(start, tmp_path):
    source = """
    @g.miner
    def answer(call: "g.Context", value: int, unused: int = 5):
        fresh = 0 < call.time_left() <= 600
        return [value, call.hotkey, call.caller, fresh, call.dir.name, call.max_output_bytes]
    """
    worker = start(source, hotkey="5Me", dir=str(tmp_path), max_output_bytes=99)
    caller = {"hotkey": "5You", "uid": None, "stake": 2**60, "permit": False}
    assert worker.output(1, caller=caller) == [1, "5Me", caller, True, tmp_path.name, 99]


def test_five_megabytes_pass_even_above_the_output_limit(start):
    worker = start(
        "@g.miner\ndef reverse(data: bytes) -> bytes: return data[::-1]",
        max_output_bytes=1000,
        max_line_bytes=1 << 24,
    )
    data = random.Random(1).randbytes(5_000_000)
    assert base64.b64decode(worker.output(base64.b64encode(data).decode())) == data[::-1]


def test_a_long_reply_is_withheld_only_from_a_node_that_would_restart_the_worker(start):
    source = "@g.miner\ndef f(n: int) -> str: return 'x' * n"
    worker = start(source)
    assert "too large" in worker.forward(1 << 20)["error"]["message"]
    assert worker.output(3) == "xxx"
    assert len(start(source, max_line_bytes=1000).output(1 << 20)) == 1 << 20


def test_a_worker_with_a_named_task_serves_a_check_of_any_task(start):
    source = "@g.miner\ndef f(_, ctx): return ctx.task"
    assert start(source, "g.serve(task='mine')", task="any").output(0) == "mine"


def test_without_concurrency_functions_run_in_the_main_thread(start):
    worker = start("import threading\n@g.miner\ndef f(_): return threading.current_thread().name")
    assert worker.output(0) == "MainThread"


@pytest.mark.parametrize(
    "source",
    [
        "import threading\nbarrier = threading.Barrier(4)\n"
        "@g.miner\ndef f(x):\n  barrier.wait()\n  return x",
        "import asyncio\nwaiting, full = [], asyncio.Event()\n"
        "@g.miner\nasync def f(x):\n  waiting.append(x)\n"
        "  if len(waiting) == 4: full.set()\n  await full.wait()\n  return x",
    ],
    ids=["sync", "async"],
)
def test_calls_run_concurrently(start, source):
    worker = start(source, "g.serve(concurrency=4)")
    ids = [worker.submit(number) for number in range(4)]
    assert [worker.reply(call_id)["result"]["output"] for call_id in ids] == [0, 1, 2, 3]


BATCHED = """
import numpy

@g.miner(batch=4, batch_wait=60)
def divide(numbers: list[int]) -> numpy.ndarray:
    return numpy.array([[12 // number, len(numbers)] for number in numbers])
"""


def test_concurrent_calls_form_batches(start):
    worker = start(BATCHED, "g.serve(concurrency=2)")
    assert worker.info["max_concurrency"] == 8
    ids = [worker.submit(number) for number in (1, 2, 3, 4, 6, 12, 1, 2)]
    outputs = [worker.reply(call_id)["result"]["output"] for call_id in ids]
    assert outputs == [[quotient, 4] for quotient in (12, 6, 4, 3, 2, 1, 12, 6)]


def test_a_bad_input_does_not_fail_the_rest_of_its_batch(start):
    worker = start(BATCHED)
    ids = [worker.submit(number) for number in (1, 0, "x", 4)]
    first, zero, text, last = (worker.reply(call_id) for call_id in ids)
    assert (first["result"]["output"][0], last["result"]["output"][0]) == (12, 3)
    assert "ZeroDivisionError" in zero["error"]["message"]
    assert text["error"]["code"] == -32602


def test_a_partial_batch_runs_and_its_length_is_checked(start):
    worker = start("@g.miner(batch=8)\ndef f(inputs): return inputs[0]")
    assert worker.output([5]) == 5
    assert "returned 2 outputs for 1 inputs" in worker.forward([5, 6])["error"]["message"]
