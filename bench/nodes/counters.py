"""Reads what processes cost from the kernel (Linux only)."""

import re
import shutil
import time
from collections import Counter
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from tests.harness.processes import run

from .nodes import cpu_seconds

# A socket's owner, its address and its peer's address.
Socket = tuple[int, str, str]


@dataclass(frozen=True)
class Shape:
    """The size of a measured subnet."""

    validators: int
    miners: int
    epoch_seconds: int
    epochs: int
    tasks: int


@dataclass
class Cost:
    """What one node costs. CPU time and segments are per epoch; the rest is read at the end."""

    name: str
    role: str
    cpu_ms: float
    segments: float | None
    anonymous_mib: float
    pss_mib: float
    workers_pss_mib: float
    peers: float = 0
    connections: float = 0
    certificates_ms: list[int] = field(default_factory=list)
    void_rounds: int | None = None
    missed_epochs: int | None = None


@dataclass(frozen=True)
class Measurement:
    nodes: list[Cost]
    # Per node and epoch, from the counter of the network namespace.
    segments: float
    # The real duration of an epoch, which exceeds its length when decisions are slow.
    epoch_seconds: float


def mib(path: str, name: str) -> float:
    """Reads a line of the form `Name: 123 kB`."""
    return int(Path(path).read_text().split(f"\n{name}:")[1].split()[0]) / 1024


def mapped_mib(pid: int, name: str) -> float:
    return mib(f"/proc/{pid}/smaps_rollup", name)


def children_pss_mib(pid: int) -> float:
    total = 0.0
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(FileNotFoundError, ProcessLookupError):
            total += sum(mapped_mib(int(child), "Pss") for child in children.read_text().split())
    return total


def namespace_segments() -> int:
    """Returns the TCP segments that all processes of this network namespace have sent."""
    lines = Path("/proc/net/snmp").read_text().splitlines()
    names, values = (line.split() for line in lines if line.startswith("Tcp:"))
    return int(values[names.index("OutSegs")])


def socket_segments(pids: Collection[int]) -> dict[Socket, int]:
    """Returns the segments sent on each open TCP socket of `pids`, or nothing without `ss`."""
    if not shutil.which("ss"):
        return {}
    options = ["--tcp", "--info", "--numeric", "--processes", "--no-header", "--oneline"]
    sockets = {}
    for line in run("ss", *options).splitlines():
        found = re.search(r"\bpid=(\d+),.* segs_out:(\d+)", line)
        if found and int(found[1]) in pids:
            local, remote = line.split()[3:5]
            sockets[int(found[1]), local, remote] = int(found[2])
    return sockets


class Sample:
    """The counters of some processes at one moment."""

    def __init__(self, pids: Collection[int]) -> None:
        self.time = time.monotonic()
        self.cpu_seconds = {pid: cpu_seconds(pid) for pid in pids}
        self.segments = namespace_segments()
        self.sockets = socket_segments(self.cpu_seconds.keys())

    def since(self, start: "Sample", epochs: int, nodes: dict[int, tuple[str, str]]) -> Measurement:
        """Returns the costs since `start`. `nodes` has the name and role of each process."""
        sent: Counter[int] = Counter()
        for socket, count in self.sockets.items():
            earlier = start.sockets.get(socket, 0)
            # A lower count belongs to a new connection between the same addresses.
            sent[socket[0]] += count - earlier if count >= earlier else count
        costs = [
            Cost(
                name,
                role,
                cpu_ms=(self.cpu_seconds[pid] - start.cpu_seconds[pid]) * 1000 / epochs,
                segments=sent[pid] / epochs if self.sockets else None,
                anonymous_mib=mapped_mib(pid, "Anonymous"),
                pss_mib=mapped_mib(pid, "Pss"),
                workers_pss_mib=children_pss_mib(pid),
            )
            for pid, (name, role) in nodes.items()
        ]
        segments = (self.segments - start.segments) / len(nodes) / epochs
        return Measurement(costs, segments, (self.time - start.time) / epochs)
