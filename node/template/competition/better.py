# A submission to __NAME__: fits a line to the last few points. A wider window beats it.

import statistics

WINDOW = 8


def forecast(series: list[float]) -> float:
    recent = series[-WINDOW:]
    return statistics.linear_regression(range(-len(recent), 0), recent).intercept
