"""A specialist for the track `tour`: reverses parts of the tour while that shortens it (2-opt)."""

from itertools import combinations
from math import dist
from typing import Any

import ganglion_sdk


@ganglion_sdk.miner
def plan(task: dict[str, Any]) -> list[int]:
    cities = task["cities"]
    order = list(range(len(cities)))
    improved = True
    while improved:
        improved = False
        for start, end in combinations(range(len(order)), 2):
            a, b, c, d = (cities[order[at]] for at in (start - 1, start, end - 1, end))
            if dist(a, c) + dist(b, d) < dist(a, b) + dist(c, d):
                order[start:end] = reversed(order[start:end])
                improved = True
    return order


if __name__ == "__main__":
    ganglion_sdk.serve(task="logistics")
