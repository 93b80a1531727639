"""Ganglion's parts: one validator and one miner, with this checkout's SDK."""

import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import require
from tests.harness.testnet import Testnet, toml

from .meter import Costs, Meter, cost, measure_calls, minus
from .payloads import CYCLE, SMALL_SAMPLES

ROLES = ("validator", "miner")
# A round starts when an epoch ends. Nodes are idle shortly before that.
QUIET_SECONDS = 0.5


@contextmanager
def running(
    binary: Path, directory: Path, times: Json, batch: int, samples: int
) -> Iterator[Testnet]:
    command = [sys.executable, "-m", "bench.peers.worker"]
    task = {"type": "peers", "batch_size": batch, "max_output_bytes": 2 << 20}
    text = toml(
        [
            ("", {"rules": 6}),
            ("[testnet]", times),
            ("[manifest.task]", task),
            ("[manifest.task.params]", {"samples": samples}),
            *(("[[node]]", {"name": role, "role": role, "command": command}) for role in ROLES),
        ]
    )
    net = Testnet(binary, directory, start_new_session=True)
    with net.running(text, genesis_in=6):
        net.wait_until_started()
        net.wait_for("the first round", lambda: time.time() > net.genesis + 1)
        net.wait_for("the first answer", lambda: net.client("validator").ask("small"))
        # Only the two ends run from here on, as in the other parts.
        for name in net.nodes.keys() - ROLES:
            net.control("stop", name)
        yield net


def report(net: Testnet, role: str, epoch: int) -> Json:
    """Returns what a node says of its role in a round."""
    rounds = net.nodes[role].get("/v1/rounds?limit=32")["rounds"]
    return next((one.get(role) or {} for one in rounds if one["epoch"] == epoch), {})


def calls(binary: Path, directory: Path, samples: int) -> Costs:
    """Measures an app's calls through the validator, in an epoch that outlasts them."""
    with running(binary, directory, {"epoch_length": "10m"}, batch=1, samples=0) as net:
        ask = partial(net.client("validator", packed_arrays=True).ask, timeout=60)
        return measure_calls(ask, {role: net.nodes[role].pid for role in ROLES}, samples)


def rounds(binary: Path, directory: Path, samples: int, seconds: int) -> Costs:
    """Small answers bear a whole epoch's cost. Large ones bear what they add to such an epoch."""
    phases = {"answer_time": f"{seconds}s", "scoring_time": f"{seconds}s"}
    with running(binary, directory, phases, SMALL_SAMPLES, samples) as net:

        def await_end(epoch: int) -> None:
            left = net.genesis + epoch * net.epoch_seconds - QUIET_SECONDS - time.time()
            require(left > 0, f"missed the end of epoch {epoch}: raise --phase-seconds")
            time.sleep(left)

        await_end(1)
        meter = Meter({role: net.nodes[role].pid for role in ROLES})
        before, used = meter.read(), {}
        for epoch, kind in enumerate(CYCLE, 2):
            await_end(epoch)
            now = meter.read()
            used[kind], before = minus(now, before), now
            # Checked at once, because later work would count towards another payload.
            found = report(net, "validator", epoch)
            rows = [(row["score"], row["answered"]) for row in found.get("miners", [])]
            problem = f"wrong or late answers for {kind}; if late, raise --phase-seconds: {found}"
            require(rows == [(1, SMALL_SAMPLES)], problem)

    base = used.pop("small")
    large = {kind: cost(minus(times, base), samples) for kind, times in used.items()}
    return {"small": cost(base, SMALL_SAMPLES), **large}
