"""Runs the cross-marking rule (docs/spec/marking.md) on resamples of recorded scores.

    pip install -r bench/marking/requirements.txt
    python3 bench/marking/study.py [TABLE...]

A subnet's label gives the recording, the batch size unless it is 64 ("b16"), the number of
miners ("x32") and the scorer. Miners beyond the recorded models are copies, with equal scores.
The noisy scorer maps scores to 0.2 and 0.8 and adds independent Gaussian noise to each, also to
those of copies. Payments are fixed, in proportion to the square of the mean score.

There are 8 validators unless stated. They lose 2 % of answers and seeds and miss 1 % of reveals.
The victim loses 5 %, and finishes half of its lines and marks in every fifth epoch. A cartel with
30 % of the stake frames it with the worst pair values. Consecutive epochs are correlated, so
penalties come in streaks. The cheats are:

  copier      reports each miner's mean score as lines and marks
  rounded     the same, rounded to the lowest or highest score
  guesser     scores its lines, and reports means as marks
  half        reports means in half of its lines
  vote, best  takes the majority's or the best model's answer as the truth
  ring        30 % of the stake invent lines, and reproduce each other's as marks
  withholder  scores its lines and gives out its seed in 1 epoch of 4
  narrow      as rounded, with false tags for all miners but those of the best model
"""

import argparse
import csv
import json
import sys
from dataclasses import asdict
from pathlib import Path
from typing import get_args

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bench.marking.rule import Offset, Rule
from bench.marking.subnets import Recording, load
from bench.marking.tables import TABLES, Row, Study
from bench.marking.trials import Setup

BY_NAME = {table.__name__: table for table in TABLES}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("tables", nargs="*", metavar="TABLE", help=f"{', '.join(BY_NAME)} (default: all)")
    add("--json", action="store_true", help="print the rows as JSON")
    add("--seed", type=int, default=1, help="default: %(default)s")
    add("--epochs", type=int, default=200, help="after the warm-up (default: %(default)s)")
    add(
        "--offset",
        choices=get_args(Offset),
        default=Rule.offset,
        help="what is subtracted from differences: each line's median, nothing, that median "
        "limited to 0.1, or the median of all tasks selected from an author (default: %(default)s)",
    )
    add(
        "--tolerance",
        type=float,
        help="for every scorer (default: 0.01 for the exact one, 0.15 for the noisy one)",
    )
    add(
        "--scores",
        type=Path,
        default=Path(__file__).with_name("scores"),
        help="the output directory of record.py (default: bench/marking/scores)",
    )
    args = parser.parse_args()
    if unknown := [name for name in args.tables if name not in BY_NAME]:
        parser.error(f"no such table: {', '.join(unknown)}")
    if args.seed < 0 or args.epochs < 1:
        parser.error("--seed must be at least 0, and --epochs at least 1")
    if args.tolerance is not None and not 0.001 <= args.tolerance <= 0.5:
        parser.error("--tolerance must be from 0.001 to 0.5")
    return args


def recording(path: Path) -> Recording:
    try:
        return load(path)
    except KeyError as column:
        sys.exit(f"error: {path} has no column {column}")
    except (OSError, ValueError, csv.Error) as error:
        sys.exit(f"error: cannot read {path}: {error}")


def render(rows: list[Row]) -> str:
    lines = [list(rows[0])]
    for row in rows:
        lines.append([f"{one:.2f}" if isinstance(one, float) else str(one) for one in row.values()])
    first, *widths = (max(map(len, column)) for column in zip(*lines, strict=True))
    return "\n".join(
        "  ".join([label.ljust(first), *map(str.rjust, cells, widths)]) for label, *cells in lines
    )


def main() -> None:
    args = parse_arguments()
    names = ("digits", "text", "chat-quiz")
    rule = Rule(tolerance=args.tolerance or 0, offset=args.offset)
    recordings = (recording(args.scores / f"{name}.csv") for name in names)
    study = Study(Setup(args.seed, args.epochs, rule), *recordings)
    results = {}
    for name in args.tables or BY_NAME:
        results[name] = list(BY_NAME[name](study))
        if not args.json:
            print(f"{name}: {BY_NAME[name].__doc__}\n{render(results[name])}\n", flush=True)
    if args.json:
        print(json.dumps(results, indent=2, default=asdict))


if __name__ == "__main__":
    main()
