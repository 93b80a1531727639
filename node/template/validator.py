# The validator of __NAME__: draws noisy series and scores forecasts of their next value.

import random

import ganglion_sdk

LENGTH = 32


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
@ganglion_sdk.score
def score(answer: float, secret: int) -> float | tuple[float, str]:
    value = 1 / (1 + abs(answer - secret) / 5)
    return value if value >= 0.5 else (value, "off by more than 5")


if __name__ == "__main__":
    ganglion_sdk.serve()
