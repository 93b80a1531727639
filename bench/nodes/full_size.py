#!/usr/bin/env python3
"""Runs `testnet up` at full size, in round format 2 and with 1,024 open files.

Use an otherwise idle Linux machine. A run of at least seven epochs stops one validator for two.
Prints a row for each epoch, and exits with 1 unless all nodes have the same cuts, none missed an
epoch, and each running validator scored all answers of 99% of the miners in each round. With up to
16 validators, the summed PSS must also stay under 10 GiB.
"""

import argparse
import resource
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, fields
from pathlib import Path
from statistics import mean, median

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.nodes.cost import exit_on_failure, kept_directory, positive
from bench.nodes.counters import Shape, children_pss_mib, mapped_mib
from bench.nodes.nodes import cpu_seconds, table
from bench.nodes.releases import CONNECTIONS, Options, Subnet
from tests.harness.api import Json
from tests.harness.checks import progress, require
from tests.harness.processes import find_binary
from tests.harness.script import interrupt_on_signals
from tests.harness.testnet import Node, Testnet, toml

OPEN_FILES = 1024
SCORED_MIN = 0.99
PSS_GIB_MAX = 10
PSS_VALIDATORS_MAX = 16
# The rounds for which one validator is stopped. Doppelganger protection then keeps it from signing
# for one epoch, so it has no scoring round in that either.
STOPPED = range(4, 6)
# Rounds are read after this part of an epoch. They are over then, and a validator that starts has
# time to catch up before the deadline.
AFTER_ROUND = 0.7


@dataclass(frozen=True)
class Round:
    """What was observed near the end of an epoch."""

    epoch: int
    validators: int
    least_scored: int
    least_complete: int
    closed_connections: int
    pss_gib: float
    miner_cpu_ms: float


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    for flag, default in [
        ("--validators", 16),
        ("--miners", 240),
        ("--epoch-seconds", 120),
        ("--epochs", 8),
        ("--tasks", 16),
    ]:
        text = f"default: {default}"
        parser.add_argument(flag, type=positive, default=default, metavar="N", help=text)
    parser.add_argument("--binary", help="default: GANGLION_BINARY, or the release build")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="a new directory for the nodes")
    return parser.parse_args()


def testnet_file(shape: Shape) -> str:
    sizes = {"validators": shape.validators, "miners": shape.miners}
    general = {"epoch_length": f"{shape.epoch_seconds}s", **sizes}
    # A size limit selects round format 2.
    task = {"batch_size": shape.tasks, "max_input_bytes": 4096}
    return toml([("[testnet]", general), ("[manifest.task]", task)])


def summed_pss_gib(net: Testnet) -> float:
    total = mapped_mib(net.processes[0].pid, "Pss")
    for pid in filter(None, (row.get("pid") for row in net.records())):
        with suppress(FileNotFoundError, ProcessLookupError):
            total += mapped_mib(pid, "Pss") + children_pss_mib(pid)
    return total / 1024


def scored_answers(node: Node, epoch: int) -> list[int]:
    """Returns how many answers a validator scored of each miner that sent any."""
    rounds = node.get("/v1/rounds?limit=3")["rounds"]
    reports = [one["validator"] for one in rounds if one["epoch"] == epoch and one["validator"]]
    miners = [miner for report in reports for miner in report["miners"]]
    return [one["answered"] for one in miners if one["score"] is not None and one["answered"]]


def follow(net: Testnet, shape: Shape) -> Iterator[Round]:
    subnet = Subnet(net, Options(bystanders=True, during=None, keep_free_gib=2))
    *steady, absent = net.role("validator")
    has_absence = shape.epochs > STOPPED.stop
    opened = net.genesis
    used = 0.0
    for epoch in range(1, shape.epochs + 1):
        subnet.wait_until(opened + AFTER_ROUND * shape.epoch_seconds)
        is_absent = has_absence and STOPPED.start <= epoch <= STOPPED.stop
        running = steady if is_absent else [*steady, absent]
        answers = [scored_answers(node, epoch) for node in running]
        if has_absence and epoch + 1 == STOPPED.start:
            net.control("stop", absent.name)
        elif has_absence and epoch + 1 == STOPPED.stop:
            net.control("start", absent.name)

        least = min(map(len, answers))
        complete = min(counts.count(shape.tasks) for counts in answers)
        closed = sum(node.metrics().get(CONNECTIONS % "closed", 0) for node in steady)
        before = used
        used = mean(cpu_seconds(row["pid"]) for row in net.records() if row["role"] == "miner")
        cpu_ms = (used - before) * 1000
        found = Round(
            epoch, len(running), least, complete, int(closed), summed_pss_gib(net), cpu_ms
        )
        progress(f"  {found}")
        yield found

        subnet.wait_until(opened + 1.2 * shape.epoch_seconds)
        opened = subnet.cut_time(epoch)


def report(shape: Shape, rounds: list[Round], histories: list[list[Json]]) -> None:
    rows = []
    problems = []
    for one in rounds:
        stored = [row for history in histories for row in history if row["epoch"] == one.epoch]
        agreeing = sum(row["cut"] == stored[0]["cut"] and not row["missed"] for row in stored)
        delay = median(
            [row["latency_ms"] for row in stored if row["latency_ms"] is not None] or [0]
        )
        counts = [one.epoch, agreeing, one.validators, one.least_scored, one.least_complete]
        counts.append(one.closed_connections)
        rows.append(
            [*map(str, counts), f"{delay:,.0f}", f"{one.pss_gib:.2f}", f"{one.miner_cpu_ms:.0f}"]
        )
        if agreeing < len(histories):
            problems.append(f"{len(histories) - agreeing} nodes lack or missed epoch {one.epoch}")
        if one.least_complete < SCORED_MIN * shape.miners:
            problems.append(f"only {one.least_complete} miners were complete in epoch {one.epoch}")
        if shape.validators <= PSS_VALIDATORS_MAX and one.pss_gib >= PSS_GIB_MAX:
            problems.append(f"epoch {one.epoch} needed {one.pss_gib:.1f} GiB")
    headings = ["Epoch", "Nodes with the cut", "Validators", "Fewest scored", "With all answers"]
    table(
        [*headings, "Validators' closed connections", "Certificate ms", "PSS GiB", "Miner CPU ms"],
        rows,
    )
    require(not problems, "; ".join(problems))


def main() -> None:
    options = arguments()
    shape = Shape(*(getattr(options, one.name) for one in fields(Shape)))
    binary = find_binary(options.binary)
    resource.setrlimit(resource.RLIMIT_NOFILE, (OPEN_FILES, OPEN_FILES))
    interrupt_on_signals()
    net = Testnet(binary, kept_directory(options.keep))
    with net.running(testnet_file(shape), genesis_in=None):
        progress(f"  genesis is in {net.genesis - time.time():.0f} s")
        net.wait_until_started(net.genesis - time.time())
        progress(f"  the last node started {net.genesis - time.time():.0f} s before genesis")
        for node in net.nodes.values():
            node.timeout = 60
        rounds = list(follow(net, shape))
        path = f"/v1/epochs?from=1&limit={shape.epochs}"
        histories = [node.get(path) for node in net.nodes.values()]
    report(shape, rounds, histories)


if __name__ == "__main__":
    exit_on_failure(main)
