"""Expects an object as the answer."""

import random

import ganglion_sdk


@ganglion_sdk.make_task
def make_task(rng: random.Random) -> tuple[int, int]:
    number = rng.randrange(10**6)
    return number, 2 * number


@ganglion_sdk.score
def score(answer: object, secret: int) -> float:
    return float(answer == {"value": secret})


ganglion_sdk.serve()
