"""Changes a subnet's answer format on real processes, and checks what the outdated miner learns.

A validator of the newest release can take part too, and must charge no fault points.
"""

import sys
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.checks import CommandError, expect, expect_equal, until
from tests.harness.processes import environment
from tests.harness.release import find_release
from tests.lifecycle.operators import Operator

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


def is_warned(one: Operator) -> bool:
    return any(notice["code"] == "scored_zero" for notice in one.json("status")["notices"])


def check(validator: Operator, current: Operator, outdated: Operator) -> None:
    eventually("the outdated miner reads the reason", lambda: REASON in outdated.call("rounds"))
    running = outdated.json("status")["epoch"] + 1
    expect(f"it took until epoch {running}", running <= UPGRADE_EPOCH + 3)
    eventually("it has the notice", lambda: is_warned(outdated))
    status, rounds = outdated.call("status"), outdated.call("rounds")
    print(status, rounds, validator.call("rounds"), sep="\n")
    expect("status shows the score and the reason", "0.000 in epoch" in status and REASON in status)
    expect("the validator sees the reason", REASON in validator.call("rounds"))
    expect("the other miner reads no reason", REASON not in current.call("rounds"))
    eventually("the other miner sees its score", lambda: "1.000 in epoch" in current.call("status"))
    expect("the other miner has no notice", not is_warned(current))
    eventually("the worker gets the reason", lambda: "feedback:" in outdated.node.log.read_text())
    shown = status + rounds + outdated.node.log.read_text() + validator.node.log.read_text()
    expect("the reason stays short text", "\x1b" not in shown and "x" * 300 not in shown)
    eventually("the notice ends with the repair", lambda: not is_warned(outdated))


@pytest.mark.parametrize(
    "is_mixed", [False, pytest.param(True, marks=pytest.mark.extra)], ids=["current", "mixed"]
)
def test_an_outdated_miner_learns_why(
    is_mixed: bool, binary: Path, root: Path, stack: ExitStack
) -> None:
    older = find_release(binary) if is_mixed else None
    (root / "worker.py").write_text(WORKER)
    validator, *others = (Operator(binary, root, name) for name in ("v", "current", "outdated"))
    entries = [one.entry(is_validator=one is validator) for one in (validator, *others)]
    if older:
        others.append(Operator(older, root, "older"))
        entries.append(others[-1].entry(is_validator=True, stake=400))
    flags = ["--name", "scores", "--task", "demo", "--batch-size", "4", "--genesis-in", "10s"]
    flags += ["--rules", "1"]
    # An older node may not know the fields that a newer one writes.
    manifest = (others[-1] if older else validator).found("\n".join(entries), *flags)
    for one in (validator, *others):
        worker = f"{sys.executable} {root}/worker.py {one.node.name}"
        one.init(manifest, validator, "--worker-command", worker)
        stack.callback(one.stop)
        one.start("run", env=environment(PYTHONPATH=REPOSITORY / "sdk/python"))
        one.node.wait_until_listening()
    check(validator, *others[:2])
    for one in (validator, *others):
        faults = one.node.metric("ganglion_p2p_faults_total")
        expect_equal(f"{one.node.name} has charged nobody", faults, 0)
