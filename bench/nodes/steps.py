"""Benchmark of an episode's step through the node, against a pipe between two Python processes."""

import json
import shlex
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from .nodes import BenchError, Setup, environment, table

WORKER = [sys.executable, str(Path(__file__).with_name("step_worker.py"))]
SDK = Path(__file__).resolve().parents[2] / "sdk/python"
SIZES = (100, 64 << 10)
RATIO_MAX = 4
EXTRA_MICROSECONDS_MAX = 200


def output(command: list[str], variables: dict[str, str]) -> str:
    done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=600)
    if done.returncode:
        raise BenchError(f"{shlex.join(command)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def measure(binary: Path, size: int) -> tuple[float, float]:
    """Returns the mean microseconds of a round trip over a pipe, and of a step through the node."""
    with tempfile.TemporaryDirectory() as home:
        variables = environment(Path(home))
        pipe = output([*WORKER, "pipe", str(size)], {**variables, "PYTHONPATH": str(SDK)})
        command = [str(binary), "worker", "check", "--json", f"--submission={WORKER[1]}"]
        command += ["--task=steps", "--batch-size=1", "--max-input-bytes=128KiB"]
        command += [f"--param=bytes={size}", f"--validator={shlex.join([*WORKER, 'environment'])}"]
        report = json.loads(output([*command, "--", *WORKER, "runner"], variables))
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
        raise BenchError(
            f"a step may cost {RATIO_MAX} times a round trip, or {EXTRA_MICROSECONDS_MAX} µs more"
        )
