"""Benchmarks on running testnets: idle cost, decision time, event streams and 100 processes."""

import http.client
import json
import tempfile
import threading
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import astuple, dataclass
from pathlib import Path
from statistics import mean, median, quantiles

from tests.harness.checks import CheckError, wait_for
from tests.harness.testnet import Testnet

from .nodes import Node, Setup, table

ROLES = ["validator", "miner", "observer"]
GOSSIP = "ganglion_libp2p_gossipsub_topic_msg_recv_"
LARGE = """
[testnet]
epoch_length = "60s"

[manifest.task]
batch_size = 16

[[node]]
name = "validator"
role = "validator"
count = 16

[[node]]
name = "good"
role = "miner"
worker = "digits-centroid"
count = 42

[[node]]
name = "poor"
role = "miner"
worker = "digits-majority"
count = 42
"""

Nodes = dict[str, list[Node]]


@contextmanager
def testnet(binary: Path, spec: str = "", genesis_in: int = 15) -> Iterator[Nodes]:
    """Runs a testnet, and yields its nodes by role."""
    with tempfile.TemporaryDirectory(prefix="ganglion-bench-") as scratch:
        net = Testnet(binary, Path(scratch))
        with net.running(spec, genesis_in):
            net.wait_until_started(120)
            nodes: Nodes = defaultdict(list)
            for node in net.nodes.values():
                nodes[node.role].append(Node(node.pid, node.port))
            yield nodes


def total(metrics: dict[str, float], name: str, label: str = "") -> float:
    return sum(value for key, value in metrics.items() if key.startswith(name) and label in key)


def wake_ups(node: Node) -> dict[str, int]:
    """Returns the voluntary context switches of each thread that the node has now."""
    counts = {}
    for thread in Path(f"/proc/{node.pid}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):
            after = (thread / "status").read_text().split("\nvoluntary_ctxt_switches:")[1]
            counts[thread.name] = int(after.split()[0])
    return counts


def wake_ups_since(node: Node, before: dict[str, int]) -> int:
    return sum(count - before.get(thread, 0) for thread, count in wake_ups(node).items())


@dataclass(frozen=True)
class Usage:
    """Means over the nodes of one role, per epoch where that applies."""

    cpu_ms: float
    wake_ups: float
    kib_in: float
    kib_out: float
    copies: float
    peak_mib: float


@dataclass(frozen=True)
class Run:
    usage: dict[str, Usage]
    decisions_ms: list[int]
    missed: int


def pooled(runs: list[Run]) -> Run:
    """Combines runs of equal length."""
    usage = {
        role: Usage(*map(mean, zip(*(astuple(run.usage[role]) for run in runs), strict=True)))
        for role in ROLES
    }
    decisions = [one for run in runs for one in run.decisions_ms]
    return Run(usage, decisions, sum(run.missed for run in runs))


def measure(nodes: Nodes, first: int, last: int) -> Run:
    """Measures from the end of epoch `first` to the end of epoch `last`."""
    everyone, clock = [node for role in ROLES for node in nodes[role]], nodes["observer"][0]
    wait_for(f"epoch {first}", lambda: clock.epoch() >= first, 600, pause=0.5)
    before = {node: node.metrics() for node in everyone}
    cpu = {node: -node.cpu_seconds() for node in everyone}
    woken = {node: wake_ups(node) for node in everyone}
    wait_for(f"epoch {last}", lambda: clock.epoch() >= last, 1200, pause=0.5)
    cpu = {node: cpu[node] + node.cpu_seconds() for node in everyone}
    wakes = {node: wake_ups_since(node, woken[node]) for node in everyone}
    after = {node: node.metrics() for node in everyone}

    def grown(role: str, name: str, label: str = "") -> float:
        ends = [(before[node], after[node]) for node in nodes[role]]
        return mean(total(end, name, label) - total(start, name, label) for start, end in ends)

    epochs = last - first
    usage = {
        role: Usage(
            mean(cpu[node] for node in nodes[role]) * 1000 / epochs,
            mean(wakes[node] for node in nodes[role]) / epochs,
            grown(role, "ganglion_p2p_bytes_total", '"in"') / 1024 / epochs,
            grown(role, "ganglion_p2p_bytes_total", '"out"') / 1024 / epochs,
            grown(role, GOSSIP + "counts_unfiltered") / grown(role, GOSSIP + "counts_total"),
            max(node.memory_mib("VmHWM") for node in nodes[role]),
        )
        for role in ROLES
    }
    validators = nodes["validator"]
    path = f"/v1/epochs?from={first + 1}&limit={epochs}"
    latencies = [one["latency_ms"] for node in validators for one in node.get(path)]
    return Run(
        usage,
        [latency for latency in latencies if latency is not None],
        max(node.get("/v1/status")["missed"] for node in everyone),
    )


def show(run: Run) -> None:
    rows = [
        [role, *(f"{figure:.1f}" for figure in vars(usage).values())]
        for role, usage in run.usage.items()
    ]
    low, middle, high = quantiles(run.decisions_ms)
    print(f"deadline to certificate {middle:g} ms (quartiles {low:g} and {high:g}), ", end="")
    print(f"epochs missed {run.missed}\n")
    per_epoch = ["CPU ms per epoch", "Wake-ups", "KiB in", "KiB out"]
    table(["Role", *per_epoch, "Gossip copies", "Peak MiB"], rows)


def idle(setup: Setup) -> None:
    """CPU time, wake-ups and decision time in the default testnet."""
    binaries = setup.compared()
    runs: dict[str, list[Run]] = defaultdict(list)
    # In this order, a steady drift of the machine's speed affects both alike.
    for name in [*binaries, *reversed(binaries)]:
        # Releases differ in their default rules.
        with testnet(binaries[name], "rules = 1", genesis_in=10) as nodes:
            runs[name].append(measure(nodes, 2, 7))
    for name, repeated in runs.items():
        print(f"{name}: ", end="")
        show(pooled(repeated))
    if setup.release is None:
        return

    def figures(run: Run) -> dict[str, float]:
        return {
            **{f"CPU, {role}": run.usage[role].cpu_ms for role in ROLES},
            **{f"Wake-ups, {role}": run.usage[role].wake_ups for role in ROLES},
            "Deadline to certificate": median(run.decisions_ms),
        }

    pairs = [(pooled(runs["release"]), pooled(runs["current"]))]
    pairs += zip(runs["release"], runs["current"], strict=True)
    rows = [
        [name, *(f"{figures(new)[name] / figures(old)[name]:.2f}" for old, new in pairs)]
        for name in figures(pairs[0][0])
    ]
    table(["Figure", "Ratio to the release", "First pair", "Second pair"], rows)


def processes(setup: Setup) -> None:
    """16 validators and 84 miners for 10 epochs of 60 s."""
    with testnet(setup.binary, LARGE, genesis_in=60) as nodes:
        run = measure(nodes, 1, 10)
        rounds = [one for node in nodes["validator"] for one in node.get("/v1/rounds")["rounds"]]
    void = sum(bool(one["validator"] and one["validator"]["void"]) for one in rounds)
    print(f"void rounds {void} of {len(rounds)}, ", end="")
    show(run)
    if run.missed or void:
        raise CheckError("an epoch was missed or a round was void")


def streams(setup: Setup) -> None:
    """50 event streams on a validator, each of which must see every epoch."""
    seen: list[set[int]] = [set() for _ in range(50)]
    last = 8

    def read(node: Node, epochs: set[int]) -> None:
        connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=60)
        connection.request("GET", "/v1/events")
        for line in connection.getresponse():
            if line.startswith(b"data: "):
                epochs.add(json.loads(line[6:])["epoch"])
            if last in epochs:
                break
        connection.close()

    with testnet(setup.binary) as nodes:
        watched = nodes["validator"][0]
        wait_for("the validator", lambda: watched.epoch() >= 0, 60, pause=0.01)
        for epochs in seen:
            threading.Thread(target=read, args=(watched, epochs), daemon=True).start()
        wait_for("the last epoch", lambda: all(last in epochs for epochs in seen), 300, pause=0.5)
        others = mean(node.cpu_seconds() for node in nodes["validator"][1:])
        ratio, missed = watched.cpu_seconds() / others, watched.get("/v1/status")["missed"]
    complete = sum(epochs >= set(range(1, last + 1)) for epochs in seen)
    header = ["Streams that saw every epoch", "Epochs missed", "CPU, ratio to other validators"]
    table(header, [[f"{complete} of {len(seen)}", str(missed), f"{ratio:.2f}"]])
