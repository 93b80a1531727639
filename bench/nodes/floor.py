"""Measures the plain-TCP floor, whose program is `storage/examples/floor`."""

import json
import os
import subprocess
import time
from contextlib import ExitStack
from dataclasses import astuple
from pathlib import Path

from tests.harness import REPOSITORY
from tests.harness.checks import CheckError, progress
from tests.harness.processes import Process, run, tail
from tests.harness.script import time_limit

from .counters import Measurement, Sample, Shape

ROUTINGS = ["everything", "needed"]


def build() -> Path:
    progress("building the floor")
    command = [os.environ.get("CARGO", "cargo"), "build", "--release"]
    command += ["--package", "ganglion-storage", "--example", "floor"]
    command += ["--message-format=json-render-diagnostics"]
    messages = map(json.loads, run(*command, cwd=REPOSITORY).splitlines())
    return next(Path(one["executable"]) for one in messages if one.get("executable"))


def tell(nodes: list[Process], line: str) -> None:
    for node in nodes:
        assert node.stdin
        node.stdin.write(f"{line}\n".encode())


def hear(node: Process) -> int:
    assert node.stdout
    if line := node.stdout.readline():
        return int(line)
    raise CheckError(f"a node of the floor exited early\n{tail(node.log)}")


def measure(program: Path, routing: str, shape: Shape, directory: Path) -> Measurement:
    """Runs one process per node. Each fails unless it verifies every message meant for it."""
    roles = ["validator"] * shape.validators + ["miner"] * shape.miners
    seconds = shape.epochs * shape.epoch_seconds
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 0}
    with ExitStack() as stack, time_limit(2 * seconds + 120):
        nodes = []
        for index in range(len(roles)):
            words = [routing, *astuple(shape), index, directory / f"{index}.synced"]
            node = Process([program, *map(str, words)], directory / "floor.log", **pipes)
            nodes.append(stack.enter_context(node))
        tell(nodes, " ".join(str(hear(node)) for node in nodes))
        peers = [hear(node) for node in nodes]
        names = {node.pid: (str(index), roles[index]) for index, node in enumerate(nodes)}

        progress(f"  {len(nodes)} nodes are connected; measuring for {seconds} s")
        start = Sample(names)
        tell(nodes, str(int(time.time() * 1000) + 200))
        verified = sum(map(hear, nodes))
        measurement = Sample(names).since(start, shape.epochs, names)
    progress(f"  verified {verified / len(nodes) / shape.epochs:.1f} messages per node and epoch")
    for cost, count in zip(measurement.nodes, peers, strict=True):
        cost.peers = cost.connections = count
    return measurement
