"""Ganglion's miner and validator."""

import random
from typing import Any

import numpy as np
from numpy.typing import NDArray

import ganglion_sdk
from bench.peers.payloads import CYCLE, VALUES, is_right


@ganglion_sdk.miner
def answer(kind: str) -> Any:
    return VALUES[kind]


@ganglion_sdk.make_task
def make_task(rng: random.Random, ctx: ganglion_sdk.Context) -> tuple[str, str]:
    # Epoch 1 warms up, and the cycle starts in epoch 2.
    epoch, index = ctx.epoch or 0, ctx.index or 0
    is_large = epoch >= 2 and 0 < index <= ctx.params["samples"]
    kind = CYCLE[(epoch - 2) % len(CYCLE)] if is_large else "small"
    return kind, kind


@ganglion_sdk.score
def score(answer: str | NDArray[np.float32], kind: str) -> float:
    return float(is_right(kind, answer))


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)
