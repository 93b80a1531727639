"""Committees and behaviours for the study, and statistics of one run."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from .rounds import Simulation, Validator, smallest_quorum, tagged_miners
from .rule import Array, Rule
from .subnets import Subnet

HONEST = Validator()
VICTIM = Validator(loss=0.05, slow=True)
COPIER = Validator(invented_lines=1, invented_marks=1)
NARROW = replace(COPIER, guess="rounded", best_model_only=True)
RING = Validator(invented_lines=1, guess="drawn", ring=True)
CARTEL = Validator(frames=True)
CHEATS = {
    "copier": COPIER,
    "rounded": replace(COPIER, guess="rounded"),
    "guesser": Validator(invented_marks=1),
    "half": Validator(invented_lines=0.5),
    "vote": Validator(truth="vote"),
    "best": Validator(truth="best"),
    "ring": RING,
    "withholder": Validator(invented_lines=1, withholds_seed=True, works_every=4),
    "narrow": NARROW,
}
GROUP_STAKE = 0.3
# What a lazy validator can give up, from little to much.
SAVINGS: Sequence[Sequence[dict[str, Any]]] = (
    [{"paid_share": share} for share in (0.9, 0.8, 2 / 3, 0.6, 0.55, 0.5)],
    [{"marks_quorum_only": True}],
    [{"lines": share} for share in (0.95, 0.9, 0.85, 0.8)],
    [{"invented_lines": share, "invented_marks": share} for share in (0.05, 0.1, 0.15, 0.2, 0.3)],
)


@dataclass(frozen=True)
class Count:
    """Honest validator-epochs with a factor below 1."""

    wrong: int = 0
    total: int = 0

    def __add__(self, other: "Count") -> "Count":
        return Count(self.wrong + other.wrong, self.total + other.total)

    def __str__(self) -> str:
        return f"{self.wrong}/{self.total}"


def penalised(factors: Array) -> Count:
    return Count(int((factors < 1).sum()), factors.size)


@dataclass(frozen=True)
class Trial:
    """One run, without its warm-up. The *subjects* are the validators under study."""

    subjects: Array
    victim: Array
    others: Array
    standard: float
    suspended: float
    forced: float  # The share of epochs in which the last validator had to score.

    @property
    def factor(self) -> float:
        return float(self.subjects.mean())


@dataclass(frozen=True)
class Setup:
    """Validator 0 is the victim, the subjects come last, and all others are honest."""

    seed: int
    epochs: int  # After the warm-up.
    rule: Rule
    size: int = 8
    lognormal: bool = False

    def varied(self, **rule: Any) -> "Setup":
        return replace(self, rule=replace(self.rule, **rule))

    def stakes(self, subjects: int, rng: np.random.Generator) -> Array:
        """A single subject has the median stake, and a group has GROUP_STAKE of all."""
        stake = rng.lognormal(size=self.size) if self.lognormal else np.ones(self.size)
        if subjects == 1:
            stake[-1] = np.median(stake)
        else:
            ratio = GROUP_STAKE / (1 - GROUP_STAKE)
            stake[-subjects:] *= ratio * stake[:-subjects].sum() / stake[-subjects:].sum()
        return stake

    def run(self, subnet: Subnet, subject: Validator = HONEST) -> Trial:
        rng = np.random.default_rng([self.seed, *subnet.label.encode()])
        warm_up = self.rule.warm_up
        count = round(GROUP_STAKE * self.size) if subject.ring or subject.frames else 1
        committee = [VICTIM, *[HONEST] * (self.size - 1 - count), *[subject] * count]
        stake = self.stakes(count, rng)
        result = Simulation(subnet, committee, stake, self.rule, warm_up + self.epochs, rng).run()
        factor = result.outcome.factor[warm_up:]
        return Trial(
            subjects=factor[:, -count:],
            victim=factor[:, 0],
            others=factor[:, 1:-count],
            standard=float(result.outcome.standard[warm_up:].mean()),
            suspended=float(result.outcome.suspended[warm_up:].mean()),
            forced=float(result.scored_own[warm_up:, -1].mean()),
        )

    def repeat(self, times: int, subnet: Subnet, subject: Validator = HONEST) -> list[Trial]:
        seeds = range(self.seed * times, (self.seed + 1) * times)
        return [replace(self, seed=seed).run(subnet, subject) for seed in seeds]


def wrong_penalties(trials: Sequence[Trial]) -> tuple[Count, Count]:
    """Returns the counts for ordinary honest validators and for the victim."""
    others = sum((penalised(trial.others) for trial in trials), Count())
    return others, sum((penalised(trial.victim) for trial in trials), Count())


def work(one: Validator, subnet: Subnet, size: int) -> float:
    """Returns the answers that a validator scores, as a share of an honest one's."""
    quorum = smallest_quorum(np.ones(size), 0).sum() / (size - 1)
    lines = subnet.batch * one.lines * (1 - one.invented_lines)
    marks = subnet.marks * (quorum if one.marks_quorum_only else 1) * (1 - one.invented_marks)
    return float(
        tagged_miners(one, subnet).mean() * (lines + marks) / (subnet.batch + subnet.marks)
    )


def laziest(setup: Setup, subnet: Subnet) -> Validator:
    """Takes each saving in turn as far as the mean factor stays at 0.99 or more."""
    found = HONEST
    for steps in SAVINGS:
        for step in steps:
            candidate = replace(found, **step)
            if setup.run(subnet, candidate).factor < 0.99:
                break
            found = candidate
    return found


def epochs_until(holds: Array, lasting: int = 1) -> float:
    """Returns the epochs before `holds` is first true `lasting` times in a row, or infinity."""
    starts = np.flatnonzero(np.lib.stride_tricks.sliding_window_view(holds, lasting).all(-1))
    return float(starts[0]) if len(starts) else np.inf
