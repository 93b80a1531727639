"""Measures the CPU time of processes."""

import os
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bench.gateway.processes import process_tree
from tests.harness.checks import require

from .payloads import SMALL_SAMPLES, VALUES, is_right

Times = dict[str, float]
"""Milliseconds of CPU time, by process."""

IDLE_SECONDS = 2


@dataclass
class Cost:
    """The CPU time of one answer."""

    ms: float
    processes: Times
    samples: int


Costs = dict[str, Cost]


def cost(times: Times, samples: int) -> Cost:
    each = {name: ms / samples for name, ms in times.items()}
    return Cost(sum(each.values()), each, samples)


def minus(after: Times, before: Times, factor: float = 1) -> Times:
    return {name: ms - factor * before[name] for name, ms in after.items()}


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of a process and of its ended children, such as a scorer's forks."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    of_children = sum(map(int, fields[13:15])) / os.sysconf("SC_CLK_TCK")
    # Linux's clock id for a process. The times in /proc have steps of 10 ms.
    return time.clock_gettime(~pid << 3 | 2) + of_children


class Meter:
    """Reads the CPU clocks of running processes, and of their descendants as `NAME-worker`."""

    def __init__(self, roots: Mapping[str, int]) -> None:
        self._pids: dict[str, list[int]] = {}
        for name, pid in roots.items():
            self._pids[name] = [pid]
            if descendants := process_tree(pid)[1:]:
                self._pids[f"{name}-worker"] = descendants

    def read(self) -> Times:
        times: Times = {}
        for name, pids in self._pids.items():
            with suppress(OSError):
                times[name] = 1000 * sum(map(cpu_seconds, pids))
            require(name in times, f"{name} exited during the measurement")
        return times


def measure_calls(ask: Callable[[str], Any], servers: Mapping[str, int], samples: int) -> Costs:
    """Measures sequential calls. Idle use is subtracted, because Bittensor's axon polls."""

    def call(kind: str) -> None:
        require(is_right(kind, ask(kind)), f"wrong answer for the payload {kind}")

    def read() -> tuple[Times, float]:
        return {"client": 1000 * time.process_time(), **meter.read()}, time.monotonic()

    def since(start: tuple[Times, float]) -> tuple[Times, float]:
        times, now = read()
        return minus(times, start[0]), now - start[1]

    call("small")
    meter = Meter(servers)
    start = read()
    time.sleep(IDLE_SECONDS)
    idle, idle_seconds = since(start)

    costs = {}
    for kind in VALUES:
        count = SMALL_SAMPLES if kind == "small" else samples
        call(kind)
        start = read()
        for _ in range(count):
            call(kind)
        used, seconds = since(start)
        costs[kind] = cost(minus(used, idle, seconds / idle_seconds), count)
    return costs
