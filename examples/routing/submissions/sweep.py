"""Visits the cities in the order of their angle around the centre."""

from math import atan2
from statistics import fmean


def solve(cities: list[tuple[int, int]]) -> list[int]:
    centre_x, centre_y = fmean(x for x, _ in cities), fmean(y for _, y in cities)
    angles = [atan2(y - centre_y, x - centre_x) for x, y in cities]
    return sorted(range(len(cities)), key=angles.__getitem__)
