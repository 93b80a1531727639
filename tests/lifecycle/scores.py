#!/usr/bin/env python3
"""Changes a subnet's answer format on real processes, and checks what the outdated miner learns.

With a second binary, a validator of that release takes part too, and must charge no fault points.

Usage: scores.py PATH-OF-ganglion [PATH-OF-AN-OLDER-ganglion]
"""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

SDK = Path(__file__).resolve().parents[2] / "sdk/python"
WAIT_SECONDS = 120
LOCAL = urllib.request.build_opener(urllib.request.ProxyHandler({}))
UPGRADE_EPOCH, REPAIR_EPOCH = 3, 6
REASON = "<b>answers are lists now</b>"
WORKER = f"""
import sys
import ganglion_sdk as g

@g.make_task
def make_task(rng):
    return 1, 1

@g.score
def score(answer, secret, ctx):
    if ctx.epoch < {UPGRADE_EPOCH} or answer == [secret]:
        return 1
    return 0, "\\x1b[2J{REASON}" + "x" * 100_000

@g.miner
def answer(task, ctx):
    return [task] if sys.argv[1] == "current" or ctx.epoch >= {REPAIR_EPOCH} else task

@g.feedback
def feedback(report: g.Feedback):
    for row in report.latest_scores.scores if report.latest_scores else ():
        for reason in row.reasons:
            print("feedback:", reason.text, file=sys.stderr, flush=True)

g.serve()
"""


def expect(what: str, holds: object) -> None:
    if not holds:
        raise AssertionError(what)
    print(f"ok: {what}", flush=True)


def until(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(subprocess.CalledProcessError):
            if holds():
                return expect(what, True)
        time.sleep(0.2)
    raise TimeoutError(what)


class Node:
    """A node with its keys, in a home that all nodes share."""

    def __init__(self, binary: str, home: Path, name: str) -> None:
        self.home, self.name, self.log = home, name, home / f"{name}.log"
        self.command = [str(Path(binary).resolve()), "--home", str(home)]
        self.api = ""

    def call(self, *words: str) -> str:
        command = [*self.command, *words]
        return subprocess.check_output(command, cwd=self.home, text=True, stderr=subprocess.PIPE)

    def show(self, *words: str) -> str:
        return self.call(*words, "--node", self.name)

    def json(self, command: str) -> Any:
        return json.loads(self.show(command, "--json"))

    def entry(self, *role: str) -> str:
        for kind in ("hotkey", "coldkey"):
            self.call("keys", "new", "--role", kind, "--name", self.name + kind, "--no-password")
        keys = ["--hotkey", f"{self.name}hotkey", "--coldkey", f"{self.name}coldkey"]
        return self.call("subnet", "entry", *keys, "--role", *role)

    def start(self, stack: contextlib.ExitStack, *flags: str) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.api = f"127.0.0.1:{listener.getsockname()[1]}"
        self.show(
            *("init", "--hotkey", f"{self.name}hotkey", "--manifest", "subnet.toml", *flags),
            *("--listen", "/ip4/127.0.0.1/tcp/0", "--api", self.api),
            *("--worker-command", f"{sys.executable} {self.home}/worker.py {self.name}"),
        )
        log = stack.enter_context(self.log.open("w"))
        command = [*self.command, "run", "--node", self.name]
        environment = {**os.environ, "PYTHONPATH": str(SDK)}
        process = stack.enter_context(subprocess.Popen(command, stderr=log, env=environment))
        stack.callback(process.terminate)
        until(f"{self.name} listens", lambda: self.json("status")["listen"])

    def faults(self) -> float:
        with LOCAL.open(f"http://{self.api}/metrics", timeout=WAIT_SECONDS) as page:
            lines = page.read().decode().splitlines()
        counts = [line for line in lines if line.startswith("ganglion_p2p_faults_total")]
        expect(f"{self.name} counts faults", counts)
        return sum(float(line.split()[-1]) for line in counts)

    def is_warned(self) -> bool:
        return any(notice["code"] == "scored_zero" for notice in self.json("status")["notices"])


def check(validator: Node, current: Node, outdated: Node) -> None:
    until("the outdated miner reads the reason", lambda: REASON in outdated.show("rounds"))
    running = outdated.json("status")["epoch"] + 1
    expect(f"it took until epoch {running}", running <= UPGRADE_EPOCH + 3)
    until("it has the notice", outdated.is_warned)
    status, rounds = outdated.show("status"), outdated.show("rounds")
    print(status, rounds, validator.show("rounds"), sep="\n")
    expect("status shows the score and the reason", "0.000 in epoch" in status and REASON in status)
    expect("the validator sees the reason", REASON in validator.show("rounds"))
    expect("the other miner reads no reason", REASON not in current.show("rounds"))
    until("the other miner sees its score", lambda: "1.000 in epoch" in current.show("status"))
    expect("the other miner has no notice", not current.is_warned())
    until("the worker gets the reason", lambda: "feedback:" in outdated.log.read_text())
    shown = status + rounds + outdated.log.read_text() + validator.log.read_text()
    expect("the reason stays short text", "\x1b" not in shown and "x" * 300 not in shown)
    until("the notice ends with the repair", lambda: not outdated.is_warned())


def main(binary: str, older: str | None = None) -> None:
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (home / "worker.py").write_text(WORKER)
        validator, *others = (Node(binary, home, name) for name in ("v", "current", "outdated"))
        entries = [validator.entry("validator", "--stake", "1000")]
        entries += [miner.entry("miner") for miner in others]
        if older:
            others.append(Node(older, home, "older"))
            entries.append(others[-1].entry("validator", "--stake", "400"))
        (home / "entries.toml").write_text("\n".join(entries))
        # An older node may not know the rules that a newer one writes.
        (others[-1] if older else validator).call(
            *("subnet", "new", "--name", "scores", "--out", "subnet.toml", "--task", "demo"),
            *("--participants", "entries.toml", "--batch-size", "4", "--genesis-in", "10s"),
        )
        validator.start(stack)
        for node in others:
            node.start(stack, "--bootnode", validator.json("status")["listen"][0])
        check(validator, *others[:2])
        for node in (validator, *others):
            expect(f"{node.name} has charged nobody", node.faults() == 0)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])
