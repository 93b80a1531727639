"""Runs a testnet of language models, and reads its nodes."""

import json
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from prerequisites import ExampleError, progress

from tests.harness.api import Api
from tests.harness.checks import CheckError
from tests.harness.processes import printable, tail
from tests.harness.testnet import Testnet

INCENTIVE_MAX = 65535
THREADS_MAX = 8


class Localnet(Testnet):
    """A testnet with one validator and an observer, which is the gateway."""

    @property
    def gateway(self) -> Api:
        return Api(self.role("observer")[-1].port, timeout=120)

    @property
    def miners(self) -> dict[str, str]:
        return {node.hotkey: node.name for node in self.role("miner")}

    def next_epoch(self, after: int) -> tuple[int, dict[str, float]]:
        """Waits for a later certified epoch. Returns it, and each miner's incentive by name."""
        self.wait_for_epoch(after + 1, 60 + 4 * self.epoch_seconds)
        metagraph = self.wait_for("the metagraph", self.client().metagraph)
        shares = {row["hotkey"]: row["incentive"] / INCENTIVE_MAX for row in metagraph["rows"]}
        return metagraph["epoch"], {name: shares[key] for key, name in self.miners.items()}

    def _rounds(self, name: str | None = None) -> list[Any]:
        node = self.nodes[name] if name else self.role("validator")[-1]
        return list(self.wait_for("the rounds", lambda: node.get("/v1/rounds?limit=32"))["rounds"])

    def epoch_line(self, epoch: int, incentives: dict[str, float]) -> str:
        """Describes an epoch's incentives, and anything that hindered the validator."""
        shares = ", ".join(f"{name} {share:.1%}" for name, share in incentives.items())
        reports = [report for report in self._rounds() if report["epoch"] == epoch]
        problems = [problem["message"] for report in reports for problem in report["problems"]]
        return printable("; ".join([f"epoch {epoch}: incentive {shares}", *problems]))

    def why_unpaid(self, miner: str, epoch: int) -> str:
        """Explains a miner's incentive of 0 by its last round, as both nodes saw it."""
        rows = self.outcomes(epoch)[miner]
        reports = [report for report in self._rounds(miner) if report["epoch"] <= epoch]
        own = [problem["message"] for report in reports[:1] for problem in report["problems"]]
        return printable(explain_round(rows[-1] if rows else None, own))

    def outcomes(self, last_epoch: int) -> dict[str, list[dict[str, Any]]]:
        """Returns each miner's rows of the validator's recent rounds, oldest first."""
        rows: dict[str, list[dict[str, Any]]] = {name: [] for name in self.miners.values()}
        for report in reversed(self._rounds()):
            if report["epoch"] <= last_epoch and (scored := report["validator"]):
                for row in scored["miners"]:
                    rows[self.miners[row["hotkey"]]].append({**row, "tasks": scored["tasks"]})
        return rows

    def chat(self, prompt: str, max_tokens: int) -> Any:
        body = {
            "model": self.gateway.get("/v1/models")["data"][0]["id"],
            "messages": [{"role": "user", "content": prompt}],
            "max_tokens": max_tokens,
        }
        return json.loads(self.gateway.text("/v1/chat/completions", body))


def explain_round(row: dict[str, Any] | None, own_problems: list[str]) -> str:
    """Describes the validator's row for a miner, with the problems that its own node reports."""
    if row is None:
        return "no scoring round has ended yet"
    if row["score"]:
        return f"it scored {row['score']:.2f} in the last round, and rewards follow its average"
    if row["answered"] < row["tasks"]:
        causes = own_problems or [row["problem"] or "the machine may be too busy"]
        return f"{row['answered']} of {row['tasks']} answers arrived in time: {'; '.join(causes)}"
    unscored = "the validator did not score the round" if row["score"] is None else "it scored 0"
    return str(row["problem"] or unscored)


def last_problem(rows: list[dict[str, Any]]) -> str | None:
    return next((printable(row["problem"]) for row in reversed(rows) if row["problem"]), None)


def _environment() -> dict[str, str]:
    """Keeps the model servers within this process's cores, and from spinning while they wait."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()
    threads = str(min(cores or 1, THREADS_MAX))
    return {"OMP_WAIT_POLICY": "passive", "LLAMA_ARG_THREADS": threads, **os.environ}


@contextmanager
def running(ganglion: Path, testnet_file: str, keep: Path | None) -> Iterator[Localnet]:
    """Runs the text of a testnet file in `keep`, or else in a temporary directory.

    The temporary directory is removed unless the run fails.
    """
    dir = (keep or Path(tempfile.mkdtemp(prefix="ganglion-chat-"))).absolute()
    dir.mkdir(parents=True, exist_ok=True)
    file = dir / "rendered.toml"
    file.write_text(testnet_file, encoding="utf-8")
    net = Localnet(ganglion, dir, "testnet", env=_environment())
    try:
        with net.running(file, genesis_in=None):
            yield net
    except CheckError as error:
        keep = dir
        progress(f"{tail(net.output)}\nThe logs are in {dir}")
        raise ExampleError(printable(str(error).partition("\n")[0])) from None
    finally:
        if keep is None:
            shutil.rmtree(dir, ignore_errors=True)
