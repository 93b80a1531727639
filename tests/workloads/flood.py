"""External tasks must not cost a miner its round score, or show callers its private output."""

import itertools
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from statistics import mean

from tests.harness.api import Json
from tests.harness.checks import require
from tests.harness.testnet import Node

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task
from .testnet import Workload, journal, running
from .worker import PRIVATE, text

TASKS = 16
ROUNDS = 3
SCORE_MIN = 0.95
REQUESTS_PER_SENDER_MAX = 400
PAUSE_SECONDS = 0.1

# Rounds keep a serial worker busy for 1.3 s of its 3 s, and a restart takes 0.5 s more.
MODEL: Json = {"answer_time": 0.04, "startup_time": 0.5}
MINERS = [
    node("serial", "miner", max_concurrency=1, **MODEL),
    node("threaded", "miner", max_concurrency=4, threaded=True, **MODEL),
    node("serial-claims-4", "miner", max_concurrency=4, **MODEL),
]


def request(task_input: object, timeout_ms: int) -> Json:
    return {"input": task_input, "miners": len(MINERS), "timeout_ms": timeout_ms}


def slow(seconds: float) -> Json:
    return {"external": "slow", "data": "", "size": 40, "sleep": seconds}


@dataclass(frozen=True)
class Flood:
    # Each sender repeats its requests in turn.
    senders: list[list[Json]]
    # The kind of task that must get through to every worker, or the run proves nothing.
    kind: str
    # Long tasks fill a worker, so which caller gets through first is chance.
    callers_min: int = 1


MALFORMED = [request({"external": "raise"}, 1_000), request([1, 2], 1_000), request(None, 1_000)]
CRASH = [request({"external": "crash"}, 1_000)]
# A miner refuses a caller for a while after a crash or an overrun, so each flood has its own
# testnet: otherwise the first kind of task would keep the others away from the worker.
RAISING = Flood([MALFORMED] * 6, "raise", callers_min=2)
SLOW = Flood(
    [MALFORMED, MALFORMED, *[[request(slow(0.8), 1_000)], [request(slow(4), 5_000)]] * 2],
    "slow",
)
CRASHING = Flood([MALFORMED, CRASH, CRASH], "crash")
OVERRUNNING = Flood(
    [MALFORMED, *[[request(slow(30), 1_000)], [request(slow(30), 8_000)]] * 2], "slow"
)


@contextmanager
def flooding(callers: list[Node], senders: list[list[Json]]) -> Iterator[list[tuple[int, str]]]:
    """Sends requests through every caller until the block ends; yields the responses."""
    responses: list[tuple[int, str]] = []
    done = threading.Event()

    def send(caller: Node, requests: list[Json]) -> None:
        for body in itertools.islice(itertools.cycle(requests), REQUESTS_PER_SENDER_MAX):
            responses.append(caller.request("/v1/tasks", body))
            if done.wait(PAUSE_SECONDS):
                return

    pairs = itertools.product(callers, senders)
    threads = [threading.Thread(target=send, args=pair) for pair in pairs]
    for thread in threads:
        thread.start()
    try:
        yield responses
    finally:
        done.set()
        for thread in threads:
            thread.join()


def mean_score(net: Workload, miner: Node, epochs: range) -> float:
    """Returns the mean over validators and rounds; a missing score counts as 0."""
    return mean(
        float(net.results(validator, epoch).get(miner.name, {}).get("score") or 0)
        for validator in net.role("validator")
        for epoch in epochs
    )


def require_reached(miner: Node, flood: Flood) -> int:
    """Requires that the flood got through to the worker; returns how many of its tasks did."""
    seen = journal(miner, "external")
    kinds, callers = {one["kind"] for one in seen}, {one["registered"] for one in seen}
    require(
        flood.kind in kinds and len(callers) >= flood.callers_min,
        f"the flood did not test {miner.name}: its worker saw {kinds}, registered in {callers}",
        miner.name,
    )
    return len(seen)


def survive(flood: Flood, context: Context) -> Figures:
    spec = Spec({"epoch_length": "10s"}, [node("validator", "validator", 2), *MINERS], task(TASKS))
    with running(context, spec) as net:
        miners = net.role("miner")
        baseline = net.first_round()
        net.require_no_loss(baseline, TASKS)
        epochs = range(baseline + 1, baseline + 1 + ROUNDS)
        callers = [net.nodes["observer"], net.nodes["validator-2"]]
        with flooding(callers, flood.senders) as responses:
            scores = {miner.name: mean_score(net, miner, epochs) for miner in miners}
        losers = [name for name, score in scores.items() if score < SCORE_MIN]
        require(not losers, f"miners lost their score: {scores}", *losers)
        for status, body in responses:
            require(status != 0, f"a caller got no HTTP response: {body}")
            require(PRIVATE not in body, f"a caller saw the worker's private output: {body}")
        return {
            "requests": len(responses),
            "reached_workers": sum(require_reached(miner, flood) for miner in miners),
            **{f"score_{name}": round(score, 3) for name, score in scores.items()},
        }


def long_task(context: Context) -> Figures:
    spec = Spec(
        {"epoch_length": "6s"},
        [node("validator", "validator"), node("miner", "miner", max_concurrency=4, threaded=True)],
        task(TASKS),
    )
    with running(context, spec) as net:
        first = net.first_round()
        options = ["--input", json.dumps(slow(20)), "--timeout", "60s", "--json"]
        answers = json.loads(net.nodes["observer"].cli("task", "submit", *options))["answers"]
        expected = text(38, "None", net.nodes["miner"].hotkey, "")
        require([one["output"] for one in answers] == [expected], f"wrong answers: {answers}")
        last = net.nodes["validator"].get("/v1/status")["epoch"] + 1
        for epoch in range(first, last + 1):
            net.require_no_loss(epoch, TASKS)
        latency = round(answers[0]["latency_ms"] / 1000, 1)
        return {"latency_s": latency, "full_rounds_meanwhile": last + 1 - first}


SCENARIOS = [
    Scenario("flood-raise", "flood", "tasks that raise an error", partial(survive, RAISING)),
    Scenario("flood-slow", "flood", "tasks that take 0.8 s and 4 s", partial(survive, SLOW)),
    Scenario("flood-crash", "flood", "tasks that crash the worker", partial(survive, CRASHING)),
    Scenario(
        "flood-overrun",
        "flood",
        "tasks that run on after their timeout",
        partial(survive, OVERRUNNING),
    ),
    Scenario("long-task", "flood", "an external task of 20 s on a threaded worker", long_task),
]
