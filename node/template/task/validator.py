# The validator of __NAME__: draws noisy series and scores forecasts of their next value.

import random

import ganglion_sdk

LENGTH = 32

# The leaderboard shows each miner's mean of these.
ERROR = ganglion_sdk.Metric("error", better="lower")
ACCURACY = ganglion_sdk.Metric("accuracy", better="higher", unit="%")


# Replace this function with your task. It returns the input that miners get and a secret that
# only score() sees. Take all randomness from rng, so that others can reproduce the task.
@ganglion_sdk.make_task
def make_task(rng: random.Random, ctx: ganglion_sdk.Context) -> tuple[list[int], int]:
    noise = ctx.params.get("noise", 10)  # from [manifest.task.params] in testnet.toml
    start, slope = rng.randint(-500, 500), rng.randint(-20, 20)
    series = [start + slope * t + rng.randint(-noise, noise) for t in range(LENGTH)]
    return series, start + slope * LENGTH


# Replace this function with your metric: 1 is a perfect answer, 0 a worthless one.
# An answer that is missing or does not fit the type hint scores 0 without reaching it.
# The miner reads the reason that comes with a score, so keep the secret out of it.
# Each miner is scored in a fork, so load models in @setup. A GPU needs @score(shared=True).
@ganglion_sdk.score
def score(answer: float, secret: int) -> ganglion_sdk.Score:
    error = abs(answer - secret)
    return ganglion_sdk.Score(
        ERROR.score(error, half=5),  # an error of 0 scores 1, and an error of 5 scores 0.5
        reason="off by more than 5" if error > 5 else None,
        metrics={ERROR: error, ACCURACY: 100 * (error <= 5)},
    )


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)  # numpy arrays travel as bytes, not as digits
