"""Apps get good answers beside faulty miners, and are told when the subnet is busy."""

import json
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor

from tests.harness.api import Json
from tests.harness.checks import require

from .flood import mean_score
from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task
from .testnet import Workload, journal, running

TASKS = 8
GOOD = ("good-1", "good-2")
CALL_SECONDS = 0.25
# Apps get half of a worker's concurrency, so the two good miners run four calls at once.
MODEL: Json = {"max_concurrency": 4, "threaded": True, "external_time": CALL_SECONDS}
CAPACITY_PER_SECOND = 4 / CALL_SECONDS
CALM_CALLS = 1_000
CALM_RATE = 0.75 * CAPACITY_PER_SECOND
OVERLOAD_ROUNDS = 3
OVERLOAD_RATE = 4 * CAPACITY_PER_SECOND
# Enough for every call of the overload to wait out the default timeout.
THREADS = 512

NODES = [
    node("validator", "validator"),
    node("good", "miner", len(GOOD), **MODEL),
    node("killed", "miner", **MODEL),
    # It answers at once, but wrongly.
    node("useless", "miner", max_concurrency=64, threaded=True, extra_bytes=1),
    # It earns as much as the good ones, and keeps apps waiting beyond the default timeout.
    node("silent", "miner", max_concurrency=64, threaded=True, external_time=6),
]


def call(net: Workload) -> str:
    """Makes one call with the defaults. Returns the miner that answered, or the error's status."""
    body = {"input": {"external": "app", "data": "", "size": 40}}
    status, text = net.nodes["observer"].request("/v1/tasks", body)
    if status != 200:
        return str(status)
    (answer,) = json.loads(text)["answers"]
    return next(one.name for one in net.role("miner") if one.hotkey == answer["hotkey"])


def send(net: Workload, pool: ThreadPoolExecutor, count: int, rate: float) -> list[Future[str]]:
    """Starts calls at a fixed rate, as independent users do, however long earlier ones take."""
    began = time.monotonic()
    calls = []
    for number in range(count):
        time.sleep(max(0, began + number / rate - time.monotonic()))
        calls.append(pool.submit(call, net))
    return calls


def answered(results: Counter[str]) -> int:
    return sum(results[name] for name in (*GOOD, "killed"))


def begun(net: Workload) -> int:
    """Returns how many of the apps' calls the good miners' models have begun to work on."""
    return sum(len(journal(net.nodes[name], "external")) for name in GOOD)


def is_ranked(net: Workload) -> bool:
    """Returns whether the app's node knows that all miners but the useless one earn."""
    rows = net.nodes["observer"].get("/v1/metagraph")["rows"]
    earners = {row["hotkey"] for row in rows if row["incentive"] > 0}
    return earners == {one.hotkey for one in net.role("miner") if one.name != "useless"}


def serve_apps(context: Context) -> Figures:
    spec = Spec({"epoch_length": "10s"}, NODES, task(TASKS))
    with running(context, spec) as net, ThreadPoolExecutor(THREADS) as pool:
        net.first_round()
        net.wait_for("the first pay", lambda: is_ranked(net), 120)

        calls = send(net, pool, CALM_CALLS // 2, CALM_RATE)
        kill = pool.submit(net.control, "stop", "killed", "--kill")
        calls += send(net, pool, CALM_CALLS // 2, CALM_RATE)
        kill.result()
        calm = Counter(one.result() for one in calls)
        require(answered(calm) >= 0.99 * CALM_CALLS, f"below capacity: {calm}", "observer")
        kept_waiting = len(journal(net.nodes["silent"], "external"))
        require(calm["killed"] and kept_waiting, f"a faulty miner was never asked: {calm}")

        begun_before = begun(net)
        # The load begins in the epoch that is open now, and covers the next ones completely.
        first = int((time.time() - net.genesis) / net.epoch_seconds) + 2
        epochs = range(first, first + OVERLOAD_ROUNDS)
        seconds = net.genesis + epochs[-1] * net.epoch_seconds - time.time()
        calls = send(net, pool, round(seconds * OVERLOAD_RATE), OVERLOAD_RATE)
        busy = Counter(one.result() for one in calls)
        require(not journal(net.nodes["useless"], "external"), f"useless was asked: {busy}")
        require(busy["503"] and set(busy) <= {*GOOD, "503", "504"}, f"in overload: {busy}")
        scores = {name: mean_score(net, net.nodes[name], epochs) for name in GOOD}
        require(set(scores.values()) == {1}, f"good miners lost score: {scores}", *GOOD)

        return {
            "calm_answered": answered(calm),
            "calm_at_silent": kept_waiting,
            "overload_calls": len(calls),
            "overload_begun": begun(net) - begun_before,
            "overload_answered": answered(busy),
            "overload_capacity": round(seconds * CAPACITY_PER_SECOND),
            "overload_busy": busy["503"],
            "overload_timeouts": busy["504"],
            "lowest_good_score": min(scores.values()),
        }


SCENARIOS = [
    Scenario("faulty-miners", "flood", "apps' calls below and above capacity", serve_apps, 420),
]
