"""Each cause of a zero score is named by `ganglion rounds` on the node that can fix it."""

import json
import re
import shlex
from dataclasses import dataclass

from tests.harness.api import Json
from tests.harness.checks import require
from tests.harness.testnet import Node

from .scenario import Context, Figures, Scenario
from .spec import Spec, command, node, task
from .testnet import Workload, override, running
from .worker import PRIVATE

TASKS = 4
OUTPUT_BYTES_MAX = 10_000


@dataclass(frozen=True)
class Expected:
    cause: str
    node: str
    # A regular expression that the sentence must contain.
    sentence: str


FAULTS = [
    Expected("late", "late", r"answers were late: the model has [0-9.]+ s"),
    Expected("too_large", "too-large", rf"too large.*max_output_bytes is {OUTPUT_BYTES_MAX}"),
    Expected("exception", "exception", rf"{PRIVATE}.*forward is set to fail"),
    Expected("loading", "loading", r"still loading.*loading the synthetic model"),
    Expected("not_registered", "unregistered", r"not registered.*ganglion register"),
    Expected("unreachable", "unreachable", r"unreachable.*bootnodes"),
    Expected("wrong_task", "wrong-task", r"wrong task.*other-task"),
    Expected("scorer_failed", "scorer-failed", rf"{PRIVATE}.*score is set to fail"),
    Expected("scorer_slow", "scorer-slow", r"scorer was too slow"),
]
NOT_ASKED = Expected("not_asked", "healthy", r"no validator asked")
# Nodes with these causes may have no finished round to report.
WITHOUT_ROUNDS = {"not_registered", "unreachable"}

SPEC = Spec(
    {"epoch_length": "5s"},
    [{**node("validator", "validator"), "stake": "1000"}, node("healthy", "miner")],
    task(TASKS, max_output_bytes=OUTPUT_BYTES_MAX),
    manual=[
        node("late", "miner", answer_time=3, max_concurrency=16, threaded=True),
        node("too-large", "miner", extra_bytes=OUTPUT_BYTES_MAX),
        node("exception", "miner", fail="forward"),
        node("loading", "miner", startup_time=600),
        node("unreachable", "miner"),
        node("wrong-task", "miner", task="other-task"),
        node("scorer-failed", "validator", fail="score"),
        node("scorer-slow", "validator", score_time=4, max_concurrency=16, threaded=True),
        {"name": "unregistered", "role": "observer"},
    ],
)


def start_faulty_nodes(net: Workload) -> None:
    # Without a bootnode it finds nobody, and nobody learns its address.
    settings = net.nodes["unreachable"].directory / "node.toml"
    settings.write_text(re.sub(r"(?m)^bootnodes = .*$", "bootnodes = []", settings.read_text()))
    for table in SPEC.manual:
        flags = ["--worker-command", shlex.join(command())] if table["role"] == "observer" else []
        net.start_manually(net.nodes[table["name"]], *flags)


def reported(one: Node, epoch: int) -> list[Json]:
    """Returns what `ganglion rounds` reports as wrong now, or in that round once it is over."""
    report = json.loads(one.cli("rounds", "--json"))
    rounds = [r for r in report["rounds"] if r["epoch"] == epoch and r["finished"]]
    current = [report["problem"]] if report["problem"] else []
    return current + [problem for r in rounds for problem in r["problems"]]


def mismatch(net: Workload, expected: Expected, epoch: int) -> str | None:
    """Says how a node's report differs from the expected cause and sentence, if it does."""
    one = net.nodes[expected.node]
    if expected.cause not in WITHOUT_ROUNDS:
        net.finished_round(one, epoch)
    problems = reported(one, epoch)
    if {problem["cause"] for problem in problems} != {expected.cause}:
        return f"expected only the cause {expected.cause}, found {problems}"
    messages = [problem["message"] for problem in problems]
    if not all(re.search(expected.sentence, message) for message in messages):
        return f"expected /{expected.sentence}/, found {messages}"
    printed = " ".join(one.cli("rounds").split())
    if not re.search(expected.sentence, printed):
        return f"expected /{expected.sentence}/ in the plain output, found {printed}"
    return None


def causes(context: Context) -> Figures:
    with running(context, SPEC) as net:
        start_faulty_nodes(net)
        never_ready = {"loading", "unreachable", "wrong-task"}
        working = [
            one for one in net.role("validator") + net.role("miner") if one.name not in never_ready
        ]
        epoch = net.first_round(working) + 1
        results = net.results(net.nodes["validator"], epoch)
        scores = {name: result["score"] for name, result in results.items() if result["score"]}
        require(scores == {"healthy": 1}, f"only the healthy miner may score: {scores}")
        for name in ("validator", "healthy"):
            net.finished_round(net.nodes[name], epoch)
            problems = reported(net.nodes[name], epoch)
            require(not problems, f"{name} is healthy but reports {problems}", name)
        found = {expected.node: mismatch(net, expected, epoch) for expected in FAULTS}
        for validator in net.role("validator"):
            override(validator, fail="make_task")
        epoch = net.nodes["validator"].get("/v1/status")["epoch"] + 2
        found[NOT_ASKED.node] = mismatch(net, NOT_ASKED, epoch)
        wrong = {name: text for name, text in found.items() if text}
        require(not wrong, "; ".join(f"{name}: {text}" for name, text in wrong.items()), *wrong)
        return {"causes_named": len(found)}


SCENARIOS = [Scenario("causes", "causes", "ten causes of a zero score", causes)]
