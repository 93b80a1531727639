#!/usr/bin/env python3
"""Changes a subnet's answer format on real processes, and checks what the outdated miner learns.

With a second binary, a validator of that release takes part too, and must charge no fault points.

Usage: scores.py PATH-OF-ganglion [PATH-OF-AN-OLDER-ganglion]
"""

import contextlib
import sys
from functools import partial
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness import REPOSITORY
from tests.harness.api import Api, free_port
from tests.harness.checks import CommandError, expect, expect_equal, until
from tests.harness.processes import Cli, environment
from tests.harness.script import binary_argument, workspace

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


eventually = partial(until, seconds=120, pause=0.2, retry=(CommandError,))


class Participant(Cli):
    """A node with its keys, in a home that all nodes share."""

    def __init__(self, binary: Path, home: Path, name: str) -> None:
        super().__init__(binary, "--home", home, cwd=home, env=environment())
        self.home, self.name, self.log = home, name, home / f"{name}.log"

    def show(self, *words: str) -> str:
        return self.call(*words, "--node", self.name)

    def status(self) -> Any:
        return self.json("status", "--node", self.name)

    def entry(self, *role: str) -> str:
        for kind in ("hotkey", "coldkey"):
            self.call("keys", "new", "--role", kind, "--name", self.name + kind, "--no-password")
        keys = ["--hotkey", f"{self.name}hotkey", "--coldkey", f"{self.name}coldkey"]
        return self.call("subnet", "entry", *keys, "--role", *role)

    def start(self, stack: contextlib.ExitStack, *flags: str) -> None:
        self.api = Api(free_port())
        self.show(
            *("init", "--hotkey", f"{self.name}hotkey", "--manifest", "subnet.toml", *flags),
            *("--listen", "/ip4/127.0.0.1/tcp/0", "--api", self.api.address),
            *("--worker-command", f"{sys.executable} {self.home}/worker.py {self.name}"),
        )
        env = environment(PYTHONPATH=REPOSITORY / "sdk/python")
        stack.enter_context(self.spawn(self.log, "run", "--node", self.name, env=env, cwd=None))
        eventually(f"{self.name} listens", lambda: self.status()["listen"])

    def is_warned(self) -> bool:
        return any(notice["code"] == "scored_zero" for notice in self.status()["notices"])


def check(validator: Participant, current: Participant, outdated: Participant) -> None:
    eventually("the outdated miner reads the reason", lambda: REASON in outdated.show("rounds"))
    running = outdated.status()["epoch"] + 1
    expect(f"it took until epoch {running}", running <= UPGRADE_EPOCH + 3)
    eventually("it has the notice", outdated.is_warned)
    status, rounds = outdated.show("status"), outdated.show("rounds")
    print(status, rounds, validator.show("rounds"), sep="\n")
    expect("status shows the score and the reason", "0.000 in epoch" in status and REASON in status)
    expect("the validator sees the reason", REASON in validator.show("rounds"))
    expect("the other miner reads no reason", REASON not in current.show("rounds"))
    eventually("the other miner sees its score", lambda: "1.000 in epoch" in current.show("status"))
    expect("the other miner has no notice", not current.is_warned())
    eventually("the worker gets the reason", lambda: "feedback:" in outdated.log.read_text())
    shown = status + rounds + outdated.log.read_text() + validator.log.read_text()
    expect("the reason stays short text", "\x1b" not in shown and "x" * 300 not in shown)
    eventually("the notice ends with the repair", lambda: not outdated.is_warned())


def main(binary: Path, older: str | None = None) -> None:
    with workspace() as (home, stack):
        (home / "worker.py").write_text(WORKER)
        validator, *others = (
            Participant(binary, home, name) for name in ("v", "current", "outdated")
        )
        entries = [validator.entry("validator", "--stake", "1000")]
        entries += [miner.entry("miner") for miner in others]
        if older:
            others.append(Participant(Path(older).resolve(), home, "older"))
            entries.append(others[-1].entry("validator", "--stake", "400"))
        (home / "entries.toml").write_text("\n".join(entries))
        # An older node may not know the rules that a newer one writes.
        (others[-1] if older else validator).call(
            *("subnet", "new", "--name", "scores", "--out", "subnet.toml", "--task", "demo"),
            *("--participants", "entries.toml", "--batch-size", "4", "--genesis-in", "10s"),
        )
        validator.start(stack)
        for node in others:
            node.start(stack, "--bootnode", validator.status()["listen"][0])
        check(validator, *others[:2])
        for node in (validator, *others):
            faults = node.api.metric("ganglion_p2p_faults_total")
            expect_equal(f"{node.name} has charged nobody", faults, 0)


if __name__ == "__main__":
    main(binary_argument(__doc__), *sys.argv[2:])
