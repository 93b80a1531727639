"""Network traffic and memory as answers grow."""

from itertools import pairwise
from statistics import mean
from typing import NamedTuple

from tests.harness.checks import require, wait_for
from tests.harness.processes import memory_bytes
from tests.harness.testnet import Node

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task, times
from .testnet import Workload, override, running

SMALL, LARGE = 2_000, 200_000
TASKS = 16
# One testnet serves both sizes, so the gossip mesh is the same. The Thue-Morse order spreads drift,
# bursts of load and periodic requests over both. The run must end within five minutes, when
# Kademlia and identify add as many bytes as an epoch has.
SIZES = [LARGE if epoch.bit_count() % 2 else SMALL for epoch in range(20)]
# Peer discovery adds traffic to the first epochs.
WARM_UP_EPOCHS = 5
OBSERVER_CHANGE_MAX = 0.10
VALIDATOR_RATIO_MAX = 1.2
MIB = 1 << 20
MEMORY_MAX = 256 * MIB


class Traffic(NamedTuple):
    received: float
    sent: float
    # Copies of gossip and requests, in both directions.
    messages: float
    # Bytes of gossip, counting each message once.
    distinct: float

    def bytes_per_message(self) -> float:
        return (self.received + self.sent) / self.messages


def counters(one: Node) -> Traffic:
    metrics = one.metrics()
    gossip = "ganglion_libp2p_gossipsub_topic_msg"

    def total(*names: str) -> float:
        return sum(value for series, value in metrics.items() if series.split("{")[0] in names)

    copies = total(f"{gossip}_recv_counts_unfiltered_total", f"{gossip}_sent_counts_total")
    return Traffic(
        received=metrics['ganglion_p2p_bytes_total{direction="in"}'],
        sent=metrics['ganglion_p2p_bytes_total{direction="out"}'],
        messages=copies + total("ganglion_p2p_requests_total", "ganglion_p2p_served_total"),
        distinct=total(f"{gossip}_recv_bytes_total"),
    )


def wait_for_quiet(net: Workload, epoch: int) -> None:
    """Waits for the gap between an epoch's weights and its deadline, when little is sent."""
    validator = net.role("validator")[0]

    def is_quiet() -> bool:
        status = validator.get("/v1/status")
        require(status["epoch"] < epoch, f"missed the sampling point of epoch {epoch}")
        left = status["deadline_in_ms"] / 1000
        # Just after a decision, the status may have the new epoch and still the old deadline.
        return bool(status["epoch"] == epoch - 1 and 0 < left < 0.15 * net.epoch_seconds)

    limit = (WARM_UP_EPOCHS + 4) * net.epoch_seconds + 10
    wait_for(f"the end of epoch {epoch}", is_quiet, limit, pause=0.05)


def sample(net: Workload, nodes: list[Node], epoch: int, next_size: int) -> dict[str, Traffic]:
    """Reads the counters at the end of an epoch, and sets the answer size of the next one."""
    wait_for_quiet(net, epoch)
    for validator in net.role("validator"):
        override(validator, output_bytes=next_size)
    totals = {one.name: counters(one) for one in nodes}
    net.require_no_loss(epoch, TASKS)
    return totals


def measure(net: Workload, nodes: list[Node]) -> dict[tuple[str, int], Traffic]:
    """Returns the mean traffic per epoch by node name and answer size."""
    last_warm_up = net.first_round() + WARM_UP_EPOCHS - 1
    totals = [
        sample(net, nodes, epoch, next_size)
        for epoch, next_size in enumerate([*SIZES, SMALL], last_warm_up)
    ]
    samples: dict[tuple[str, int], list[Traffic]] = {}
    for size, (old, new) in zip(SIZES, pairwise(totals), strict=True):
        for name in new:
            used = Traffic(*(end - start for start, end in zip(old[name], new[name], strict=True)))
            samples.setdefault((name, size), []).append(used)
    # For whoever looks into a kept directory.
    lines = [f"{name} {size} {used}\n" for (name, size), used in samples.items()]
    (net.home.parent / "traffic.txt").write_text("".join(lines))
    return {key: Traffic(*map(mean, zip(*used, strict=True))) for key, used in samples.items()}


def compare_observer(small: Traffic, large: Traffic) -> Figures:
    """Requires that an observer's traffic does not depend on the size of the answers.

    Chance and load decide how often a message is repeated: nodes forward redundant gossip at
    random, and reconcile and resend more when an epoch is slow. The figures per message and
    without repeats tell that apart from larger messages.
    """
    changes = {
        "change": (large.received + large.sent) / (small.received + small.sent),
        "message_size_change": large.bytes_per_message() / small.bytes_per_message(),
        "gossip_change": large.distinct / small.distinct,
    }
    figures: Figures = {
        "observer_bytes_2kb": round(small.received + small.sent),
        "observer_bytes_200kb": round(large.received + large.sent),
    }
    for name, ratio in changes.items():
        figures[f"observer_{name}_percent"] = round(100 * (ratio - 1), 1)

    largest = max(abs(ratio - 1) for ratio in changes.values())
    require(largest < OBSERVER_CHANGE_MAX, f"observer traffic changed: {figures}")
    return figures


def bandwidth(context: Context) -> Figures:
    spec = Spec(
        times(2, 2),
        [node("validator", "validator", 4, output_bytes=SMALL), node("miner", "miner", 3)],
        task(TASKS, max_output_bytes=256_000),
    )
    with running(context, spec) as net:
        observer, validators = net.nodes["observer"], net.role("validator")
        means = measure(net, [observer, *validators])
        own = len(net.role("miner")) * TASKS * LARGE
        ratios = [
            (means[one.name, LARGE].received - means[one.name, SMALL].received) / own
            for one in validators
        ]
        figures: Figures = {
            **compare_observer(means[observer.name, SMALL], means[observer.name, LARGE]),
            "validator_own_bytes": own,
            "validator_extra_ratio": round(max(ratios), 3),
        }
        require(max(ratios) <= VALIDATOR_RATIO_MAX, f"a validator received too much: {figures}")
        require(min(ratios) > 0.9, f"the counters miss the large answers: {ratios}")
        return figures


def peak_memory(one: Node) -> int:
    """Returns the kernel's high-water mark, which includes peaks between two scrapes."""
    return memory_bytes(one.pid, "VmHWM")


def memory(context: Context) -> Figures:
    tasks, size = 64, 2_000_000
    spec = Spec(
        times(20, 40),
        [node("validator", "validator", output_bytes=size), node("miner", "miner", 8)],
        task(tasks, max_output_bytes=size),
        genesis_in=16,
    )
    with running(context, spec) as net:
        validator = net.nodes["validator"]
        epoch = net.first_round()
        samples: list[float] = []

        def is_finished() -> bool:
            samples.append(validator.metrics()["ganglion_process_resident_memory_bytes"])
            return validator.finished_rounds().get(epoch) is not None

        wait_for(f"round {epoch}", is_finished, (epoch + 1) * net.epoch_seconds, pause=0.5)
        answers = net.require_no_loss(epoch, tasks)
        peak = max(peak_memory(validator), *samples)
        require(peak < MEMORY_MAX, f"the validator used {peak / MIB:.0f} MiB", validator.name)
        return {
            "scored_bytes": answers * size,
            "metrics_peak_mib": round(max(samples) / MIB, 1),
            "kernel_peak_mib": round(peak / MIB, 1),
        }


SCENARIOS = [
    Scenario(
        "bandwidth", "traffic", "bytes per epoch with 2 KB and 200 KB answers", bandwidth, limit=420
    ),
    Scenario("memory", "traffic", "a validator's memory while it scores 1 GB", memory, limit=420),
]
