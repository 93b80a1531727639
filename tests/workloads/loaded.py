"""Competitions whose entries stay loaded, as seen in `/proc`."""

import contextlib
import json
import os
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from tests.harness.api import Json
from tests.harness.checks import require, wait_for

from .crowd import BETTER, LEADER, command, crowded, submit
from .scenario import Context, Figures, Scenario
from .spec import Spec, task
from .testnet import Workload, running
from .worker import TASK

MODELS = {"gpt2": "distilbert/distilgpt2", "llama": "HuggingFaceTB/SmolLM2-135M-Instruct"}
DOWNLOAD = """import sys, huggingface_hub as hub
print(hub.snapshot_download(sys.argv[1], allow_patterns=["*.json", "*.txt", "model.safetensors"]))
"""


@dataclass(frozen=True)
class LoadedSpec(Spec):
    runner: list[str] = field(default_factory=list)
    rules: int = 2

    def toml(self) -> str:
        return f"runner = {json.dumps(self.runner)}\n{super().toml()}"


class Runners:
    """Samples the processes whose last argument is `marker`, and that have a submission."""

    def __init__(self, net: Workload, marker: str, name_of: Callable[[Path], str]) -> None:
        self.judge, self.marker, self.name_of = net.nodes["v"], marker, name_of
        self.names: dict[int, str] = {}
        self.living: dict[str, int] = {}
        # By process and epoch, its processor time in each sample in which it was stopped.
        self.stopped: dict[tuple[int, int], list[int]] = {}

    def sample(self) -> None:
        epoch, self.living = self.judge.status()["epoch"], {}
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                words = os.fsdecode((process / "cmdline").read_bytes()).split("\0")
                if words[0] != sys.executable or self.marker not in words:
                    continue
                state, parent = (process / "stat").read_text().rsplit(") ", 1)[1].split()[:2]
                if int(parent) in self.names:
                    continue
                pid, name = int(process.name), self.name_of(process / "root/submission")
                self.names[pid], self.living[name] = name, pid
                # After the round, so that the process is not resumed during the sample.
                if state == "T" and self.scores(epoch + 1):
                    threads = process.glob("task/*/schedstat")
                    used = sum(int(thread.read_text().split()[0]) for thread in threads)
                    if self.judge.status()["epoch"] == epoch:
                        self.stopped.setdefault((pid, epoch), []).append(used)

    def scores(self, epoch: int) -> list[float]:
        rounds = self.judge.get("/v1/rounds")["rounds"]
        report = next((one["validator"] for one in rounds if one["epoch"] == epoch), None)
        return [one["score"] for one in (report or {}).get("miners", []) if one.get("score")]

    def until(self, what: str, holds: Callable[[], object], seconds: float = 120) -> None:
        def check() -> object:
            self.sample()
            return holds()

        wait_for(what, check, seconds, "v", pause=0.2)

    def until_leads(self, hotkey: str, seconds: float = 120) -> None:
        def leads() -> bool:
            return hotkey in json.dumps(self.judge.get("/v1/competition")["leader"])

        self.until("a new leader", leads, seconds)

    def next_round(self) -> list[float]:
        epoch = self.judge.status()["epoch"] + 2
        self.until("a round with a score", partial(self.scores, epoch))
        return self.scores(epoch)

    def require_loads(self, expected: dict[str, int]) -> Figures:
        loads = Counter(self.names.values())
        require(loads == expected, f"the loads are {loads}, not {expected}", "v")
        used = sum(samples[-1] - samples[0] for samples in self.stopped.values())
        count = sum(map(len, self.stopped.values()))
        require(count > len(self.stopped) and used == 0, f"{used} ns in {count} paused samples")
        turns = len(self.stopped)
        return {"loads": loads.total(), "turns": turns, "paused_samples": count, "paused_ns": used}


def tables(hold: int, **limits: object) -> dict[str, Json]:
    fixed = {"trials": 1, "fetch_epochs": 1, "work": 10, "keep_loaded": True}
    return {"payout": {"leader": True, "hold": hold}, "competition": fixed | limits}


def real_models(context: Context) -> Figures:
    marker = str(context.directory)
    program = [sys.executable, str(Path(__file__).with_name("language_model.py")), TASK, marker]
    scorer = [sys.executable, str(Path(__file__).with_name("sums.py")), TASK]
    nodes: list[Json] = [{"name": "v", "role": "validator", "command": scorer}]
    for name, model in MODELS.items():
        path = subprocess.check_output([sys.executable, "-c", DOWNLOAD, model], text=True).strip()
        nodes.append({"name": name, "role": "miner", "submission": path})
    limits = tables(1, load_time="30s", time_limit="6s", max_bytes="512MiB")
    spec = LoadedSpec({}, nodes, task(6), extensions=limits, runner=program)
    with running(context, spec) as net:
        runners = Runners(
            net, marker, lambda dir: json.loads((dir / "config.json").read_text())["model_type"]
        )
        net.first_round([runners.judge])
        runners.until_leads(net.nodes["llama"].hotkey, 12 * net.epoch_seconds)
        scores = runners.judge.get("/v1/competition")["leader"]["scores"]
        # The first model takes part in two trials: its own, and its challenger's.
        return runners.require_loads({"gpt2": 2, "llama": 1}) | {"lead_ppm": scores["lead_ppm"]}


def lifecycle(context: Context) -> Figures:
    marker, delay = str(context.directory), {"revision_delay": 2}
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("first", "second")]
    nodes.append({"name": "v", "role": "validator", "command": command(0)})
    limits = tables(2, load_time="2s", time_limit="400ms", memory="64MiB")
    runner = [*command(0.5), marker]
    spec = LoadedSpec({}, nodes, task(4), hyperparameters=delay, extensions=limits, runner=runner)
    with running(context, spec) as net:
        runners = Runners(net, marker, lambda dir: "".join(map(Path.read_text, dir.iterdir())))
        net.first_round([runners.judge])
        for name, word in (("first", LEADER), ("second", BETTER)):
            submit(net, name, word)
            runners.until_leads(net.nodes[name].hotkey)
        runners.next_round()
        runners.require_loads({LEADER: 2, BETTER: 1})
        require(LEADER not in runners.living, "the former leader is still loaded")
        for number in (signal.SIGKILL, signal.SIGUSR1, signal.SIGCONT):
            os.kill(runners.living[BETTER], number)
            require(runners.next_round() == [float(BETTER)], f"{number.name} cost its score")
        figures = runners.require_loads({LEADER: 2, BETTER: 4})
        revise = partial(runners.judge.cli, "subnet", "revise", "--coldkey", "v")
        before = runners.living[BETTER]
        revise("competition.processes=32")
        runners.until("a reload", lambda: runners.living.get(BETTER, before) != before)
        revise("competition.memory=1TiB", "competition.scratch=1TiB")
        runners.until("the notice", lambda: "reloading" in runners.judge.text("/v1/status"))
        require(runners.next_round() == [float(BETTER)], "reloading cost its score")
        runners.until("no entry to stay loaded", lambda: not runners.living)
        return figures


SCENARIOS = [
    Scenario(
        "real-models",
        "models",
        "two language models load once per trial; needs transformers and the SDK",
        real_models,
        1500,
    ),
    Scenario(
        "paused-entries",
        "crowd",
        "entries reload after a new trial, a signal or a revision, and always without the memory",
        lifecycle,
        600,
    ),
    Scenario(
        "slow-loads",
        "crowd",
        "a better entry leads behind entries whose loading does not fit into a round",
        partial(crowded, ["loads-slowly"] * 5, 0, 3 * 6, load_time="4s"),
        900,
    ),
]
