#!/usr/bin/env python3
"""Runs the project of `ganglion new --bittensor` on a testnet, as a new user would.

The better miner must earn more, validators must read the miners' commitments, and the axons must
serve a validator and refuse a wallet outside the metagraph. Everything stays on loopback.

Usage: check.py PATH-OF-ganglion    Run it with the Python that has ganglion-bittensor installed.
"""

import contextlib
import json
import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.api import Json
from tests.harness.checks import expect, expect_equal, wait_for
from tests.harness.processes import Cli, Process, environment
from tests.harness.script import binary_argument, time_limit, workspace

EPOCHS = 4
SECONDS_MAX = 480
MINERS = {"better": "2-opt", "worse": "nearest"}
VALIDATORS = ("validator-1", "validator-2")
# The testnet's note that its nodes respond and its wallets exist.
READY = "linking the wallets"


class Project(Cli):
    """An empty directory, an empty home, and the processes that run in them."""

    def __init__(self, binary: Path, root: Path, stack: contextlib.ExitStack) -> None:
        self.binary, self.root, self.stack = str(binary), root, stack
        self.dir, self.home = root / "empty", root / "home"
        self.testnet = self.dir / "testnet"
        self.dir.mkdir()
        self.home.mkdir()
        path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
        self.env = environment(HOME=self.home, PATH=path)
        super().__init__(binary, cwd=self.dir, env=self.env)

    def start_caller(self, output: Path) -> Process:
        launch = ["ganglion-bittensor", "run", "--loopback", "--home", str(self.testnet)]
        script = ["--node", "observer", str(Path(__file__).resolve().with_name("caller.py"))]
        arguments = [str(self.testnet / "wallets"), VALIDATORS[0], str(len(MINERS)), str(output)]
        env = self.env | {"GANGLION_BINARY": self.binary, "READ_ONLY": "1"}
        return Process(launch + script + arguments, self.root / "caller.log", cwd=self.dir, env=env)

    def run(self) -> tuple[Json, Json]:
        """Returns the testnet's report, and the outcomes of the calls made while it ran."""
        self.call("new", "--bittensor", "demo")
        report, calls, log = (self.root / name for name in ("report.json", "calls.json", "log"))
        up = ["testnet", "up", "demo/testnet.toml", "--epochs", str(EPOCHS), "--json"]
        with report.open("w") as output:
            testnet = self.stack.enter_context(self.spawn(log, *up, stdout=output))
        wait_for("the wallets", lambda: READY in log.read_text(), SECONDS_MAX, alive=[testnet])
        caller = self.stack.enter_context(self.start_caller(calls))
        expect_equal("the testnet exits with 0", testnet.wait(), 0)
        expect_equal("the caller reached the axons", caller.wait(timeout=60), 0)
        return json.loads(report.read_text()), json.loads(calls.read_text())


def check(project: Project) -> None:
    report, calls = project.run()
    expect("the verdict passes", report["held"] and len(report["assertions"]) == 1, report)
    rows = {row["name"]: row for row in report["metagraph"]}
    better, worse = (rows[name]["incentive"] for name in MINERS)
    expect(f"the better miner earns more: {better} > {worse} > 0", better > worse > 0, rows)
    for validator in VALIDATORS:
        log = project.call("testnet", "logs", validator, "--neuron", "--lines", "1000")
        read = (
            f"uid {rows[name]['uid']} committed 'route/1 {how}'" for name, how in MINERS.items()
        )
        expect(f"{validator} read both commitments", all(one in log for one in read), log)
    served = [{"status": 200, "order": [0, 2, 1]}] * len(MINERS)
    expect("the axons serve a validator", calls["validator"] == served, calls)
    refused = [{"status": 403, "order": None}] * len(MINERS)
    expect("the axons refuse a wallet outside the metagraph", calls["outsider"] == refused, calls)
    written = list(project.home.iterdir())
    expect("nothing was written to the home directory", not written, written)


def main() -> None:
    binary = binary_argument(__doc__)
    with workspace() as (root, stack), time_limit(SECONDS_MAX):
        check(Project(binary, root, stack))


if __name__ == "__main__":
    main()
