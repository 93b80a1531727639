"""The ledger's cross-marking rule (docs/spec/marking.md, section 4) in floats.

All epochs are computed at once: the first axis of an array is the epoch. Every validator is
active in every epoch, and no epoch is skipped for lack of sheets.
"""

from dataclasses import dataclass
from typing import Any, Literal

import numpy as np
from numpy.typing import NDArray

Array = NDArray[Any]
Offset = Literal["line", "none", "capped", "selection"]

TOP = 250  # A score of 1.
OFFSET_CAP = 25
NEW_PAIR = 8.0
COMPLETION_MEMORY = 64
LEAST_COVERAGE = 0.8
UNKNOWN = np.inf  # Ranks above every known value.
LAST = np.int16(4 * TOP)  # Sorts after every difference of scores.


@dataclass(frozen=True)
class Rule:
    """The parameters, and switches for the variants that the study compares."""

    tolerance: float = 0.0  # A simulation replaces 0 by the one recommended for its scorer.
    slack: float = 0.25
    least_agreement: float = 0.1
    warm_up: int = 64
    authors: int = 2
    memory: int = 16
    trim: bool = True
    # What is subtracted from differences: each line's median, nothing, that median limited to
    # OFFSET_CAP, or the median of all tasks that the marker selected from the author.
    offset: Offset = "capped"
    # The share of the partners' stake that must reach a validator's value.
    quorum: float = 0.5


@dataclass(frozen=True)
class Marks:
    """Selected tasks, indexed by epoch, marker and mark; scores have the miner as a fourth axis.

    With n authors, marks k and k + n have the same author.
    """

    author: Array
    due: Array  # Both revealed, and the author's line is not missing.
    cells: Array
    mark: Array
    line: Array
    next_line: Array


@dataclass(frozen=True)
class Outcome:
    factor: Array  # By epoch and validator.
    standard: Array  # Of agreement, by epoch, before `least_agreement` is applied.
    suspended: Array


def upper_median(values: Array, cells: Array) -> Array:
    ordered = np.sort(np.where(cells, values, LAST), axis=-1)
    return np.take_along_axis(ordered, cells.sum(-1, keepdims=True) // 2, -1)


def selection_median(values: Array, cells: Array, authors: int) -> Array:
    medians = np.empty_like(values[..., :1])
    for slot in range(authors):
        own = np.s_[:, :, slot::authors]
        flat = (*values.shape[:2], 1, -1)
        medians[own] = upper_median(values[own].reshape(flat), cells[own].reshape(flat))
    return medians


def offset(differences: Array, cells: Array, rule: Rule) -> Array:
    if rule.offset == "none":
        return np.zeros(1, np.int16)
    if rule.offset == "selection":
        return selection_median(differences, cells, rule.authors)
    median = upper_median(differences, cells)
    return median.clip(-OFFSET_CAP, OFFSET_CAP) if rule.offset == "capped" else median


def distance(differences: Array, cells: Array, rule: Rule) -> Array:
    terms = np.abs(differences - offset(differences, cells, rule)) * cells
    miners = terms.shape[-1]
    if rule.trim and miners >= 8:
        largest = np.sort(terms, axis=-1)[..., : -1 - miners // 8 : -1]
        dropped = np.arange(miners // 8) < cells.sum(-1, keepdims=True) // 8
        return np.asarray(terms.sum(-1) - (largest * dropped).sum(-1))
    return np.asarray(terms.sum(-1))


def by_pair(marks: Marks, values: Array) -> Array:
    """Adds up one value per mark, by epoch, author and marker."""
    epochs, size, _ = marks.author.shape
    epoch, marker = np.arange(epochs)[:, None, None], np.arange(size)[:, None]
    pair = (epoch * size + marks.author) * size + marker
    sums = np.bincount(pair.ravel(), values.ravel(), epochs * size * size)
    return sums.astype(np.float32).reshape(epochs, size, size)


def pair_values(marks: Marks, payments: Array, rule: Rule) -> tuple[Array, Array]:
    """Returns agreement and coverage by epoch, author and marker. `payments` adds up to 1."""
    added = (
        marks.due,
        np.minimum(1, 1.5 * (marks.cells @ payments)),
        distance(marks.line - marks.mark, marks.cells, rule),
        distance(marks.next_line - marks.mark, marks.cells, rule),
    )
    sums = np.stack([by_pair(marks, values) for values in added], axis=1)
    compared = sums[:, 0] > 0
    kept = np.where(compared, np.float32(1 - 1 / rule.memory), np.float32(1))
    running = np.array([NEW_PAIR, NEW_PAIR, 0, 0], np.float32)[:, None, None]
    for epoch in range(len(sums)):
        sums[epoch] += running * kept[epoch]
        running = sums[epoch]
    due, done, miss, chance = sums.swapaxes(0, 1)
    agreement = np.maximum(0, 1 - miss / np.maximum(chance, 1e-20))
    exists = np.logical_or.accumulate(compared)
    return np.where(miss + chance > 0, agreement, UNKNOWN), np.where(exists, done / due, UNKNOWN)


def reached(values: Array, stake: Array, quorum: float = 0.5) -> Array:
    """Returns the highest value on the last axis that `quorum` of the stake reaches."""
    order = np.argsort(-values, axis=-1)
    held = np.take_along_axis(np.broadcast_to(stake, values.shape), order, -1).cumsum(-1)
    rank = (held < held[..., -1:] * (quorum - 1e-9)).sum(-1, keepdims=True)
    return np.take_along_axis(values, np.take_along_axis(order, rank, -1), -1)[..., 0]


def sides(pairs: Array, stake: Array, quorum: float) -> tuple[Array, Array]:
    """Returns each validator's value as author and as marker."""
    partners = stake * (1 - np.eye(len(stake)))
    return reached(pairs, partners, quorum), reached(pairs.swapaxes(1, 2), partners, quorum)


def completion(shares: Array) -> Array:
    averages, average = np.empty(shares.shape), np.ones(shares.shape[1])
    for epoch, share in enumerate(shares):
        average = average + (share - average) / COMPLETION_MEMORY
        averages[epoch] = average
    return averages


def standard_of(standing: Array, stake: Array) -> Array:
    return reached(np.where(standing == UNKNOWN, 0, standing), stake)


def measure_factor(standing: Array, standard: Array, allowance: float) -> Array:
    shortfall = 1 - standing / standard[:, None]
    return np.asarray(np.clip(2 - shortfall / allowance, 0, 1))


def assess(agreement: Array, coverage: Array, lines: Array, stake: Array, rule: Rule) -> Outcome:
    """`lines` is the share of its lines that each validator revealed. `stake` adds up to 1."""
    agrees = np.minimum(*sides(agreement, stake, rule.quorum))
    as_author, as_marker = sides(coverage, stake, rule.quorum)
    covers = np.minimum(np.minimum(as_author, 1) * completion(lines), as_marker)
    standard = standard_of(agrees, stake)
    factor = np.minimum(
        measure_factor(agrees, np.maximum(standard, rule.least_agreement), rule.tolerance),
        measure_factor(covers, np.maximum(standard_of(covers, stake), LEAST_COVERAGE), rule.slack),
    )
    suspended = (factor == 0) @ stake >= 0.5 - 1e-9
    factor[suspended] = 1
    factor[:, stake >= 1 / 3] = 1
    factor[: rule.warm_up] = 1
    return Outcome(factor, standard, suspended)
