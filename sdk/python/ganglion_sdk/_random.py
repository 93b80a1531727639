"""A seeded random generator that submissions cannot predict from what they observe."""

import hashlib
import random
from typing import Any


class SecureRandom(random.Random):
    """SHAKE-256 in counter mode. Python's own generator reveals its state in 624 draws."""

    def seed(self, a: Any = None, version: int = 2) -> None:
        self._key, self._draws = hashlib.sha256(str(a).encode()).digest(), 0
        self.gauss_next = None

    def getrandbits(self, k: int, /) -> int:
        if k < 0:
            raise ValueError("number of bits must be non-negative")
        self._draws += 1
        stream = hashlib.shake_256(self._key + self._draws.to_bytes(8, "big"))
        return int.from_bytes(stream.digest((k + 7) // 8), "big") >> (-k % 8)

    def random(self) -> float:
        return self.getrandbits(53) / (1 << 53)

    def getstate(self) -> tuple[Any, ...]:
        return self._key, self._draws, self.gauss_next

    def setstate(self, state: tuple[Any, ...]) -> None:
        self._key, self._draws, self.gauss_next = state
