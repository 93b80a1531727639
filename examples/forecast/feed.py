"""The source of truth: a replay of monthly sea surface temperatures, one month per epoch.

A live subnet replaces these two functions with requests to its data source.
"""

import csv
from pathlib import Path

# Month 0 is January 1950. Epoch 0 is in January 1970, the first month with 20 years of history.
FIRST_MONTH = 20 * 12

with Path(__file__).with_name("elnino.csv").open(encoding="ascii") as file:
    _SERIES = [float(value) for row in list(csv.reader(file))[1:] for value in row[1:]]


def current_month(epoch: int) -> int:
    """Returns the latest month that has been measured."""
    return FIRST_MONTH + epoch


def temperature(month: int, epoch: int) -> float | None:
    """Returns degrees Celsius, or None if that month is not measured yet. The series repeats."""
    return _SERIES[month % len(_SERIES)] if month <= current_month(epoch) else None
