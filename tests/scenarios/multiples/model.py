"""A specialist: model.py FACTOR [ACCURACY]. With the factor `crash`, it crashes the scorer."""

import random
import sys

import ganglion_sdk

FACTOR = sys.argv[1]
ACCURACY = float(sys.argv[2]) if sys.argv[2:] else 1.0


@ganglion_sdk.miner
def multiply(number: int) -> object:
    if FACTOR == "crash":
        return FACTOR
    return int(FACTOR) * number if random.random() < ACCURACY else -random.randrange(10**6)


ganglion_sdk.serve()
