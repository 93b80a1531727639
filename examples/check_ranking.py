"""Checks that an example subnet pays its miners in the order of their measured quality.

Runs EXAMPLE_DIR/testnet.toml for 8 epochs, then EXAMPLE_DIR/measure.py. The exit code is 0 only
if both rank the miners alike and every answer was scored. The node binary is $GANGLION, or
`ganglion` on PATH.
"""

import argparse
import json
import subprocess
import sys
from dataclasses import dataclass, field
from itertools import permutations
from pathlib import Path
from typing import Any

from ganglion_sdk import ApiError, Testnet, TestnetError

EPOCHS = 8


@dataclass
class Run:
    """What the testnet showed. The dictionaries are keyed by miner name."""

    incentive: dict[str, float]
    asked: int = 0
    answered: dict[str, int] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)

    def add_validator(self, name: str, rounds: list[Any], hotkeys: dict[str, str]) -> None:
        """Counts the answers in one validator's `GET /v1/rounds` and notes every loss."""
        by_epoch = {report["epoch"]: report for report in rounds}
        for epoch in range(1, EPOCHS + 1):
            where = f"{name}, epoch {epoch}"
            report = by_epoch.get(epoch, {"summary": "no round"})
            scoring = report.get("validator")
            if not scoring or scoring["void"] or scoring["scored_tasks"] < scoring["tasks"]:
                self.problems.append(f"{where}: not all tasks were scored: {report['summary']}")
                continue
            self.asked += scoring["tasks"]
            rows = {row["hotkey"]: row for row in scoring["miners"]}
            for miner in self.incentive:
                row = rows.get(hotkeys[miner], {"answered": 0, "problem": "not in the round"})
                self.answered[miner] = self.answered.get(miner, 0) + row["answered"]
                if row["answered"] != scoring["tasks"]:
                    count = f"{row['answered']} of {scoring['tasks']}"
                    self.problems.append(f"{where}: {miner} answered {count}: {row['problem']}")


def progress(message: str) -> None:
    print(message, file=sys.stderr, flush=True)


def run_testnet(file: Path, keep: Path | None) -> Run:
    progress(f"starting {file}; the first run downloads the model")
    with Testnet(file, dir=keep) as testnet:
        for epoch in range(1, EPOCHS + 1):
            testnet.wait_for_epoch(epoch)
            progress(f"epoch {epoch} of {EPOCHS} is certified")
        run = Run(testnet.incentives())
        rows = testnet.client().metagraph()["rows"]
        validators = {row["hotkey"] for row in rows if row["role"] == "validator"}
        for name, hotkey in testnet.hotkeys.items():
            if hotkey in validators:
                rounds = testnet.client(name).rounds(limit=2 * EPOCHS)["rounds"]
                run.add_validator(name, rounds, testnet.hotkeys)
    return run


def measure(script: Path) -> dict[str, float]:
    progress(f"running {script}")
    output = subprocess.check_output([sys.executable, script, "--json"])
    return {name: float(value) for name, value in json.loads(output).items()}


def ranking_problems(quality: dict[str, float], incentive: dict[str, float]) -> list[str]:
    if quality.keys() != incentive.keys():
        return [f"measure.py has the miners {sorted(quality)}, the testnet {sorted(incentive)}"]
    return [
        f"{better} measures better than {worse}, but its incentive is not higher"
        for better, worse in permutations(quality, 2)
        if quality[better] > quality[worse] and incentive[better] <= incentive[worse]
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("example", type=Path, metavar="EXAMPLE_DIR")
    parser.add_argument("--dir", type=Path, help="keep the nodes' data and logs in this directory")
    args = parser.parse_args()
    testnet_file, script = args.example / "testnet.toml", args.example / "measure.py"
    if not (testnet_file.is_file() and script.is_file()):
        parser.error(f"{args.example} must contain testnet.toml and measure.py")
    try:
        run = run_testnet(testnet_file, args.dir)
        quality = measure(script)
    except (ApiError, TestnetError, subprocess.CalledProcessError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1

    print(f"{'miner':<12} {'measured':>8} {'incentive':>10} {'answers':>12}")
    for name, incentive in sorted(run.incentive.items(), key=lambda item: -item[1]):
        measured = f"{quality[name]:.1%}" if name in quality else "-"
        answers = f"{run.answered.get(name, 0)} of {run.asked}"
        print(f"{name:<12} {measured:>8} {incentive:>10.1%} {answers:>12}")
    problems = run.problems + ranking_problems(quality, run.incentive)
    for problem in problems:
        print(f"failed: {problem}")
    if not problems:
        print("passed: incentive ranks the miners as measured, and no answer was lost")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
