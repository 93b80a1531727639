"""Draws pictures from the test set, and scores the class that an entry gives each."""

import random

import numpy as np
from numpy.typing import NDArray

import ganglion_sdk

ACCURACY = ganglion_sdk.Metric("accuracy", better="higher", unit="%")


@ganglion_sdk.setup
def load(ctx: ganglion_sdk.Context) -> tuple[NDArray[np.uint8], NDArray[np.uint8]]:
    if ctx.data is None:
        raise RuntimeError("there is no test set: start this program with `ganglion dev`")
    return np.load(ctx.data / "images.npy"), np.load(ctx.data / "labels.npy")


@ganglion_sdk.make_task
def make_task(rng: random.Random, ctx: ganglion_sdk.Context) -> tuple[NDArray[np.uint8], int]:
    images, labels = ctx.state
    index = rng.randrange(len(labels))
    return images[index], int(labels[index])


@ganglion_sdk.score
def score(answer: int, label: int) -> ganglion_sdk.Score:
    correct = float(answer == label)
    return ganglion_sdk.Score(correct, metrics={ACCURACY: 100 * correct})


if __name__ == "__main__":
    ganglion_sdk.serve(packed_arrays=True)
