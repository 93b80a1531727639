"""A large submission reaches four validators, although one of them is killed midway.

The size is 1 GiB, or SUBMISSION_MIB mebibytes.
"""

import hashlib
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import require, wait_for
from tests.harness.testnet import Node

from .scenario import Context, Figures, Scenario
from .spec import Spec, command, node, task, times
from .testnet import Workload, running
from .traffic import peak_memory

MIB = 1 << 20
MEMORY_LIMIT = 256 * MIB
TRANSFER_SECONDS = 600
RECEIVED = 'ganglion_submission_bytes_total{direction="received"}'
# The trial never begins, so the validators keep the submission whatever it would score.
RULES = """
[payout]
leader = true

[competition]
max_bytes = "16GiB"
trials = 1
fetch_epochs = 10000
work = 1000
time_limit = "1s"
"""


@dataclass(frozen=True)
class CompetitionSpec(Spec):
    def toml(self) -> str:
        return f"runner = {json.dumps(command())}\n\n{super().toml()}{RULES}"


def digest(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def stored(one: Node) -> int:
    return sum(path.stat().st_size for path in one.directory.glob("submissions/*/archive.tar"))


def kill_midway(net: Workload, victim: Node, size: int) -> tuple[int, int]:
    """Kills and restarts a validator. Returns the bytes that it had, and its peak memory."""
    wait_for("a part of the transfer", lambda: stored(victim) > size // 4, 300, pause=0.01)
    peak = peak_memory(victim)
    net.control("stop", victim.name, "--kill")
    held = stored(victim)
    require(held < size, f"{victim.name} had everything before it was killed", victim.name)
    net.control("start", victim.name)
    return held, peak


def large_submission(context: Context) -> Figures:
    size = int(os.environ.get("SUBMISSION_MIB", "1024")) * MIB
    model = context.directory / "model.bin"
    with model.open("wb") as file:
        file.writelines(os.urandom(MIB) for _ in range(size // MIB))
    nodes = [node("validator", "validator", 4), {"name": "miner", "role": "miner"}]
    spec = CompetitionSpec(times(3, 1), nodes, task(2))
    with ThreadPoolExecutor() as pool, running(context, spec) as net:
        validators, miner = net.role("validator"), net.nodes["miner"]
        victim = validators[0]
        wait_for("the first epoch", lambda: miner.status().get("epoch"), 120, miner.name)
        began = time.monotonic()
        submitting = pool.submit(miner.cli, "submit", str(model), "--json", limit=TRANSFER_SECONDS)
        held, victim_peak = kill_midway(net, victim, size)
        require(json.loads(submitting.result())["may_go_offline"], "`submit` returned too early")
        submitted = time.monotonic() - began
        peaks = {miner.name: peak_memory(miner)}
        missed = {miner.name: miner.status()["missed"]}
        net.control("stop", miner.name)

        def is_everywhere() -> bool:
            reports: Json = validators[1].get(f"/v1/submissions/{miner.hotkey}/reports")
            return bool(reports["holding_stake_rao"] == reports["total_stake_rao"])

        wait_for("all four validators", is_everywhere, TRANSFER_SECONDS, victim.name)
        everywhere = time.monotonic() - began
        refetched = int(victim.metrics()[RECEIVED]) - (size - held)
        require(refetched <= MIB, f"{victim.name} fetched {refetched} bytes again", victim.name)
        copy = context.directory / "copy.bin"
        victim.cli("submission", "download", miner.hotkey, "--output", str(copy), limit=300)
        require(digest(copy) == digest(model), "the download differs from the submission")
        peaks |= {one.name: peak_memory(one) for one in validators}
        peaks[victim.name] = max(peaks[victim.name], victim_peak)
        missed |= {one.name: one.status()["missed"] for one in validators}
        require(max(peaks.values()) <= MEMORY_LIMIT, f"a node exceeded 256 MiB: {peaks}")
        require(not any(missed.values()), f"epochs were missed: {missed}")
        return {
            "size_mib": size // MIB,
            "killed_at_mib": held // MIB,
            "submit_s": round(submitted),
            "all_four_s": round(everywhere),
            "peak_mib": max(peaks.values()) // MIB,
            "epochs": validators[1].status()["epoch"],
        }


SCENARIOS = [
    Scenario(
        "large-submission",
        "transfer",
        "1 GiB to four validators, one of them killed midway",
        large_submission,
        limit=1500,
    )
]
