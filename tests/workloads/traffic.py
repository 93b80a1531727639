"""Network traffic and memory as answers grow."""

from dataclasses import dataclass
from itertools import pairwise
from statistics import mean

from tests.harness.checks import require, wait_for
from tests.harness.processes import memory_bytes
from tests.harness.testnet import Node

from .scenario import Context, Figures, Scenario
from .spec import Spec, node, task, times
from .testnet import Workload, override, running

SMALL, LARGE = 2_000, 200_000
TASKS = 16
# One testnet serves both sizes, so the gossip mesh is the same. The symmetric order cancels drift.
SIZES = [SMALL] * 3 + [LARGE] * 6 + [SMALL] * 3
# Peer discovery adds traffic to the first epochs.
WARM_UP_EPOCHS = 5
OBSERVER_CHANGE_MAX = 0.10
VALIDATOR_RATIO_MAX = 1.2
MIB = 1 << 20
MEMORY_MAX = 256 * MIB


@dataclass(frozen=True)
class Traffic:
    received: float
    sent: float


def counters(one: Node) -> Traffic:
    series = 'ganglion_p2p_bytes_total{{direction="{}"}}'
    metrics = one.metrics()
    return Traffic(metrics[series.format("in")], metrics[series.format("out")])


def wait_for_quiet(net: Workload, epoch: int) -> None:
    """Waits for the gap between an epoch's weights and its deadline, when little is sent."""
    validator = net.role("validator")[0]

    def is_quiet() -> bool:
        status = validator.get("/v1/status")
        require(status["epoch"] < epoch, f"missed the sampling point of epoch {epoch}")
        left = status["deadline_in_ms"] / 1000
        return bool(status["epoch"] == epoch - 1 and left < 0.15 * net.epoch_seconds)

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
            used = Traffic(new[name].received - old[name].received, new[name].sent - old[name].sent)
            samples.setdefault((name, size), []).append(used)
    # For whoever looks into a kept directory.
    lines = [f"{name} {size} {used}\n" for (name, size), used in samples.items()]
    (net.home.parent / "traffic.txt").write_text("".join(lines))
    return {
        key: Traffic(mean(one.received for one in used), mean(one.sent for one in used))
        for key, used in samples.items()
    }


def bandwidth(context: Context) -> Figures:
    spec = Spec(
        times(2, 2),
        [node("validator", "validator", 4, output_bytes=SMALL), node("miner", "miner", 3)],
        task(TASKS, max_output_bytes=256_000),
    )
    with running(context, spec) as net:
        observer, validators = net.nodes["observer"], net.role("validator")
        means = measure(net, [observer, *validators])
        small, large = (
            means[observer.name, size].received + means[observer.name, size].sent
            for size in (SMALL, LARGE)
        )
        change = large / small - 1
        own = len(net.role("miner")) * TASKS * LARGE
        ratios = [
            (means[one.name, LARGE].received - means[one.name, SMALL].received) / own
            for one in validators
        ]
        figures: Figures = {
            "observer_bytes_2kb": round(small),
            "observer_bytes_200kb": round(large),
            "observer_change_percent": round(100 * change, 1),
            "validator_own_bytes": own,
            "validator_extra_ratio": round(max(ratios), 3),
        }
        require(abs(change) < OBSERVER_CHANGE_MAX, f"observer traffic changed: {figures}")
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
