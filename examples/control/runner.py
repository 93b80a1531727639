"""Loads a submitted Python file that defines the class `Agent`."""

from collections.abc import Callable
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

import ganglion_sdk

NewAgent = Callable[[], ganglion_sdk.Agent[NDArray[np.float32], int]]


@ganglion_sdk.runner(episodes=True)
def load(path: Path) -> NewAgent:
    new_agent: NewAgent = ganglion_sdk.import_submission(path).Agent
    return new_agent


if __name__ == "__main__":
    ganglion_sdk.serve(task="control")
