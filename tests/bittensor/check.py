#!/usr/bin/env python3
"""Runs the project of `ganglion new --bittensor` on a testnet, as a new user would.

The better miner must earn more, validators must read the miners' commitments, and the axons must
serve a validator and refuse a wallet outside the metagraph. Everything stays on loopback.

Usage: check.py PATH-OF-ganglion    Run it with the Python that has ganglion-bittensor installed.
"""

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import IO, Any

EPOCHS = 4
SECONDS_MAX = 480
MINERS = {"better": "2-opt", "worse": "nearest"}
VALIDATORS = ("validator-1", "validator-2")
# The testnet's note that its nodes respond and its wallets exist.
READY = "linking the wallets"


def expect(holds: bool, claim: str, found: object) -> None:
    if not holds:
        sys.exit(f"FAILED: {claim}; found {found}")
    print(f"ok: {claim}", flush=True)


class Project:
    """An empty directory, an empty home, and the processes that run in them."""

    def __init__(self, binary: Path, root: Path, stack: contextlib.ExitStack) -> None:
        self.binary, self.root, self.stack = str(binary), root, stack
        self.dir, self.home = root / "empty", root / "home"
        self.testnet = self.dir / "testnet"
        self.dir.mkdir()
        self.home.mkdir()
        self.env = {key: value for key, value in os.environ.items() if "GANGLION" not in key}
        self.env["HOME"] = str(self.home)
        self.env["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"

    def ganglion(self, *words: str) -> str:
        return subprocess.check_output([self.binary, *words], cwd=self.dir, env=self.env, text=True)

    def start(
        self, words: list[str], stdout: IO[str] | None = None, stderr: int | None = None, **env: str
    ) -> "subprocess.Popen[str]":
        process = subprocess.Popen(
            words, cwd=self.dir, env=self.env | env, stdout=stdout, stderr=stderr, text=True
        )
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def start_caller(self, output: Path) -> "subprocess.Popen[str]":
        launch = ["ganglion-bittensor", "run", "--loopback", "--home", str(self.testnet)]
        script = ["--node", "observer", str(Path(__file__).resolve().with_name("caller.py"))]
        arguments = [str(self.testnet / "wallets"), VALIDATORS[0], str(len(MINERS)), str(output)]
        log = self.stack.enter_context((self.root / "caller.log").open("w"))
        env = {"GANGLION_BINARY": self.binary, "READ_ONLY": "1"}
        return self.start(launch + script + arguments, log, subprocess.STDOUT, **env)

    def run(self) -> tuple[dict[str, Any], dict[str, Any]]:
        """The testnet's report, and the outcomes of the calls that were made while it ran."""
        self.ganglion("new", "--bittensor", "demo")
        report, calls = self.root / "report.json", self.root / "calls.json"
        up = [self.binary, "testnet", "up", "demo/testnet.toml", "--epochs", str(EPOCHS), "--json"]
        testnet = self.start(up, self.stack.enter_context(report.open("w")), subprocess.PIPE)
        caller = None
        for line in testnet.stderr or []:
            print(line, end="", flush=True)
            if line.startswith(READY):
                caller = self.start_caller(calls)
        expect(testnet.wait() == 0, "the testnet exits with 0", testnet.returncode)
        code = caller.wait(timeout=60) if caller else "that it never started"
        expect(code == 0, "the caller reached the axons", code)
        return json.loads(report.read_text()), json.loads(calls.read_text())

    def show_logs(self) -> None:
        for name in ("log", "neuron.log", "caller.log"):
            for log in sorted(self.root.rglob(name)):
                tail = log.read_text(errors="replace").splitlines()[-20:]
                print(f"-- {log}", *tail, sep="\n", file=sys.stderr)


def check(project: Project) -> None:
    report, calls = project.run()
    expect(report["held"] and len(report["assertions"]) == 1, "the verdict passes", report)
    rows = {row["name"]: row for row in report["metagraph"]}
    better, worse = (rows[name]["incentive"] for name in MINERS)
    expect(better > worse > 0, f"the better miner earns more: {better} > {worse} > 0", rows)
    for validator in VALIDATORS:
        log = project.ganglion("testnet", "logs", validator, "--neuron", "--lines", "1000")
        read = (
            f"uid {rows[name]['uid']} committed 'route/1 {how}'" for name, how in MINERS.items()
        )
        expect(all(one in log for one in read), f"{validator} read both commitments", log)
    served = [{"status": 200, "order": [0, 2, 1]}] * len(MINERS)
    expect(calls["validator"] == served, "the axons serve a validator", calls)
    refused = [{"status": 403, "order": None}] * len(MINERS)
    expect(calls["outsider"] == refused, "the axons refuse a wallet outside the metagraph", calls)
    written = list(project.home.iterdir())
    expect(not written, "nothing was written to the home directory", written)


def main() -> None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"FAILED: no end after {SECONDS_MAX} s"))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    signal.alarm(SECONDS_MAX)
    with contextlib.ExitStack() as stack:
        root = stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        project = Project(Path(sys.argv[1]).resolve(), Path(root), stack)
        try:
            check(project)
        except BaseException:
            project.show_logs()
            raise


if __name__ == "__main__":
    main()
