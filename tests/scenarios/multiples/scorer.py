"""Asks for a number times the track's `factor`, except on the tracks that its arguments name."""

import os
import random
import sys

import ganglion_sdk


@ganglion_sdk.make_task
def make_task(rng: random.Random, ctx: ganglion_sdk.Context) -> tuple[int, int]:
    if ctx.track in sys.argv[1:]:
        raise RuntimeError("this validator skips the track")
    number = rng.randrange(1, 10**6)
    return number, ctx.params["factor"] * number


@ganglion_sdk.score
def score(answer: object, secret: int, ctx: ganglion_sdk.Context) -> float:
    if answer == "crash" or ctx.params.get("broken"):
        os._exit(1)
    return float(answer == secret)


ganglion_sdk.serve()
