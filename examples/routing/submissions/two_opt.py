"""Goes to the nearest unvisited city, then reverses parts of the tour while that shortens it."""

from itertools import combinations
from math import dist

START = 0


def solve(cities: list[tuple[int, int]]) -> list[int]:
    gap = [[round(dist(a, b)) for b in cities] for a in cities]
    tour = [START]
    left = [city for city in range(len(cities)) if city != START]
    while left:
        tour.append(min(left, key=gap[tour[-1]].__getitem__))
        left.remove(tour[-1])
    improved = True
    while improved:
        improved = False
        for i, j in combinations(range(len(tour)), 2):
            a, b, c, d = tour[i - 1], tour[i], tour[j - 1], tour[j]
            if gap[a][c] + gap[b][d] < gap[a][b] + gap[c][d]:
                tour[i:j] = reversed(tour[i:j])
                improved = True
    return tour
