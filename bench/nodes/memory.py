#!/usr/bin/env python3
"""Checks that a validator's memory stops growing (Linux only). It needs little CPU time.

Runs one validator and one miner in a subnet of 256 uids, with the shortest epochs, 2 s. Prints
their anonymous memory as it goes. Exits with 1 if the validator gains 1 MiB in the last two fifths
of the epochs, or scores the miner in fewer than 90% of them.
"""

import argparse
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from statistics import median

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.nodes.cost import exit_on_failure, kept_directory, positive
from bench.nodes.counters import mapped_mib
from bench.nodes.releases import Options, Subnet
from tests.harness.checks import require
from tests.harness.processes import find_binary
from tests.harness.script import interrupt_on_signals
from tests.harness.testnet import Testnet, toml

GAIN_MIB_MAX = 1
SCORED_MIN = 0.9
TASKS = 16
# A run is divided into this many periods, each with one line of output.
PERIODS = 50
WARM_UP_PERIODS = 30


@dataclass(frozen=True)
class Period:
    """The median memory in the epochs up to `epoch`, and the rounds scored since genesis."""

    epoch: int
    validator_mib: float
    miner_mib: float
    scored: int


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--epochs", type=positive, default=5000, metavar="N", help="default: 5000")
    parser.add_argument("--binary", help="default: GANGLION_BINARY, or the release build")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="a new directory for the nodes")
    options = parser.parse_args()
    if options.epochs < PERIODS:
        parser.error(f"--epochs must be at least {PERIODS}")
    return options


def testnet_file() -> str:
    miner = {"role": "miner", "worker": "digits-centroid"}
    offline = {**miner, "behaviour": "offline"}
    return toml(
        [
            ("[testnet]", {"epoch_length": "2s"}),
            ("[manifest.task]", {"batch_size": TASKS}),
            ("[[node]]", {"name": "validator", "role": "validator"}),
            ("[[node]]", {"name": "miner", **miner}),
            ("[[node]]", {"name": "offline", **offline, "count": 254}),
        ]
    )


def measure(subnet: Subnet, last: int) -> Period:
    """Samples both nodes' memory until the validator has certified epoch `last`."""
    validator = subnet.net.nodes["validator"]
    samples = []
    epoch = -1

    def next_status() -> dict[str, int] | None:
        status = dict(validator.get("/v1/status"))
        return status if status["epoch"] > epoch else None

    while epoch < last:
        # The pause is no multiple of the epoch, so that samples fall into all of its phases.
        epoch = subnet.wait(f"epoch {epoch + 1}", next_status, 120, 1.3)["epoch"]
        samples.append([mapped_mib(pid, "Anonymous") for pid in subnet.nodes])

    validator_mib, miner_mib = map(median, zip(*samples, strict=True))
    miner = subnet.net.nodes["miner"].hotkey
    tasks = sum(row["tasks"] for row in validator.get("/v1/scores") if row["hotkey"] == miner)
    return Period(epoch, validator_mib, miner_mib, tasks // TASKS)


def follow(subnet: Subnet, epochs: int) -> Iterator[Period]:
    print("Epoch | Validator MiB | Miner MiB | Rounds scored\n---|---|---|---", flush=True)
    for number in range(1, PERIODS + 1):
        one = measure(subnet, epochs * number // PERIODS)
        memory = f"{one.validator_mib:.2f} | {one.miner_mib:.2f}"
        print(f"{one.epoch} | {memory} | {one.scored}", flush=True)
        yield one


def main() -> None:
    options = arguments()
    interrupt_on_signals()
    net = Testnet(find_binary(options.binary), kept_directory(options.keep))
    subnet = Subnet(net, Options(bystanders=False, during=None, keep_free_gib=0))
    with net.running(testnet_file(), genesis_in=15):
        subnet.start()
        periods = list(follow(subnet, options.epochs))

    first, last = periods[WARM_UP_PERIODS - 1], periods[-1]
    gain = last.validator_mib - first.validator_mib
    print(f"\nThe validator gained {gain:.2f} MiB from epoch {first.epoch} to {last.epoch}.")
    scored, epochs = last.scored - first.scored, last.epoch - first.epoch
    require(scored >= SCORED_MIN * epochs, f"it scored only {scored} of those {epochs} rounds")
    require(gain < GAIN_MIB_MAX, f"the gain must be under {GAIN_MIB_MAX} MiB")


if __name__ == "__main__":
    exit_on_failure(main)
