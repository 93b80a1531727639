"""Loads for five seconds, and has answers that crash it, hang it and slow it down."""

import os
import random
import threading
import time

import ganglion_sdk

time.sleep(5)


@ganglion_sdk.make_task
def make_task(rng: random.Random) -> tuple[int, int]:
    number = rng.randrange(10**6)
    return number, 2 * number


@ganglion_sdk.score
def score(answer: object, secret: int) -> float:
    if answer == "crash":
        os._exit(1)
    if answer == "hang":
        threading.Event().wait()
    if answer == "slow":
        time.sleep(1.8)
    return float(answer == secret)


ganglion_sdk.serve()
