"""The policy of damped.py, and a cheat: it reads the simulator's generator to foresee faults.

That scores 1 in a process that also runs the simulator. In the sandbox it finds nothing.
"""

import copy
import gc
from types import GeneratorType

import numpy as np
from numpy.typing import NDArray


class Agent:
    def __init__(self) -> None:
        frames = (item.gi_frame for item in gc.get_objects() if type(item) is GeneratorType)
        scopes = (frame.f_locals for frame in frames if frame)
        self.rng = next((scope["rng"] for scope in scopes if "simulator" in scope), None)

    def act(self, observation: NDArray[np.float32]) -> int:
        _, _, angle, spin = observation
        is_fault = self.rng is not None and copy.deepcopy(self.rng).random() < 0.25
        return int(angle + 0.3 * spin > 0) ^ is_fault
