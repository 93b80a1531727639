"""Runs the forecasting subnet, kills and restarts a validator, and checks the outcome.

The exit code is 0 only if the better forecaster is paid more, every answer that was pending at the
kill is settled after the restart, and no validator reports a failure of its scorer. The node
binary is $GANGLION, or `ganglion` on PATH.
"""

import argparse
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from ganglion_sdk import AnswerStore, GanglionError, StoredAnswer, Testnet
from ganglion_sdk.testnet import find_binary

VICTIM, WITNESS = "validator-1", "validator-2"
BETTER, WORSE = "seasonal", "last"
KILL_AFTER_EPOCH = 4
LEAST_EPOCHS, MOST_EPOCHS = 9, 20
LEAST_PAY_RATIO = 1.2
TIMEOUT_SECONDS = 120

Answers = dict[tuple[int, int, int], StoredAnswer]


def progress(message: str) -> None:
    print(message, file=sys.stderr, flush=True)


def control(net: Testnet, *words: str) -> None:
    command = [find_binary(), "testnet", *words, VICTIM, f"--dir={net.dir}"]
    subprocess.run(command, check=True, stdout=sys.stderr, timeout=TIMEOUT_SECONDS)


def wait_for_epoch(net: Testnet, epoch: int) -> None:
    net.wait_for_epoch(epoch)
    shares = ", ".join(f"{name} {share:.2f}" for name, share in net.incentives().items())
    progress(f"epoch {epoch}: incentive {shares}")


def stored_answers(net: Testnet) -> Answers:
    """Reads a copy of the stopped validator's store, so that it has to recover the file itself."""
    with tempfile.TemporaryDirectory() as copy:
        shutil.copytree(net.dir / "nodes" / VICTIM / "worker", copy, dirs_exist_ok=True)
        with closing(AnswerStore(copy)) as store:
            return {(one.uid, one.epoch, one.task): one for one in store}


def has_weighed(net: Testnet, since: int) -> bool:
    """Returns whether the restarted validator has finished a faultless round since that epoch."""
    return any(
        report["epoch"] >= since and report["finished"] and not report["problems"]
        for report in net.client(VICTIM).rounds(MOST_EPOCHS)["rounds"]
    )


def restart_problems(before: Answers, after: Answers) -> Iterator[str]:
    pending = [key for key, one in before.items() if one.settled is None]
    settled = [key for key in pending if key in after and after[key].settled is not None]
    print(f"{VICTIM}: {len(pending)} answers pending at the kill, {len(settled)} settled after it")
    if not pending or settled != pending:
        yield f"{len(settled)} of {len(pending)} pending answers were settled after the restart"
    if any(after.get(key) != one for key, one in before.items() if one.settled is not None):
        yield "a score from before the kill was lost or changed"


def pay_problems(net: Testnet, last: int) -> Iterator[str]:
    client, paid = net.client(), Counter[str]()
    for epoch in range(1, last + 1):
        rows = client.get(f"/v1/epochs/{epoch}")["rows"]
        paid.update({row["hotkey"]: int(row["paid_rao"]) for row in rows})
    better, worse = (paid[net.hotkeys[name]] / 1e9 for name in (BETTER, WORSE))
    print(f"paid in {last} epochs: {BETTER} {better:.3f}, {WORSE} {worse:.3f}")
    if not better > LEAST_PAY_RATIO * worse > 0:
        yield f"{BETTER} must earn {LEAST_PAY_RATIO} times as much as {WORSE}, and both something"


def scorer_problems(net: Testnet) -> Iterator[str]:
    for name in (VICTIM, WITNESS):
        for report in net.client(name).rounds(MOST_EPOCHS)["rounds"]:
            for problem in report["problems"]:
                if problem["cause"] == "scorer_failed":
                    yield f"{name}, epoch {report['epoch']}: {problem['message']}"


def check(keep: Path | None) -> list[str]:
    file = Path(__file__).with_name("testnet.toml")
    progress(f"starting {file}")
    with Testnet(file, dir=keep, timeout=TIMEOUT_SECONDS) as net:
        for epoch in range(1, KILL_AFTER_EPOCH + 1):
            wait_for_epoch(net, epoch)
        control(net, "stop", "--kill")
        before = stored_answers(net)
        control(net, "start")
        due = max((one.due for one in before.values()), default=0)
        for epoch in range(KILL_AFTER_EPOCH + 1, MOST_EPOCHS + 1):
            wait_for_epoch(net, epoch)
            if epoch >= LEAST_EPOCHS and has_weighed(net, due):
                break
        problems = [*pay_problems(net, epoch), *scorer_problems(net)]
        control(net, "stop")
        return [*problems, *restart_problems(before, stored_answers(net))]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--dir", type=Path, help="keep the nodes' data and logs in this directory")
    try:
        problems = check(parser.parse_args().dir)
    except (GanglionError, OSError, subprocess.SubprocessError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    for problem in problems:
        print(f"failed: {problem}")
    if not problems:
        print("passed: the better forecaster earns more, and the restart lost no answer")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
