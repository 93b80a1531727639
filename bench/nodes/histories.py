"""Benchmarks on generated histories: catching up, growth with the number of uids, and age."""

import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from tests.harness import REPOSITORY
from tests.harness.checks import CheckError, wait_for

from .nodes import Node, Setup, Size, disk_mib, hotkey, observer, table

MANIFEST = "subnet.toml"
VIEW_MS_MAX = 100


@contextmanager
def copy_of(history: Path) -> Iterator[Path]:
    """Yields a copy on the disk of the temporary directory, with nothing left to write back."""
    with tempfile.TemporaryDirectory(prefix="ganglion-bench-") as scratch:
        copy = Path(shutil.copytree(history, Path(scratch) / "node"))
        os.sync()
        yield copy


@dataclass(frozen=True)
class Sync:
    epochs_per_second: float
    cpu_ms_per_epoch: float


def sync(binary: Path, history: Path, epochs: int) -> Sync:
    """Times a new observer, from its start until it has all epochs of an archive node."""
    manifest = history / MANIFEST
    with copy_of(history) as data, observer(binary, data, manifest, "--archive=true") as archive:
        wait_for("the archive", lambda: archive.epoch() == epochs, 300, pause=0.01)
        address = archive.get("/v1/status")["listen"][0]
        hotkey(binary, data.with_name("new"))
        began = time.monotonic()
        with observer(binary, data.with_name("new"), manifest, f"--bootnode={address}") as new:
            wait_for("the last epoch", lambda: new.epoch() == epochs, 900, pause=0.025)
            result = Sync(epochs / (time.monotonic() - began), new.cpu_seconds() * 1000 / epochs)
            if new.get("/v1/status")["cut"] != archive.get("/v1/status")["cut"]:
                raise CheckError("the two nodes have different cuts")
    return result


def compare_syncs(setup: Setup, size: Size) -> dict[str, Sync]:
    """Runs the compared binaries in turn, and returns the medians of each."""
    binaries = setup.compared()
    histories = {name: setup.history(size, "archive", version=name) for name in binaries}
    runs: dict[str, list[Sync]] = {name: [] for name in binaries}
    for _ in range(setup.rounds):
        for name, binary in binaries.items():
            runs[name].append(sync(binary, histories[name], size.epochs))
    for name, syncs in runs.items():
        speeds = ", ".join(f"{one.epochs_per_second:.0f}" for one in syncs)
        print(f"  {size}, {name}: {speeds} epochs/s", file=sys.stderr)
    return {
        name: Sync(
            median(one.epochs_per_second for one in syncs),
            median(one.cpu_ms_per_epoch for one in syncs),
        )
        for name, syncs in runs.items()
    }


def catch_up(setup: Setup) -> None:
    """Syncing between two processes."""
    rows = []
    for validators, miners, epochs in [(4, 5, 5000), (16, 48, 2000)]:
        for name, result in compare_syncs(setup, Size(validators, miners, epochs)).items():
            figures = [f"{result.epochs_per_second:.0f}", f"{result.cpu_ms_per_epoch:.2f}"]
            rows.append([f"{validators}, {miners}", name, *figures])
    table(["Validators, miners", "Build", "Epochs/s", "CPU ms per epoch"], rows)


@contextmanager
def started(binary: Path, data: Path, epochs: int) -> Iterator[tuple[Node, float]]:
    """Yields a node, and the milliseconds until its API reported the last epoch."""
    hotkey(binary, data)
    began = time.monotonic()
    with observer(binary, data, data / MANIFEST) as node:
        wait_for("the node", lambda: node.epoch() == epochs, 300, pause=0.002)
        yield node, (time.monotonic() - began) * 1000


def start_up(binary: Path, history: Path, epochs: int) -> tuple[float, float, float]:
    """Returns the time of the first start, and the median time and memory of seven more."""
    runs = []
    with copy_of(history) as data:
        for _ in range(8):
            with started(binary, data, epochs) as (node, milliseconds):
                time.sleep(1)
                runs.append((milliseconds, node.memory_mib()))
    times, memory = zip(*runs[1:], strict=True)
    return runs[0][0], median(times), median(memory)


def age(setup: Setup) -> None:
    """Start-up, memory and disk use after 1,000, 20,000 and 100,000 epochs."""
    rows, first = [], None
    for epochs in [1000, 20_000, 100_000]:
        history = setup.history(Size(4, 5, epochs))
        figures = start_up(setup.binary, history, epochs)
        first = first or figures
        log = disk_mib(history, "certificates-*")
        ratios = [f"{now:.0f} ({now / then:.2f})" for now, then in zip(figures, first, strict=True)]
        rows.append([f"{epochs:,}", *ratios, f"{log:.1f}", f"{disk_mib(history) - log:.1f}"])
    header = ["Epochs", "First start, ms", "Later starts, ms", "Memory, MiB"]
    table([*header, "Certificate log, MiB", "Other files, MiB"], rows)


def explorer(setup: Setup) -> None:
    """CPU time of each explorer view at 256 uids and 10,000 epochs. Needs Chromium."""
    package = REPOSITORY / "node/explorer"
    history = setup.history(Size(64, 192, 10_000))
    with copy_of(history) as data, started(setup.binary, data, 10_000) as (node, _):
        # A generated history has no anchors, so the node begins by making them.
        wait_for("an idle node", node.is_idle, 300, pause=0.01)
        arguments = [f"http://127.0.0.1:{node.port}", str(node.pid)]
        command = ["npm", "run", "--silent", "cost", *arguments]
        output = subprocess.check_output(command, cwd=package, text=True)
    print(output, flush=True)
    rows = [line.split(" | ") for line in output.splitlines()[2:]]
    if not rows:
        raise CheckError("no view was measured")
    if slow := [view for view, *visits in rows if max(map(float, visits)) >= VIEW_MS_MAX]:
        raise CheckError(f"views cost {VIEW_MS_MAX} ms or more: {', '.join(slow)}")


def metagraph_ms(binary: Path, history: Path, epochs: int) -> float:
    with copy_of(history) as data, started(binary, data, epochs) as (node, _):
        before = node.cpu_seconds()
        for _ in range(20):
            node.text("/v1/metagraph")
        return (node.cpu_seconds() - before) * 1000 / 20


def growth(setup: Setup) -> None:
    """Costs at 26, 256 and 2,560 uids, with 16 validators that weigh every miner."""
    rows, validators, epochs = [], 16, 256
    costs = {}
    for uids in [26, 256, 2560]:
        size = Size(validators, uids - validators, epochs)
        syncs = compare_syncs(setup, size)
        history = setup.history(size, "archive")
        _, start_ms, memory = start_up(setup.binary, history, epochs)
        weights = validators * size.miners
        costs[uids] = [weights, *(result.cpu_ms_per_epoch for result in syncs.values())]
        figures = [*costs[uids][1:], start_ms, metagraph_ms(setup.binary, history, epochs), memory]
        rows.append([f"{uids:,}", f"{weights:,}", *(f"{figure:.1f}" for figure in figures)])
    header = ["Uids", "Weights", *(f"Catch-up, CPU ms per epoch: {name}" for name in syncs)]
    table([*header, "Start-up, ms", "Metagraph, CPU ms", "Memory, MiB"], rows)
    ratios = [f"{large / small:.1f}" for small, large in zip(costs[256], costs[2560], strict=True)]
    table(header, [["2,560 over 256", *ratios]])
