"""Runs an example competition until all trials are decided, and checks the outcome.

The exit code is 0 only if each submission ends as EXAMPLE_DIR/testnet.toml expects, only the leader
was ever paid, the miners' nodes are offline, a host answers with the leading submission, and its
bytes can be downloaded. EXAMPLE_DIR/check.py may add checks of the scores.
The node binary is $GANGLION, or `ganglion` on PATH.
"""

import argparse
import json
import runpy
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import tomllib

from ganglion_sdk import ApiError, Client, GanglionError, Testnet
from ganglion_sdk.testnet import find_binary

EPOCHS_MAX = 100
REQUEST_SECONDS = 120


@dataclass
class Entry:
    """A miner of the testnet file."""

    name: str
    hotkey: str
    submission: Path
    expect: str


def progress(message: str) -> None:
    print(message, file=sys.stderr, flush=True)


def wait_for_verdicts(net: Testnet, entries: list[Entry]) -> dict[str, Any]:
    """Returns the leaderboard once every submission is decided, or after the last epoch."""
    names = {entry.hotkey: entry.name for entry in entries}
    board: dict[str, Any] = {"epoch": 0, "decided": []}
    while board["epoch"] < EPOCHS_MAX and len(board["decided"]) < len(entries):
        net.wait_for_epoch(board["epoch"] + 1)
        board = net.client().competition()
        leader = names[board["leader"]["hotkey"]] if board["leader"] else "none"
        trials = ", ".join(names[row["hotkey"]] for row in board["challengers"]) or "none"
        progress(f"epoch {board['epoch']}: leader {leader}; on trial: {trials}")
    return board


def outcome_problems(client: Client, board: dict[str, Any], entries: list[Entry]) -> Iterator[str]:
    """Prints each submission's verdict and pay, and yields what is wrong with them."""
    verdicts = {row["hotkey"]: row for row in board["decided"]}
    leaders = [row for row in [board["leader"], *board["former_leaders"]] if row]
    end = board["epoch"] + 1
    led = {row["hotkey"]: list(range(row["since"], row["until"] or end)) for row in leaders}
    results = {epoch: client.get(f"/v1/epochs/{epoch}")["rows"] for epoch in range(1, end)}
    print(f"{'miner':<10} {'status':<10} {'lead':>7}  epochs with pay")
    for entry in entries:
        verdict = verdicts.get(entry.hotkey, {"status": "undecided", "lead_ppm": 0})
        status, lead = verdict["status"], verdict["lead_ppm"] / 1e6
        paid = [
            epoch
            for epoch, rows in results.items()
            if any(row["hotkey"] == entry.hotkey and int(row["paid_rao"]) for row in rows)
        ]
        print(f"{entry.name:<10} {status:<10} {lead:>+7.1%}  {paid or 'none'}")
        if status != entry.expect:
            yield f"{entry.name} is {status}, not {entry.expect}"
        if paid != led.get(entry.hotkey, []) or bool(paid) == (entry.expect == "lost"):
            yield f"{entry.name} was paid in the epochs {paid}, and led in {led.get(entry.hotkey)}"


def offline_problems(net: Testnet, entries: list[Entry]) -> Iterator[str]:
    for entry in entries:
        try:
            net.client(entry.name).status()
        except ApiError:
            continue
        yield f"the node of {entry.name} is still running"


def answer_problems(client: Client, example: Path, winner: Entry, former: Entry) -> Iterator[str]:
    """Compares the host's answer with those that the two submissions give in this process."""
    task = json.loads((example / "sample.json").read_bytes())
    load = runpy.run_path(str(example / "runner.py"))["load"]
    loaded = [load(entry.submission) for entry in (winner, former)]
    wanted, other = (one().act(task) if hasattr(one, "act") else one(task) for one in loaded)
    if wanted == other:
        yield f"sample.json does not tell {winner.name} from {former.name}"
    answer = client.submit(task, timeout=REQUEST_SECONDS).answers[0]
    if answer.output != wanted:
        yield f"the host answered {answer.output}, but {winner.name} answers {wanted}"
    if answer.submission != client.competition()["leader"]["commitment"]:
        yield f"the host's receipt names the submission {answer.submission}, not the leader's"


def contents(path: Path) -> dict[Path, bytes]:
    files = [path, *path.rglob("*")] if path.is_dir() else [path]
    return {file.relative_to(path): file.read_bytes() for file in files if file.is_file()}


def download_problems(net: Testnet, observer: str, winner: Entry) -> Iterator[str]:
    with tempfile.TemporaryDirectory() as scratch:
        out = Path(scratch, f"leader{winner.submission.suffix}")
        node = [f"--home={net.dir}", f"--node={observer}"]
        command = [find_binary(), "submission", "download", f"--output={out}", *node]
        subprocess.run(command, check=True, stdout=sys.stderr, timeout=REQUEST_SECONDS)
        if contents(out) != contents(winner.submission):
            yield f"the downloaded submission differs from {winner.submission}"


def score_problems(net: Testnet, example: Path, entries: list[Entry]) -> Iterator[str]:
    if (example / "check.py").exists():
        rows = {row["hotkey"]: row for row in net.client().competition()["decided"]}
        scores = {entry.name: rows[entry.hotkey]["scores"] for entry in entries}
        yield from runpy.run_path(str(example / "check.py"))["problems"](scores)


def check(example: Path, keep: Path | None) -> list[str]:
    file = example / "testnet.toml"
    nodes = tomllib.loads(file.read_text(encoding="utf-8"))["node"]
    progress(f"starting {file}")
    with Testnet(file, dir=keep) as net:
        entries = [
            Entry(row["name"], net.hotkeys[row["name"]], example / row["submission"], row["expect"])
            for row in nodes
            if "submission" in row
        ]
        expected = {entry.expect: entry for entry in entries}
        winner, former = expected["leading"], expected["replaced"]
        observer = next(row for row in nodes if row["role"] == "observer")
        board, client = wait_for_verdicts(net, entries), net.client()
        problems = [*outcome_problems(client, board, entries), *offline_problems(net, entries)]
        if problems:
            return problems
        problems += score_problems(net, example, entries)
        problems += download_problems(net, observer["name"], winner)
        if observer.get("host_leader"):
            problems += answer_problems(net.client(observer["name"]), example, winner, former)
        return problems


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("example", type=Path, metavar="EXAMPLE_DIR")
    parser.add_argument("--dir", type=Path, help="keep the nodes' data and logs in this directory")
    args = parser.parse_args()
    try:
        problems = check(args.example.absolute(), args.dir)
    except (GanglionError, OSError, subprocess.SubprocessError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    for problem in problems:
        print(f"failed: {problem}")
    if not problems:
        print("passed: the better submission leads and can be downloaded")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
