"""The study's tables. Each function yields the rows of one, as values by column."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, get_args

import numpy as np

from .rounds import Validator
from .rule import Offset
from .subnets import Recording, Subnet
from .trials import (
    CARTEL,
    CHEATS,
    COPIER,
    HONEST,
    NARROW,
    RING,
    Count,
    Setup,
    epochs_until,
    laziest,
    penalised,
    work,
    wrong_penalties,
)

Row = dict[str, str | int | float | Count]
Rows = Iterator[Row]

NOISES = (0.0, 0.1, 0.2)
COPIES = 32
VARIANTS: dict[str, dict[str, Any]] = {
    "unchanged": {},
    "no trimming": {"trim": False},
    "memory 1/8": {"memory": 8},
    "memory 1/32": {"memory": 32},
    "all authors": {"authors": 16},
    "slack 0.35": {"slack": 0.35},
    "tolerance 0.25": {"tolerance": 0.25},
}
LARGE_VARIANTS: dict[str, dict[str, Any]] = {
    "unchanged": {},
    "warm-up 256": {"warm_up": 256},
    "slack 0.35": {"slack": 0.35},
    "both": {"warm_up": 256, "slack": 0.35},
}


@dataclass(frozen=True)
class Study:
    setup: Setup
    digits: Recording
    text: Recording
    quiz: Recording

    def batches(self) -> list[tuple[Recording, int]]:
        return [(self.digits, 64), (self.text, 64), (self.quiz, 64), (self.quiz, 16)]

    def subnets(self, noises: Sequence[float] = NOISES, copies: bool = True) -> list[Subnet]:
        return [
            Subnet(recording, miners, noise, batch)
            for recording, batch in self.batches()
            for miners in ((recording.models, COPIES) if copies else (recording.models,))
            for noise in noises
        ]

    def small_digits(self, noise: float) -> Subnet:
        return Subnet(self.digits, self.digits.models, noise)

    def large(self, lognormal: bool = True) -> Setup:
        return replace(self.setup, size=64, lognormal=lognormal)


def cheats(study: Study) -> Rows:
    """Mean factor of each cheat, and of the victim under the cartel"""
    setup = study.setup
    for subnet in study.subnets():
        yield {
            "subnet": subnet.label,
            "standard": setup.run(subnet).standard,
            **{name: setup.run(subnet, cheat).factor for name, cheat in CHEATS.items()},
            "victim": float(setup.run(subnet, CARTEL).victim.mean()),
        }


def penalties(study: Study) -> Rows:
    """Honest validator-epochs with a factor below 1, in 5 runs without and 5 with the cartel"""
    for subnet in study.subnets():
        calm, framed = (study.setup.repeat(5, subnet, one) for one in (HONEST, CARTEL))
        yield {
            "subnet": subnet.label,
            "others": wrong_penalties(calm + framed)[0],
            "victim": wrong_penalties(calm)[1],
            "framed victim": wrong_penalties(framed)[1],
            "its mean": float(np.mean([trial.victim for trial in framed])),
        }


def miners(study: Study) -> Rows:
    """Penalised honest validator-epochs, victim included, by number of miners (best first)"""
    for recording, batch in study.batches():
        for noise in NOISES[1:]:
            row: Row = {"scores": recording.name, "batch": batch, "noise": noise}
            for count in (2, 3, 4, 8):
                trials = study.setup.repeat(5, Subnet(recording, count, noise, batch))
                row[str(count)] = sum(wrong_penalties(trials), Count())
            yield row


def pooled(setup: Setup, subnets: Sequence[Subnet], subject: Validator) -> float:
    return float(np.mean([setup.run(subnet, subject).factor for subnet in subnets]))


def offsets(study: Study) -> Rows:
    """What is subtracted from differences; means and sums over the subnets without copies"""
    subnets, noisy = study.subnets(copies=False), study.subnets(NOISES[1:], copies=False)
    precise = study.subnets([0.05], copies=False)
    scores = study.text.scores.copy()
    scores[:, 0] = 1
    flawless = [Subnet(replace(study.text, scores=scores), study.text.models)]
    for offset in get_args(Offset):
        setup = study.setup.varied(offset=offset)
        trials = [trial for subnet in noisy for trial in setup.repeat(3, subnet)]
        yield {
            "offset": offset,
            "narrow": pooled(setup, subnets, NARROW),
            "works 1 in 8": pooled(setup, subnets, replace(NARROW, works_every=8)),
            "flawless best": pooled(setup, flawless, NARROW),
            "penalised, noisy": sum(wrong_penalties(trials), Count()),
            "stricter 0.1": pooled(setup, noisy, Validator(bias=-0.1)),
            "0.1 at noise 0.05": pooled(setup, precise, Validator(bias=-0.1)),
            "stricter 0.2": pooled(setup, noisy, Validator(bias=-0.2)),
        }


def variants(study: Study) -> Rows:
    """Other parts of the rule, over the subnets without copies; the last two columns have copies"""
    subnets = study.subnets(copies=False)
    copies = [Subnet(study.digits, COPIES, noise) for noise in NOISES[1:]]
    for name, change in VARIANTS.items():
        setup = study.setup.varied(**change)
        calm = [trial for subnet in subnets for trial in setup.repeat(3, subnet)]
        framed = [trial for subnet in subnets for trial in setup.repeat(3, subnet, CARTEL)]
        yield {
            "rule": name,
            "penalised": sum(wrong_penalties(calm), Count()),
            "framed victim": wrong_penalties(framed)[1],
            "half": pooled(setup, subnets, CHEATS["half"]),
            "confused judge": pooled(setup, copies, Validator(confused=True)),
            "best, exact": pooled(setup, [Subnet(study.digits, COPIES)], CHEATS["best"]),
        }


def large(study: Study) -> Rows:
    """64 validators, lognormal stake; cheats in the first 16 epochs after the warm-up, 3 runs"""
    subnets = [*map(study.small_digits, NOISES), Subnet(study.digits, COPIES, 0.1)]
    subnets += [Subnet(study.text, study.text.models, noise) for noise in NOISES[:2]]
    subnets += [Subnet(study.quiz, study.quiz.models, noise, 16) for noise in NOISES[:2]]
    setup, early = study.large(), replace(study.large(), epochs=16)
    for subnet in subnets:
        calm, framed = setup.run(subnet), setup.run(subnet, CARTEL)
        row: Row = {"subnet": subnet.label, "others": wrong_penalties([calm, framed])[0]}
        row |= {"victim": penalised(calm.victim), "framed victim": penalised(framed.victim)}
        for name, cheat in (("copier", COPIER), ("ring", RING), ("narrow", NARROW)):
            row[name] = float(np.mean([trial.factor for trial in early.repeat(3, subnet, cheat)]))
        yield row


def remedies(study: Study) -> Rows:
    """64 validators, lognormal stake, 2 runs each of text x3 and chat-quiz b16 x2 at two scorers"""
    subnets = [Subnet(study.text, study.text.models, noise) for noise in NOISES[:2]]
    subnets += [Subnet(study.quiz, study.quiz.models, noise, 16) for noise in NOISES[:2]]
    for name, change in LARGE_VARIANTS.items():
        setup = study.large().varied(**change)
        early = replace(setup, epochs=16)
        framed = [trial for subnet in subnets for trial in setup.repeat(2, subnet, CARTEL)]
        others, victim = wrong_penalties(framed)
        yield {
            "rule": name,
            "others": others,
            "framed victim": victim,
            "its mean": float(np.mean([trial.victim for trial in framed])),
            "early ring, highest": max(early.run(subnet, RING).factor for subnet in subnets),
        }


def leak(study: Study) -> Rows:
    """An author that knows its markers and scores only for its smallest quorum; digits, 3 runs"""
    cheat = Validator(invented_lines=1, knows_markers=True)
    committees = {"8 equal": study.setup, "64 equal": study.large(False)}
    for name, committee in (committees | {"64 lognormal": study.large()}).items():
        for quorum in (0.5, 2 / 3):
            setup = committee.varied(quorum=quorum)
            row: Row = {"validators": name, "quorum": quorum}
            for column, noise in (("exact", 0.0), ("noise 0.1", 0.1)):
                trials = setup.repeat(3, study.small_digits(noise), cheat)
                row.setdefault("must score", float(np.mean([trial.forced for trial in trials])))
                row[column] = float(np.mean([trial.factor for trial in trials]))
            yield row


def lazy(study: Study) -> Rows:
    """The laziest validator with a mean factor of 0.99 or more that a greedy search finds"""
    setup = study.setup
    subnets = study.subnets(NOISES[:2], copies=False)[:6]
    for subnet in subnets + [Subnet(study.digits, COPIES, noise) for noise in NOISES[:2]]:
        found = laziest(setup, subnet)
        yield {
            "subnet": subnet.label,
            "paid share": found.paid_share,
            "marks": "quorum" if found.marks_quorum_only else "all",
            "lines": found.lines,
            "invented": found.invented_lines,
            "work": work(found, subnet, setup.size),
        }


def judges(study: Study) -> Rows:
    """Mean factor of an honest judge with a multiple of the others' noise"""
    subnets = study.subnets(NOISES[1:], copies=False)[:6]
    for subnet in subnets + [Subnet(study.digits, COPIES, noise) for noise in NOISES[1:]]:
        row: Row = {"subnet": subnet.label}
        for times in (1.25, 1.5, 2):
            row[f"x{times}"] = study.setup.run(subnet, Validator(noise=times)).factor
        yield row


def spread(epochs: Sequence[float]) -> str:
    return f"{np.median(epochs):.0f} ({min(epochs):.0f}-{max(epochs):.0f})"


def reaction(study: Study) -> Rows:
    """Epochs after a change in a settled subnet: median (range) of 3 runs on digits"""
    for size, settled, memory in ((8, 200, 16), (8, 200, 8), (64, 500, 16)):
        setup = replace(study.setup, size=size, lognormal=size > 8, epochs=settled + 300)
        setup = setup.varied(memory=memory)
        start = setup.rule.warm_up + settled
        broken = replace(COPIER, guess="random", cheats=range(start, start + 5))
        turned = replace(COPIER, cheats=range(start, start + setup.epochs))
        for subnet in map(study.small_digits, NOISES[:2]):
            repaired = [one.subjects[settled + 5 :, 0] for one in setup.repeat(3, subnet, broken)]
            copying = [one.subjects[settled:, 0] for one in setup.repeat(3, subnet, turned)]
            yield {
                "subnet": subnet.label,
                "validators": size,
                "memory": f"1/{memory}",
                "repaired to 1": spread([epochs_until(one == 1, 16) for one in repaired]),
                "dividends lost": float(np.mean([(1 - one).sum() for one in repaired])),
                "copier to 0": spread([epochs_until(one == 0) for one in copying]),
            }


TABLES: Sequence[Callable[[Study], Rows]] = (
    *(cheats, penalties, miners),
    *(offsets, variants, large, remedies),
    *(leak, lazy, judges, reaction),
)
