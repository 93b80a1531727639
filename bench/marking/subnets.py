"""Subnets whose miners replay the scores that record.py recorded."""

import csv
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Literal

import numpy as np

from .rule import Array

Truth = Literal["scorer", "vote", "best"]

SCORE_POWER = 2


@dataclass(frozen=True, eq=False)
class Recording:
    """Scores and answers by task and model, with the best model first."""

    name: str
    scores: Array
    answers: Array

    @property
    def models(self) -> int:
        return int(self.scores.shape[1])


def load(path: Path) -> Recording:
    with path.open(encoding="utf-8", newline="") as file:
        rows = {(row["task"], row["model"]): row for row in csv.DictReader(file)}
    tasks, models = sorted({key[0] for key in rows}), sorted({key[1] for key in rows})
    if not rows or len(rows) != len(tasks) * len(models):
        raise ValueError("every task needs a row for every model")
    grid = [[rows[task, model] for model in models] for task in tasks]
    scores = np.array([[float(row["score"] or 0) for row in line] for line in grid])
    answers = np.array([[row["answer"] for row in line] for line in grid])
    order = np.argsort(-scores.mean(0), kind="stable")
    return Recording(path.stem, scores[:, order], answers[:, order])


@dataclass(frozen=True)
class Subnet:
    recording: Recording
    miners: int
    noise: float = 0.0  # The judge's standard deviation; 0 is the exact scorer.
    batch: int = 64

    @property
    def marks(self) -> int:
        return min(16, self.batch // 4)

    @property
    def tolerance(self) -> float:
        return 0.15 if self.noise else 0.01

    @property
    def label(self) -> str:
        batch = "" if self.batch == 64 else f" b{self.batch}"
        scorer = f"noise {self.noise}" if self.noise else "exact"
        return f"{self.recording.name}{batch} x{self.miners} {scorer}"

    @cached_property
    def model(self) -> Array:
        """Each miner's model: the best ones first, then copies of them in the same order."""
        return np.arange(self.miners) % self.recording.models

    @cached_property
    def payments(self) -> Array:
        weights = self.scores("scorer").mean(0) ** SCORE_POWER
        return np.asarray(weights / weights.sum())

    def on_scale(self, scores: Array) -> Array:
        """Maps 0 and 1 to 0.2 and 0.8 for a noisy judge."""
        return np.asarray(0.2 + 0.6 * scores if self.noise else scores, np.float32)

    def scores(self, truth: Truth) -> Array:
        """Returns scores by task and miner, without noise. The better model wins a tied vote."""
        if truth == "scorer":
            return self.on_scale(self.recording.scores[:, self.model])
        answers = self.recording.answers[:, self.model]
        equal = answers[:, :, None] == answers[:, None, :]
        trusted = equal.sum(-1).argmax(-1) if truth == "vote" else 0
        return self.on_scale(equal[np.arange(len(equal)), trusted])
