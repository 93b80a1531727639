"""Benchmark of an episode's step through the node, against a pipe between two Python processes."""

import json
import shlex
import statistics
import sys
import tempfile
from pathlib import Path

from tests.harness import REPOSITORY
from tests.harness.checks import CheckError
from tests.harness.processes import environment, run

from .nodes import Setup, table

WORKER = [sys.executable, str(Path(__file__).with_name("step_worker.py"))]
SDK = REPOSITORY / "sdk/python"
SIZES = (100, 64 << 10)
RATIO_MAX = 4
EXTRA_MICROSECONDS_MAX = 200


def measure(binary: Path, size: int) -> tuple[float, float]:
    """Returns the mean microseconds of a round trip over a pipe, and of a step through the node."""
    with tempfile.TemporaryDirectory() as home:
        variables = environment(GANGLION_HOME=home)
        pipe = run(
            *WORKER, "pipe", str(size), timeout=600, env={**variables, "PYTHONPATH": str(SDK)}
        )
        command = [str(binary), "worker", "check", "--json", f"--submission={WORKER[1]}"]
        command += ["--task=steps", "--batch-size=1", "--max-input-bytes=128KiB"]
        command += [f"--param=bytes={size}", f"--validator={shlex.join([*WORKER, 'environment'])}"]
        report = json.loads(run(*command, "--", *WORKER, "runner", timeout=600, env=variables))
    return float(pipe), report["metrics"][0]["value"]


def steps(setup: Setup) -> None:
    """An episode's step through the node and the sandbox, against a pipe. Needs numpy."""
    rows, is_met = [], True
    for size in SIZES:
        runs = [measure(setup.binary, size) for _ in range(setup.rounds)]
        pipe, node = (statistics.median(times) for times in zip(*runs, strict=True))
        figures = [f"{figure:.0f}" for figure in (size, pipe, node, node - pipe)]
        rows.append([*figures, f"{node / pipe:.1f}"])
        is_met &= node <= max(RATIO_MAX * pipe, pipe + EXTRA_MICROSECONDS_MAX)
    table(["Observation, bytes", "Pipe, µs", "Node, µs", "Difference", "Ratio"], rows)
    if not is_met:
        raise CheckError(
            f"a step may cost {RATIO_MAX} times a round trip, or {EXTRA_MICROSECONDS_MAX} µs more"
        )
