"""Draws random cities, and scores a round trip through them by its length."""

from math import isqrt
from random import Random

import ganglion_sdk

City = tuple[int, int]
COORDINATE_BITS = 16


def distance(a: City, b: City) -> int:
    return isqrt((a[0] - b[0]) ** 2 + (a[1] - b[1]) ** 2)


def spanning_tree_length(cities: list[City]) -> int:
    """Returns the length of a minimum spanning tree (Prim's algorithm). No tour is shorter."""
    gaps = {city: distance(cities[0], city) for city in cities}
    total = 0
    while gaps:
        nearest = min(gaps, key=gaps.__getitem__)
        total += gaps.pop(nearest)
        gaps = {city: min(gap, distance(nearest, city)) for city, gap in gaps.items()}
    return total


@ganglion_sdk.make_task
def make_task(rng: Random, ctx: ganglion_sdk.Context) -> tuple[list[City], int]:
    count = ctx.params.get("cities", 40)
    if not isinstance(count, int) or not 4 <= count <= 1000:
        raise ValueError("the param cities must be an integer from 4 to 1000")
    cities = [
        (rng.getrandbits(COORDINATE_BITS), rng.getrandbits(COORDINATE_BITS)) for _ in range(count)
    ]
    return cities, spanning_tree_length(cities)


@ganglion_sdk.score
def score(tour: list[int], lower_bound: int, cities: list[City]) -> float:
    if sorted(tour) != list(range(len(cities))):
        return 0.0
    return lower_bound / sum(distance(cities[tour[i - 1]], cities[to]) for i, to in enumerate(tour))


if __name__ == "__main__":
    ganglion_sdk.serve(task="routing")
