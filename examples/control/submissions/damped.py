"""Pushes the cart to the side to which the pole will soon lean."""

import numpy as np
from numpy.typing import NDArray


class Agent:
    def act(self, observation: NDArray[np.float32]) -> int:
        _, _, angle, spin = observation
        return int(angle + 0.3 * spin > 0)
