"""Pushes the cart to the side to which the pole leans."""

import numpy as np
from numpy.typing import NDArray


class Agent:
    def act(self, observation: NDArray[np.float32]) -> int:
        _, _, angle, _ = observation
        return int(angle > 0)
