"""Simulates the sheets of honest and cheating validators, and applies the rule to them."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Literal

import numpy as np

from .rule import TOP, Array, Marks, Outcome, Rule, assess, pair_values
from .subnets import Subnet, Truth

MISSED_REVEALS = 0.01


@dataclass(frozen=True)
class Validator:
    """A behaviour. The defaults are honest."""

    loss: float = 0.02  # Of answer bundles and of seeds.
    slow: bool = False  # Finishes half of its lines and marks in every fifth epoch.
    noise: float = 1.0  # As a multiple of the subnet's.
    bias: float = 0.0
    confused: bool = False  # Every judge scores an eighth of the answers to its tasks at random.
    truth: Truth = "scorer"
    lines: float = 1.0  # The share that is not missing.
    invented_lines: float = 0.0
    invented_marks: float = 0.0
    guess: Literal["mean", "rounded", "drawn", "random"] = "mean"
    # Gives true tags only to the best-paid miners that have this share of the payments.
    paid_share: float = 1.0
    best_model_only: bool = False  # Gives true tags only to the miners of the best model.
    withholds_seed: bool = False
    marks_quorum_only: bool = False  # Marks only the authors in its `smallest_quorum`.
    # It deviates in the epochs of this range, except where the next two make it work.
    cheats: range = range(10**9)
    works_every: int = 0
    knows_markers: bool = False  # Scores its lines if a marker is in its `smallest_quorum`.
    ring: bool = False  # Reproduces the lines of other members as marks.
    frames: bool = False  # Gives validator 0 the worst pair values on both sides.


@dataclass(frozen=True)
class Result:
    outcome: Outcome
    scored_own: Array  # By epoch and validator: it had to score, because of who marks it.


def smallest_quorum(stake: Array, uid: int, quorum: float = 0.5) -> Array:
    """Returns a mask of the fewest partners that have `quorum` of the partners' stake."""
    return largest_holders(np.where(np.arange(len(stake)) == uid, 0, stake), quorum)


def largest_holders(amounts: Array, share: float) -> Array:
    order = np.argsort(-amounts, kind="stable")
    before = amounts[order].cumsum() - amounts[order]
    return np.isin(np.arange(len(amounts)), order[before < (share - 1e-9) * amounts.sum()])


def tagged_miners(one: Validator, subnet: Subnet) -> Array:
    if one.best_model_only:
        return np.asarray(subnet.model == 0)
    if one.paid_share < 1:
        return largest_holders(subnet.payments, one.paid_share)
    return np.ones(subnet.miners, bool)


class Simulation:
    """All epochs of one committee. Arrays are indexed by epoch, then by validator."""

    def __init__(
        self,
        subnet: Subnet,
        committee: Sequence[Validator],
        stake: Array,
        rule: Rule,
        epochs: int,
        rng: np.random.Generator,
    ) -> None:
        self.subnet, self.committee, self.rng = subnet, committee, rng
        self.stake = stake / stake.sum()
        size = len(committee)
        authors = min(rule.authors, size - 1, subnet.marks)
        tolerance = rule.tolerance or subnet.tolerance
        self.rule = replace(rule, authors=authors, tolerance=tolerance)
        self.epoch = np.arange(epochs)
        self.shape = (epochs, size)
        self.slot = np.arange(subnet.marks) % authors
        others = self.sample(size - 1, authors)[..., self.slot]
        self.author = (np.arange(size)[:, None] + 1 + others) % size
        self.index = self.sample(subnet.batch, subnet.marks)
        self.tasks = rng.integers(len(subnet.recording.scores), size=(*self.shape, subnet.batch))
        self.cheating = np.stack([self.cheats(one) for one in committee], axis=1)
        self.forced = np.stack([self.marked_by_quorum(uid) for uid in range(size)], axis=1)

    def sample(self, population: int, count: int) -> Array:
        return self.rng.random((*self.shape, population), np.float32).argsort(-1)[..., :count]

    def of_author(self, values: Array, *index: Array) -> Array:
        """Looks up, for each mark, its author's entry."""
        return np.asarray(values[(self.epoch[:, None, None], self.author, *index)])

    def having(self, flag: str) -> Array:
        return np.array([getattr(one, flag) for one in self.committee])

    def cheats(self, one: Validator) -> Array:
        during = (self.epoch >= one.cheats.start) & (self.epoch < one.cheats.stop)
        return during & (self.epoch % one.works_every > 0) if one.works_every else during

    def marked_by_quorum(self, uid: int) -> Array:
        if not self.committee[uid].knows_markers:
            return np.zeros(len(self.epoch), bool)
        markers = smallest_quorum(self.stake, uid, self.rule.quorum)
        return np.asarray((self.author[:, markers] == uid).any((1, 2)))

    def guesses(self, one: Validator, count: int) -> Array:
        subnet = self.subnet
        mean = subnet.recording.scores.mean(0)[subnet.model]
        if one.guess in ("mean", "rounded"):
            return subnet.on_scale(mean.round() if one.guess == "rounded" else mean)
        uniform = self.rng.random((count, subnet.miners))
        return subnet.on_scale(uniform < mean) if one.guess == "drawn" else uniform

    def score(self, one: Validator, tasks: Array, invented: Array) -> Array:
        """Returns bytes by epoch, task and miner. `invented` is the share in each epoch."""
        scores = self.subnet.scores(one.truth)[tasks]
        if self.subnet.noise and one.truth == "scorer":
            noise = self.rng.standard_normal(scores.shape, np.float32)
            scores += noise * (self.subnet.noise * one.noise) + one.bias
        if invented.any():
            guessed = self.rng.random(tasks.shape) < invented[:, None]
            scores[guessed] = self.guesses(one, int(guessed.sum()))
        return np.asarray((scores.clip(0, 1) * TOP + 0.5).astype(np.int16))

    def sheets(self) -> tuple[Array, Array]:
        """Returns everybody's lines and marks, as if nothing were lost."""
        selected, lines, marks = self.of_author(self.tasks, self.index), [], []
        for uid, one in enumerate(self.committee):
            cheating = self.cheating[:, uid]
            idle = cheating & ~self.forced[:, uid]
            lines.append(self.score(one, self.tasks[:, uid], idle * one.invented_lines))
            marks.append(self.score(one, selected[:, uid], cheating * one.invented_marks))
        return np.stack(lines, axis=1), np.stack(marks, axis=1)

    def confuse(self, scores: Array, where: Array) -> None:
        eighth = scores[..., : self.subnet.miners // 8]
        eighth[where] = TOP * self.rng.integers(2, size=eighth[where].shape)

    def received(self, *shape: int) -> Array:
        loss = self.having("loss").reshape(-1, *[1] * len(shape))
        return np.asarray(self.rng.random((*self.shape, *shape), np.float32) >= loss)

    def common_miners(self) -> Array:
        """Returns, for each mark, the miners with a score and a true tag in both sheets."""
        miners = self.subnet.miners
        tagged = np.stack([tagged_miners(one, self.subnet) for one in self.committee])
        tagged = tagged | ~self.cheating[..., None]
        in_mark = self.received(self.rule.authors, miners)[:, :, self.slot] & tagged[:, :, None]
        return np.asarray(in_mark & self.of_author(self.received(miners) & tagged))

    def given(self, pace: Array) -> Array:
        """Returns which marks are in their marker's sheet."""
        withheld = self.cheating & self.having("withholds_seed")
        given = self.received(self.rule.authors)[..., self.slot] & ~self.of_author(withheld)
        given &= np.arange(self.subnet.marks) < pace[..., None] * self.subnet.marks
        for uid in np.flatnonzero(self.having("marks_quorum_only")).tolist():
            given[:, uid] &= smallest_quorum(self.stake, uid, self.rule.quorum)[self.author[:, uid]]
        return np.asarray(given)

    def marks(self, revealed: Array, pace: Array, present: Array) -> Marks:
        lines, mark = self.sheets()
        confused = self.having("confused")
        self.confuse(lines, np.broadcast_to(confused, self.shape))
        self.confuse(mark, confused[self.author])
        length = self.of_author(present)
        line = self.of_author(lines, self.index)
        ring = self.having("ring")
        inside = ring[self.author] & ring[:, None]
        mark[inside] = line[inside]
        due = revealed[..., None] & self.of_author(revealed) & (self.index < length)
        cells = self.common_miners() & (due & self.given(pace))[..., None]
        next_line = self.of_author(lines, (self.index + 1) % length)
        return Marks(self.author, due, cells, mark, line, next_line)

    def run(self) -> Result:
        revealed = self.rng.random(self.shape) >= MISSED_REVEALS
        pace = np.where((self.epoch[:, None] % 5 == 4) & self.having("slow"), 0.5, 1)
        present = np.ceil(pace * self.having("lines") * self.subnet.batch).astype(int)
        marks = self.marks(revealed, pace, present)
        agreement, coverage = pair_values(marks, self.subnet.payments, self.rule)
        cartel = self.having("frames")
        for pairs in (agreement, coverage):
            pairs[:, 0, cartel] = pairs[:, cartel, 0] = 0
        lines = revealed * present / self.subnet.batch
        return Result(assess(agreement, coverage, lines, self.stake, self.rule), self.forced)
