"""Profiles the default testnet with perf: its processor time, and the time of each decision."""

import re
import shutil
import subprocess
import tempfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from statistics import mean, median

from tests.harness.checks import CheckError, wait_for
from tests.harness.processes import Process

from .nodes import Node, Setup, table
from .testnets import ROLES, Nodes, testnet, total

FIRST, LAST = 2, 10
SAMPLE_MS = 0.5
SYNC = "ganglion_store_sync_seconds"
# Matched against a sample's function and file. The first match counts.
COMPONENTS = {
    "Kernel": r"\[kernel",
    "Signatures, hashes and encryption": r"25519|sha2|blake|chacha|poly1305|ring_core|snow::",
    "Allocation and the C library": r"libc\.so|^<?alloc::|__rust_|__rdl_",
    "tokio and futures": r"^<?(tokio|futures|mio|parking_lot)",
    "libp2p": r"^<?(libp2p|yamux|multi|asynchronous_codec|quick_protobuf)",
    "Ganglion": r"^<?ganglion",
    "sled": r"^<?sled",
    "Other libraries": "",
}


@dataclass(frozen=True)
class Sample:
    pid: int
    time_ms: float
    component: str


@dataclass(frozen=True)
class Decision:
    """The validators' median deadline in Unix time, and their median time to decide."""

    deadline_ms: float
    length_ms: float

    def contains(self, sample: Sample) -> bool:
        return 0 <= sample.time_ms - self.deadline_ms < self.length_ms


def parse(line: str) -> Sample:
    pid, seconds, _, place = line.split(maxsplit=3)
    component = next(name for name, pattern in COMPONENTS.items() if re.search(pattern, place))
    return Sample(int(pid), float(seconds.rstrip(":")) * 1000, component)


def record(nodes: Nodes) -> list[Sample]:
    """Samples all threads of the nodes until the end of epoch `LAST`."""
    pids = ",".join(str(node.pid) for role in ROLES for node in nodes[role])
    with tempfile.TemporaryDirectory(prefix="ganglion-bench-") as scratch:
        data, log = Path(scratch) / "perf.data", Path(scratch) / "log"
        command: list[str | Path] = ["perf", "record", "--event=cpu-clock", "--clockid=realtime"]
        command += [f"--count={SAMPLE_MS * 1e6:.0f}", f"--pid={pids}", f"--output={data}"]
        with Process([*command, "--no-buildid-cache"], log):
            wait_for(f"epoch {LAST}", lambda: nodes["observer"][0].epoch() >= LAST, 600, pause=0.5)
        script = ["perf", "script", f"--input={data}", "--fields=pid,time,ip,sym,dso"]
        lines = subprocess.run(script, capture_output=True, text=True, check=False).stdout
        if "[kernel" not in lines:
            raise CheckError(f"perf has no samples of the kernel; run as root\n{log.read_text()}")
    return [parse(line) for line in lines.splitlines()]


def decisions_of(validators: list[Node]) -> list[Decision]:
    path = f"/v1/epochs?from={FIRST + 1}&limit={LAST - FIRST}"
    epochs = zip(*(node.get(path) for node in validators), strict=True)
    # A cut's time is the median of the times at which the validators signed their lists.
    return [
        Decision(views[0]["time"], median(filter(None, (one["latency_ms"] for one in views))))
        for views in epochs
    ]


def sync_ms(validators: list[Node]) -> float:
    """Returns the mean time that a validator has spent on disk syncs before sending."""
    return mean(total(node.metrics(), f"{SYNC}_sum") for node in validators) * 1000


def profile(setup: Setup) -> None:
    """Where the default testnet's CPU time and decision time go. Needs perf and root."""
    if not shutil.which("perf"):
        raise CheckError("this benchmark needs perf (Debian's package linux-perf)")
    with testnet(setup.binary, genesis_in=10) as nodes:
        validators = nodes["validator"]
        wait_for(f"epoch {FIRST}", lambda: nodes["observer"][0].epoch() >= FIRST, 600, pause=0.5)
        before = sync_ms(validators)
        samples = record(nodes)
        synced = sync_ms(validators) - before
        decisions = decisions_of(validators)
    deciding = [sample for sample in samples if any(one.contains(sample) for one in decisions)]

    counts = [Counter(sample.component for sample in part) for part in (samples, deciding)]
    shares = [[name, *(f"{one[name] / one.total():.0%}" for one in counts)] for name in COMPONENTS]
    table(["CPU time in", "Whole epochs", "Deadline to certificate"], shares)

    pids = {node.pid for node in validators}
    of_validators = sum(sample.pid in pids for sample in deciding) * SAMPLE_MS
    totals = {
        "Deadline to certificate": sum(one.length_ms for one in decisions),
        "A validator's disk syncs": synced,
        "A validator's CPU time": of_validators / len(validators),
        f"CPU time of all {sum(map(len, nodes.values()))} nodes": len(deciding) * SAMPLE_MS,
    }
    rows = [[name, f"{value / len(decisions):.1f}"] for name, value in totals.items()]
    table(["In a decision", "Mean, ms"], rows)
