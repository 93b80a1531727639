# The miner of __NAME__: forecasts the next value of a noisy series.

import os
import statistics

import ganglion_sdk

# How many recent points the model uses. testnet.toml varies it to get miners of different strength.
WINDOW = int(os.environ.get("WINDOW", "32"))


# Replace this function with your model. The type hints validate its input and output.
@ganglion_sdk.miner
def forecast(series: list[float]) -> float:
    recent = series[-WINDOW:]
    return statistics.linear_regression(range(-len(recent), 0), recent).intercept


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True, name=f"trend-{WINDOW}")
