"""Asks which of several WordNet nouns a definition describes."""

import csv
from functools import cache
from pathlib import Path
from random import Random

from task import MAX_CANDIDATES, TASK, Question

import ganglion_sdk


@cache
def load_nouns(split: str) -> list[tuple[str, str]]:
    """Returns the terms and definitions of the split "validator" or "held-out"."""
    with Path(__file__).with_name("nouns.tsv").open(encoding="utf-8") as file:
        rows = csv.DictReader(file, delimiter="\t")
        return [(row["term"], row["definition"]) for row in rows if row["split"] == split]


@ganglion_sdk.make_task
def make_task(rng: Random, ctx: ganglion_sdk.Context) -> tuple[Question, int]:
    count = ctx.params.get("candidates", 8)
    if not isinstance(count, int) or not 2 <= count <= MAX_CANDIDATES:
        raise ValueError(f"the param candidates must be an integer from 2 to {MAX_CANDIDATES}")
    nouns = rng.sample(load_nouns("validator"), count)
    correct = rng.randrange(count)
    return Question(nouns[correct][1], [term for term, _ in nouns]), correct


@ganglion_sdk.score
def score(answer: int, correct: int) -> float:
    return float(answer == correct)


if __name__ == "__main__":
    ganglion_sdk.serve(task=TASK)
