"""Forecasts that the temperature stays as it is."""

from typing import Any

import ganglion_sdk


@ganglion_sdk.miner
def forecast(task: dict[str, Any]) -> float:
    return float(task["history"][-1])


if __name__ == "__main__":
    ganglion_sdk.serve(task="forecast")
