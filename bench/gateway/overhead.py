"""Measures latency and throughput of each target against the instant upstream."""

import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from statistics import median

from tests.harness.api import Json
from tests.harness.checks import CheckError, progress

from . import wire, wrk
from .processes import cpu_seconds, process_tree
from .report import Check
from .wire import Target

# Metric, rival, comparison and bound of Ganglion's value divided by the rival's. The bounds against
# nginx are about a quarter beyond a healthy build's ratios on a slow machine, 9.7 and 0.15.
GOALS = [
    ("added_latency_us", "nginx", "<=", 12.0),
    ("added_latency_us", "litellm", "<=", 0.1),
    ("requests_per_second", "nginx", ">=", 0.12),
    ("requests_per_second", "litellm", ">=", 15.0),
]
# wrk ignores the requests that are open when it stops. At LiteLLM's rate they are a large share
# of a short run, so its throughput runs are longer, and those requests count in its favour.
LITELLM_TIME_FACTOR = 3


@dataclass(frozen=True)
class Plan:
    modes: Sequence[str]
    tokens: Sequence[str]
    repetitions: int
    latency_seconds: int
    throughput_seconds: int
    connections: int


@dataclass
class Samples:
    """The runs of one target in one mode."""

    response_bytes: int
    events: int
    latency: list[wrk.Load] = field(default_factory=list)
    throughput: list[wrk.Load] = field(default_factory=list)
    cpu_seconds: dict[str, float] = field(default_factory=dict)

    def summary(self) -> Json:
        medians = [load.percentile(0.5) for load in self.latency]
        rates = [round(load.succeeded / load.seconds, 1) for load in self.throughput]
        requests = sum(load.succeeded for load in self.throughput)
        errors = sum((load.errors for load in self.latency + self.throughput), Counter[str]())
        return {
            "response_bytes": self.response_bytes,
            "events": self.events,
            "p50_us": median(medians),
            "p50_us_runs": medians,
            "p99_us": median(load.percentile(0.99) for load in self.latency),
            "requests_per_second": median(rates),
            "requests_per_second_runs": rates,
            "cpu_us_per_request": {
                name: round(1e6 * used / requests) for name, used in self.cpu_seconds.items()
            },
            "errors": dict(errors),
        }


def verify(target: Target, mode: str, tokens: Sequence[str]) -> Samples:
    """Checks the content of one whole response, and notes its size."""
    try:
        body = target.requests[mode].send()
        wire.check_answer(body, mode == "stream", tokens)
    except CheckError as error:
        raise CheckError(f"{target.name} ({mode}): {error}") from error
    return Samples(len(body.encode()), body.count("data:"))


def _wait_until_idle(pids: Sequence[int]) -> None:
    """Lets a server finish abandoned requests, which would otherwise slow the next target."""
    for _ in range(100):
        before = cpu_seconds(pids)
        time.sleep(0.1)
        if cpu_seconds(pids) - before < 0.015:
            return


def _load(target: Target, mode: str, connections: int, seconds: int) -> wrk.Load:
    load = wrk.run(target.requests[mode], connections, seconds)
    if load.succeeded == 0:
        raise CheckError(
            f"{target.name} ({mode}) completed no request in {seconds} s with {connections} "
            f"connections; errors: {dict(load.errors) or 'none, so try a longer run'}"
        )
    return load


def _repeat(target: Target, mode: str, plan: Plan, samples: Samples) -> None:
    trees = {name: process_tree(pid) for name, pid in target.pids.items()}
    samples.latency.append(_load(target, mode, 1, plan.latency_seconds))
    before = {name: cpu_seconds(pids) for name, pids in trees.items()}
    if target.name == "litellm":
        load = _load(target, mode, plan.connections, plan.throughput_seconds * LITELLM_TIME_FACTOR)
        load = replace(load, succeeded=load.succeeded + plan.connections)
    else:
        load = _load(target, mode, plan.connections, plan.throughput_seconds)
    samples.throughput.append(load)
    for name, pids in trees.items():
        used = cpu_seconds(pids) - before[name]
        samples.cpu_seconds[name] = samples.cpu_seconds.get(name, 0) + used
    _wait_until_idle([pid for pids in trees.values() for pid in pids])


def _warm_up(target: Target, plan: Plan) -> None:
    """Makes every worker load its code and open connections. The results are discarded."""
    for mode in plan.modes:
        wrk.run(target.requests[mode], min(plan.connections, 16), 1)
    _wait_until_idle([pid for root in target.pids.values() for pid in process_tree(root)])


def measure(targets: Sequence[Target], plan: Plan) -> dict[str, dict[str, Json]]:
    """Returns the figures by mode and target. Targets take turns, in a rotating order."""
    samples = {
        mode: {target.name: verify(target, mode, plan.tokens) for target in targets}
        for mode in plan.modes
    }
    for target in targets:
        _warm_up(target, plan)
    for repetition in range(plan.repetitions):
        first = repetition % len(targets)
        for mode in plan.modes:
            progress(f"repetition {repetition + 1} of {plan.repetitions}: {mode}")
            for target in [*targets[first:], *targets[:first]]:
                _repeat(target, mode, plan, samples[mode][target.name])
    results = {
        mode: {name: one.summary() for name, one in by_target.items()}
        for mode, by_target in samples.items()
    }
    for rows in results.values():
        for row in rows.values():
            row["added_latency_us"] = row["p50_us"] - rows["direct"]["p50_us"]
    return results


def checks(results: dict[str, dict[str, Json]]) -> list[Check]:
    found = []
    for mode, rows in results.items():
        for metric, rival, comparison, bound in GOALS:
            if "ganglion" in rows and rival in rows:
                ours, theirs = rows["ganglion"][metric], rows[rival][metric]
                # On a busy machine, noise can make an added latency zero or negative.
                ratio = round(ours / theirs, 4) if ours > 0 and theirs > 0 else None
                label = "added latency" if metric == "added_latency_us" else "throughput"
                found.append(
                    Check(f"{mode}: {label}, ganglion / {rival}", ratio, comparison, bound)
                )
        # LiteLLM sometimes fails a request under load, which is no fault of this build.
        errors = sum(sum(row["errors"].values()) for name, row in rows.items() if name != "litellm")
        found.append(Check(f"{mode}: failed requests", errors, "<=", 0))
    return found
