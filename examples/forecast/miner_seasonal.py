"""Forecasts the calendar month's mean, plus a fading part of the current deviation from it."""

from statistics import mean
from typing import TypedDict

import ganglion_sdk

FADING_PER_MONTH = 0.9


class Task(TypedDict):
    history: list[float]
    horizon: int


@ganglion_sdk.miner
def forecast(task: Task) -> float:
    history, horizon = task["history"], task["horizon"]

    def usual(months_ahead: int) -> float:
        return mean(history[(len(history) - 1 + months_ahead) % 12 :: 12])

    return usual(horizon) + (history[-1] - usual(0)) * FADING_PER_MONTH**horizon


if __name__ == "__main__":
    ganglion_sdk.serve(task="forecast")
