"""Measures a subnet whose nodes all run one binary."""

import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from tests.harness.api import HOST
from tests.harness.checks import progress, require, wait_for
from tests.harness.processes import stop
from tests.harness.testnet import Node, Testnet, toml

from .counters import Cost, Measurement, Sample, Shape, mib

T = TypeVar("T")

# The number of epochs before the measured ones.
WARM_UP = 1
# Counters are read after this part of an epoch, when few messages are in flight.
QUIET = 0.9
# A subnet of more nodes starts gradually, with miners at a lower priority.
LARGE = 128
CONNECTIONS = 'ganglion_p2p_connections_total{result="%s"}'


@dataclass(frozen=True)
class Options:
    bystanders: bool
    during: str | None
    keep_free_gib: float


def testnet_file(shape: Shape) -> str:
    good = (shape.miners + 1) // 2
    miner = {"role": "miner", "worker": "digits-centroid"}
    groups = [
        {"name": "validator", "role": "validator", "count": shape.validators},
        {"name": "good", **miner, "count": good},
        {"name": "poor", **miner, "worker": "digits-majority", "count": shape.miners - good},
        {"name": "observer", "role": "observer", "count": 1},
    ]
    return toml(
        [
            # Releases differ in their default.
            ("", {"rules": 1}),
            ("[testnet]", {"epoch_length": f"{shape.epoch_seconds}s"}),
            ("[manifest.task]", {"batch_size": shape.tasks}),
            *(("[[node]]", group) for group in groups if group["count"]),
        ]
    )


def lower_priority(pid: int) -> None:
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with suppress(ProcessLookupError):
            os.setpriority(os.PRIO_PROCESS, int(thread.name), os.nice(0) + 5)


class Subnet:
    """Nodes that run without `testnet up`, whose polling would add to their cost."""

    def __init__(self, net: Testnet, options: Options) -> None:
        self.net, self.options = net, options
        self.nodes: dict[int, Node] = {}

    def wait(self, goal: str, probe: Callable[[], T | None], seconds: float, pause: float) -> T:
        """Waits as `wait_for` does, but fails once a node exits or memory runs low."""

        def guarded() -> T | None:
            floor = self.options.keep_free_gib
            available = mib("/proc/meminfo", "MemAvailable") / 1024
            require(available >= floor, f"less than {floor:g} GiB of memory is left (--keep-free)")
            return probe()

        return wait_for(goal, guarded, seconds, pause=pause, alive=self.net.processes)

    def wait_until(self, moment: float) -> None:
        seconds = moment - time.time() + 60
        self.wait("a quiet moment", lambda: time.time() >= moment, seconds, 0.1)

    def start(self) -> None:
        """Replaces `testnet up` with the nodes. The first one is the bootnode of the others."""
        stop(self.net.processes.pop())
        roles = ["validator", "miner"]
        if self.options.bystanders:
            roles = ["bootnode", *roles, "observer"]
        offline = {row["name"] for row in self.net.records() if row["behaviour"]["is"] == "offline"}
        nodes = (node for role in roles for node in self.net.role(role))
        first, *others = (node for node in nodes if node.name not in offline)
        self._start(first)
        peer = self.wait(first.name, first.status, 60, 0.1)["peer_id"]
        port = next(row["p2p_port"] for row in self.net.records() if row["name"] == first.name)
        for node in others:
            self._start(node, "--bootnode", f"/ip4/{HOST}/tcp/{port}/p2p/{peer}")
            if len(others) >= LARGE and node.role == "miner":
                lower_priority(self.net.processes[-1].pid)
                time.sleep(0.3)
        lines = (f"{node.role} {pid}\n" for pid, node in self.nodes.items())
        (self.net.home / "pids").write_text("".join(lines))

    def _start(self, node: Node, *flags: str) -> None:
        self.net.start_manually(node, *flags)
        self.nodes[self.net.processes[-1].pid] = node
        node.timeout = 60

    def follow(self, epochs: range, opened: float) -> float:
        """Waits for the certificates of `epochs`, and then for the quiet part of the next epoch.

        `opened` is when the first of them began. Returns when the next epoch began.
        """
        length = self.net.epoch_seconds
        for epoch in epochs:
            # An epoch's certificate is usually there by then, so that one request is enough.
            self.wait_until(opened + 1.5 * length)
            opened = self.cut_time(epoch)
            progress(f"  epoch {epoch} is certified")
        self.wait_until(opened + QUIET * length)
        return opened

    def cut_time(self, epoch: int) -> float:
        node, path = self.net.role("validator")[0], f"/v1/epochs?from={epoch}&limit=1"
        seconds = 60 + 10 * self.net.epoch_seconds
        return float(
            self.wait(f"epoch {epoch}", lambda: node.get(path), seconds, 1)[0]["time"] / 1000
        )


@contextmanager
def alongside(command: str | None, net: Testnet, pids: list[int]) -> Iterator[None]:
    """Runs a shell command in its own process group, and interrupts it at the end."""
    if command is None:
        yield
        return
    env = os.environ | {"NET": str(net.home), "PIDS": ",".join(map(str, pids))}
    # Its output goes to standard error, so that it cannot mix with the report.
    shell = subprocess.Popen(
        command, shell=True, env=env, stdin=subprocess.DEVNULL, stdout=2, start_new_session=True
    )
    try:
        yield
    finally:
        if code := shell.poll():
            progress(f"warning: the command of --during exited with {code}")
        elif code is None:
            interrupt_group(shell)


def interrupt_group(leader: subprocess.Popen[bytes]) -> None:
    """Sends SIGINT, on which `perf` writes its file, and kills what is left after a minute."""

    def signal_group(number: int) -> bool:
        leader.poll()
        try:
            os.killpg(leader.pid, number)
        except ProcessLookupError:
            return False
        return True

    deadline = time.monotonic() + 60
    signal_group(signal.SIGINT)
    while signal_group(0):
        if time.monotonic() > deadline:
            signal_group(signal.SIGKILL)
            break
        time.sleep(0.1)
    leader.wait()


def add_reports(cost: Cost, node: Node, epochs: range) -> None:
    """Adds what the node's API says about its connections and the measured epochs."""
    metrics = node.metrics()
    opened, closed = (metrics.get(CONNECTIONS % end, 0) for end in ("established", "closed"))
    cost.peers, cost.connections = metrics["ganglion_p2p_peers_connected"], opened - closed
    certified = node.get(f"/v1/epochs?from={epochs.start}&limit={len(epochs)}")
    cost.certificates_ms = [one["latency_ms"] for one in certified if one["latency_ms"] is not None]
    cost.missed_epochs = len(epochs) - sum(not one["missed"] for one in certified)
    if node.role == "validator":
        rounds = [one for one in node.get("/v1/rounds")["rounds"] if one["epoch"] in epochs]
        scored = sum(bool(one["validator"] and not one["validator"]["void"]) for one in rounds)
        cost.void_rounds = len(epochs) - scored


def measure(binary: Path, shape: Shape, options: Options, directory: Path) -> Measurement:
    net = Testnet(binary, directory)
    subnet = Subnet(net, options)
    epochs = range(WARM_UP + 1, WARM_UP + 1 + shape.epochs)
    with net.running(testnet_file(shape), genesis_in=10 + (shape.validators + shape.miners) // 2):
        subnet.start()
        names = {pid: (node.name, node.role) for pid, node in subnet.nodes.items()}
        progress(f"  started {len(names)} nodes; genesis is in {net.genesis - time.time():.0f} s")
        opened = subnet.follow(range(1, epochs.start), net.genesis)
        progress(f"  measuring until epoch {epochs[-1]} is certified")
        with alongside(options.during, net, list(names)):
            start = Sample(names)
            subnet.follow(epochs, opened)
            measurement = Sample(names).since(start, shape.epochs, names)
        for cost, node in zip(measurement.nodes, subnet.nodes.values(), strict=True):
            add_reports(cost, node, epochs)
    return measurement
