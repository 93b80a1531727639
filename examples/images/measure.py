"""Measures each miner's accuracy on held-out seeds, without a node or the validator's scorer."""

import argparse
import json
from collections.abc import Callable
from pathlib import Path
from random import Random

import miner_first
import miner_histogram
import miner_resnet
import tomllib
from task import Question
from validator import make_task

from ganglion_sdk import Context

TASKS = 500


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", action="store_true", help="print JSON: accuracy by miner")
    args = parser.parse_args()
    testnet = tomllib.loads(Path(__file__).with_name("testnet.toml").read_text(encoding="utf-8"))
    ctx = Context(params=testnet["manifest"]["task"]["params"])
    # Validators derive their generators from a random 256-bit seed, so they do not draw these.
    questions = [make_task(Random(f"held-out {i}"), ctx) for i in range(TASKS)]
    miners: dict[str, Callable[[Question], int]] = {
        "resnet": miner_resnet.Encoder().best_match,
        "histogram": miner_histogram.answer,
        "first": miner_first.answer,
    }
    accuracy = {}
    for name, answer in miners.items():
        correct = sum(answer(question) == source for question, source in questions)
        accuracy[name] = correct / TASKS
        if not args.json:
            print(f"{name:<10} {accuracy[name]:6.1%}  {correct} of {TASKS}")
    if args.json:
        print(json.dumps(accuracy))


if __name__ == "__main__":
    main()
