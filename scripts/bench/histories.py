"""Benchmarks on generated histories: catching up, growth with the number of uids, and age."""

import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from .nodes import BenchError, Node, Setup, disk_mib, hotkey, observer, table, wait_for

MANIFEST = "subnet.toml"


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
        wait_for("the archive", lambda: archive.epoch() == epochs, 300)
        address = archive.get("/v1/status")["listen"][0]
        hotkey(binary, data.with_name("new"))
        began = time.monotonic()
        with observer(binary, data.with_name("new"), manifest, f"--bootnode={address}") as new:
            wait_for("the last epoch", lambda: new.epoch() == epochs, 900, pause=0.025)
            result = Sync(epochs / (time.monotonic() - began), new.cpu_seconds() * 1000 / epochs)
            if new.get("/v1/status")["cut"] != archive.get("/v1/status")["cut"]:
                raise BenchError("the two nodes have different cuts")
    return result


def catch_up(setup: Setup) -> None:
    """Syncing between two processes, beside the release."""
    rows = []
    for validators, miners, epochs in [(4, 5, 5000), (16, 48, 2000)]:
        history = setup.history(validators, miners, epochs, "archive")
        old, new = (sync(binary, history, epochs) for binary in setup.compared().values())
        rows.append(
            [
                f"{validators}, {miners}",
                f"{old.epochs_per_second:.0f} / {new.epochs_per_second:.0f}",
                f"{new.epochs_per_second / old.epochs_per_second:.1f}",
                f"{old.cpu_ms_per_epoch:.2f} / {new.cpu_ms_per_epoch:.2f}",
            ]
        )
    table(["Validators, miners", "Epochs/s, release / now", "Ratio", "CPU ms per epoch"], rows)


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
        history = setup.history(4, 5, epochs)
        figures = start_up(setup.binary, history, epochs)
        first = first or figures
        log = disk_mib(history, "certificates-*")
        ratios = [f"{now:.0f} ({now / then:.2f})" for now, then in zip(figures, first, strict=True)]
        rows.append([f"{epochs:,}", *ratios, f"{log:.1f}", f"{disk_mib(history) - log:.1f}"])
    header = ["Epochs", "First start, ms", "Later starts, ms", "Memory, MiB"]
    table([*header, "Certificate log, MiB", "Other files, MiB"], rows)


def explorer(setup: Setup) -> None:
    """CPU time of each explorer view at 256 uids and 10,000 epochs. Needs Chromium and 22 GB."""
    package = Path(__file__).resolve().parents[2] / "node/explorer"
    history = setup.history(64, 192, 10_000)
    with copy_of(history) as data, started(setup.binary, data, 10_000) as (node, _):
        # A generated history has no anchors, so the node begins by making them.
        wait_for("an idle node", node.is_idle, 300)
        arguments = [f"http://127.0.0.1:{node.port}", str(node.pid)]
        subprocess.run(["npm", "run", "--silent", "cost", *arguments], cwd=package, check=True)


def growth(setup: Setup) -> None:
    """Costs at 26, 256 and 2,560 uids, with 16 validators that weigh every miner."""
    rows, validators, epochs = [], 16, 256
    for uids in [26, 256, 2560]:
        history = setup.history(validators, uids - validators, epochs, "archive")
        synced = sync(setup.binary, history, epochs)
        _, start_ms, memory = start_up(setup.binary, history, epochs)
        with copy_of(history) as data, started(setup.binary, data, epochs) as (node, _):
            before = node.cpu_seconds()
            for _ in range(20):
                node.text("/v1/metagraph")
            metagraph_ms = (node.cpu_seconds() - before) * 1000 / 20
        figures = [synced.cpu_ms_per_epoch, start_ms, metagraph_ms, memory]
        weights = validators * (uids - validators)
        rows.append([f"{uids:,}", f"{weights:,}", *(f"{figure:.1f}" for figure in figures)])
    header = ["Uids", "Weights", "Catch-up, CPU ms per epoch", "Start-up, ms"]
    table([*header, "Metagraph, CPU ms", "Memory, MiB"], rows)
