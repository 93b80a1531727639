"""Gymnasium's CartPole, with a motor that sometimes pushes the wrong way."""

from collections.abc import Generator
from random import Random
from typing import Literal

import gymnasium
import numpy as np
from numpy.typing import NDArray

import ganglion_sdk
from ganglion_sdk import Metric, Score

STEPS_MAX = 100
FAULT_RATE = 0.25
UPRIGHT = Metric("upright", better="higher", unit="steps")


@ganglion_sdk.environment
def play(rng: Random) -> Generator[NDArray[np.float32], Literal[0, 1], Score]:
    with gymnasium.make("CartPole-v1", STEPS_MAX, disable_env_checker=True) as simulator:
        observation, _ = simulator.reset(seed=rng.getrandbits(128))
        steps, fell, finished = 0, False, False
        while not (fell or finished):
            push = yield observation
            is_fault = rng.random() < FAULT_RATE
            observation, _, fell, finished, _ = simulator.step(push ^ is_fault)
            steps += 1
    reason = "the pole fell" if fell else None
    return Score(steps / STEPS_MAX, reason=reason, metrics={UPRIGHT: steps})


if __name__ == "__main__":
    ganglion_sdk.serve(task="control")
