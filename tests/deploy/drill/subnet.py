"""Launches the drill's subnet with `create`, `founder`, `launch` and `join`."""

import json
import re
import shutil
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from tests.authoring.people import SHARED, WAIT_SECONDS, World
from tests.deploy.drill.operators import FAULTS, FILES, STARTING, Operator
from tests.harness.checks import wait_for
from tests.harness.processes import run, stop

EPOCH_SECONDS = 6
VALIDATORS = ("validator-1", "validator-2", "validator-3", "validator-4")
MINERS = ("miner-1", "miner-2")
# The standby of validator-1. It has a Prometheus of its own, so that its pages can be told apart.
STANDBY = "standby"
OPERATORS = (*VALIDATORS, *MINERS, STANDBY)
# A second machine of validator-4's operator, which is idle until an incident uses it.
NEW_MACHINE = "new-machine"

# The scorer needs a file of its operator, so that one validator's scorer can fail alone.
SCORER_WITH_REFERENCE = f"""\
    with open(f"{SHARED}/reference-{{os.getuid()}}/scale.txt") as scale:
        error = abs(answer - secret) * float(scale.read())"""


class Subnet:
    """Four founders, two miners and a standby. It must run in namespaces of its own."""

    def __init__(self, root: Path, binary: Path) -> None:
        self.root = root
        World(root, binary)

        FAULTS.mkdir()
        shutil.copy(FILES / "node-service", root / "bin")
        run("cc", "-shared", "-fPIC", "-o", root / "bin/faults.so", FILES / "faults.c", "-ldl")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "monitoring", "up", "type", "bridge")
        run("ip", "address", "add", "198.51.100.254/24", "dev", "monitoring")

        names = enumerate((*OPERATORS, NEW_MACHINE), start=1)
        self.machines = {name: Operator(root, name, number) for number, name in names}
        self.validators = [self[name] for name in VALIDATORS]
        self.miners = [self[name] for name in MINERS]
        self.launcher = self.validators[0]
        self.project = self.launcher.home / "demo"
        self.invitation = ""
        self.targets = root / "targets"
        self.targets.mkdir()

    def __getitem__(self, name: str) -> Operator:
        return self.machines[name]

    def set_scraped(self, owner: Operator, machines: Sequence[Operator]) -> None:
        """Writes the file from which Prometheus learns of an operator's nodes."""
        groups = [
            {"targets": [one.metrics_address], "labels": {"instance": one.name, "listed": "true"}}
            for one in machines
        ]
        draft = self.targets / "draft"
        draft.write_text(json.dumps(groups))
        draft.replace(draft.with_name(f"{owner.name}.json"))

    def create(self) -> None:
        author = self.launcher
        author.create(name=self.project.name)
        times = r"^answer_time.*\nscoring_time.*"
        author.edit("testnet.toml", times, f'epoch_length = "{EPOCH_SECONDS}s"')
        author.set("testnet.toml", batch_size=2)
        author.edit("validator.py", r"^import random$", "import os\nimport random")
        author.edit("validator.py", r"^    error = .*$", SCORER_WITH_REFERENCE)
        author.cwd = author.home

        for one in (*self.validators, self[STANDBY], self[NEW_MACHINE]):
            one.install_reference()

    def launch(self) -> None:
        """Starts every node, and returns once the miners are registered."""
        others = self.validators[1:]
        lines = [one.cli.call("founder", "--no-password").strip() for one in others]
        flags = ["--project", str(self.project), "--address", self.launcher.address]
        self._start(self.launcher, "launch", *lines, *flags, "--no-password", "--yes")
        self.invitation = re.findall(r"ganglion:\S+", self.launcher.cli.call("subnet", "invite"))[0]
        for one in others:
            self._start(one, "founder", self.invitation, "--yes")

        for one in self.miners:
            one.install_model()
            one.start_model_server()
            worker = ["--worker-command", f"python3 {one.home}/my_miner.py"]
            flags = ["--yes", "--no-password", "--threads", "1"]
            self._start(one, "join", self.invitation, *worker, *flags)

        self._start_standby()
        for one in self.miners:
            one.wait_for("to register", one.row)

    def _start(self, operator: Operator, *words: str) -> None:
        operator.start(*words)
        self.set_scraped(operator, [operator])

    def _start_standby(self) -> None:
        """Follows docs/guides/standby.md."""
        self.launcher.wait_for("to have a uid", self.launcher.row)
        flags = ["--validate", "--no-run", "--coldkey", self.launcher.row()["coldkey"]]
        flags += ["--allow-code", "all", "--archive", "true"]
        self[STANDBY].cli.call("join", self.invitation, *flags, *self[STANDBY].addresses)
        self._start(self[STANDBY], "run")

    def works_after(self, epoch: int) -> bool:
        """Returns whether every validator signs, scores both miners, and has set weights since."""
        for one in self.validators:
            scored = (one.last_round().get("validator") or {}).get("miners", [])
            good = [miner for miner in scored if (miner["score"] or 0) > 0.05]
            has_weights = one.row().get("last_update", 0) > epoch
            if not (one.status()["signing"] and has_weights and len(good) == len(self.miners)):
                return False
        return all(one.row().get("paid_rao") for one in self.miners)

    def wait_until_it_works(self) -> None:
        works = partial(self.works_after, self.launcher.epoch())
        goal = "every validator to sign and score, and every miner to be paid"
        wait_for(goal, works, WAIT_SECONDS, pause=1, retry=STARTING)

    def stop(self) -> None:
        for flag in FAULTS.iterdir():
            flag.unlink()
        running = [process for one in self.machines.values() for process in one.processes.values()]
        stop(*running, seconds=10)
