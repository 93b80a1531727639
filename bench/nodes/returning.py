"""Benchmark of a node that returns after a long absence."""

import time
from dataclasses import dataclass
from pathlib import Path

from tests.harness.checks import CheckError, wait_for

from .histories import MANIFEST, copy_of
from .nodes import Setup, Size, disk_mib, hotkey, observer, table

LEFT = Size(64, 192, 100)
LATER = Size(64, 192, 5100)
TIME_RATIO_MAX = 0.5
MEMORY_MIB_MAX = 256


@dataclass(frozen=True)
class Return:
    seconds: float
    cpu_seconds: float
    peak_mib: float


def measure(binary: Path, own: Path, peers: Path, *, archive: bool) -> Return:
    """Times a node from its start until it has its only peer's last epoch."""
    manifest, flags = own / MANIFEST, [f"--archive={str(archive).lower()}"]
    with copy_of(peers) as source, observer(binary, source, manifest, *flags) as peer:
        wait_for("the peer", lambda: peer.epoch() == LATER.epochs, 300, pause=0.01)
        bootnode = f"--bootnode={peer.get('/v1/status')['listen'][0]}"
        with copy_of(own) as data:
            hotkey(binary, data)
            began = time.monotonic()
            with observer(binary, data, manifest, bootnode) as node:
                wait_for("the last epoch", lambda: node.epoch() == LATER.epochs, 900, pause=0.05)
                seconds = time.monotonic() - began
                if node.get("/v1/status")["cut"] != peer.get("/v1/status")["cut"]:
                    raise CheckError("the two nodes have different cuts")
                return Return(seconds, node.cpu_seconds(), node.memory_mib("VmHWM"))


def returning(setup: Setup) -> None:
    """Returning after 5,000 epochs at 256 uids: executing them, and using snapshot sync."""
    own, pruned, full = setup.history(LEFT), setup.history(LATER), setup.history(LATER, "archive")
    executed = measure(setup.binary, own, full, archive=True)
    jumped = measure(setup.binary, own, pruned, archive=False)
    rows = [
        [name, f"{run.seconds:.1f}", f"{run.cpu_seconds:.1f}", f"{run.peak_mib:.0f}"]
        for name, run in [("Executing", executed), ("Snapshot sync", jumped)]
    ]
    table(["Way", "Seconds", "CPU seconds", "Peak memory, MiB"], rows)
    ratio = jumped.seconds / executed.seconds
    parts = ["certificates-*", "results/*"]
    sizes = [disk_mib(full, files) * 1024 / LATER.epochs for files in parts]
    header = ["Time ratio", "KiB per epoch: log with items", "Results"]
    table(header, [[f"{ratio:.2f}", *(f"{size:.0f}" for size in sizes)]])
    if ratio > TIME_RATIO_MAX or jumped.peak_mib >= MEMORY_MIB_MAX:
        raise CheckError(
            f"snapshot sync may take at most {TIME_RATIO_MAX} of the time, and {MEMORY_MIB_MAX} MiB"
        )
